namespace Barnabas.Transport.Sasl.Gssapi;

/// <summary>The server side of GSSAPI (RFC 4752). Establishes a Kerberos context and negotiates no security layer.</summary>
internal sealed class GssapiServer(GssCredentials credentials) : ISaslServer
{
    private readonly GssContext _context = new();
    private bool _hasOffered;

    public bool IsComplete { get; private set; }

    /// <summary>The principal with its realm.</summary>
    public string AuthorizationId { get; private set; } = "";

    public DateTimeOffset? ExpiresAt => null;

    public bool IsTokenAuthenticated => false;

    public ValueTask<byte[]> EvaluateAsync(ReadOnlyMemory<byte> token, CancellationToken cancellationToken) =>
        GssThreads.Services.RunAsync(() => Evaluate(token), cancellationToken);

    public void Dispose() => _context.Dispose();

    private byte[] Evaluate(ReadOnlyMemory<byte> token)
    {
        if (!_context.IsEstablished)
        {
            var challenge = _context.Accept(credentials, token);
            return challenge.Length > 0 || !_context.IsEstablished ? challenge : Offer();
        }
        if (!_hasOffered)
            return token.Length == 0 ? Offer() : throw new SaslException("The client sent an unexpected token after the Kerberos context was established");
        // As in Kafka, ignore the client's authorization id and use only the authenticated Kerberos principal (CVE-2017-12610).
        SecurityLayers.CheckChoice(_context.Unwrap(token.Span));
        AuthorizationId = _context.Source;
        IsComplete = true;
        return [];
    }

    private byte[] Offer()
    {
        _hasOffered = true;
        return _context.Wrap(SecurityLayers.Offer);
    }
}
