using System.Security.Cryptography;
using System.Text;

namespace Barnabas.Transport.Sasl.Scram;

/// <summary>The server's side of SCRAM (RFC 5802) with Kafka's extension for delegation tokens.</summary>
/// <param name="mechanism">The hash.</param>
/// <param name="credentialOf">Returns the credential of a user, or of a delegation token if the second argument is true; null if not found.</param>
public sealed class ScramServer(ScramMechanism mechanism, Func<string, bool, ScramCredential?> credentialOf) : ISaslServer
{
    private ScramCredential? _credential;
    private string _user = "";
    private string _gs2Header = "";
    private string _clientFirstBare = "";
    private string _serverFirst = "";
    private string _clientNonce = "";
    private string _nonce = "";

    /// <inheritdoc/>
    public bool IsComplete { get; private set; }

    /// <inheritdoc/>
    public string AuthorizationId => _credential?.TokenOwner ?? _user;

    /// <summary>The name that the client logged in with: a user, or the ID of a delegation token.</summary>
    public string LoginName => _user;

    /// <inheritdoc/>
    public DateTimeOffset? ExpiresAt => _credential?.ExpiresAt;

    /// <inheritdoc/>
    public bool IsTokenAuthenticated { get; private set; }

    /// <inheritdoc/>
    public ValueTask<byte[]> EvaluateAsync(ReadOnlyMemory<byte> token, CancellationToken cancellationToken)
    {
        if (IsComplete)
            throw new SaslException("Received a token after the exchange was complete");
        var challenge = _credential is null ? First(ScramText.Read(token)) : Final(ScramText.Read(token));
        return new(Encoding.UTF8.GetBytes(challenge));
    }

    /// <inheritdoc/>
    public void Dispose() { }

    private string First(string message)
    {
        var match = ScramText.ClientFirst().Match(message);
        if (!match.Success || match.Groups["nonce"].Length > ScramText.MaxNonceLength)
            throw new SaslException("Invalid SCRAM client first message format");
        _clientFirstBare = match.Groups["bare"].Value;
        _gs2Header = message[..^_clientFirstBare.Length];
        _user = ScramText.Unescape(match.Groups["name"].Value);
        var authorizationId = ScramText.Unescape(match.Groups["authzid"].Value);
        if (authorizationId.Length > 0 && authorizationId != _user)
            throw SaslException.Told("Authentication failed: Client requested an authorization id that is different from username");
        IsTokenAuthenticated = Array.Exists(match.Groups["extensions"].Value.Split(','), part =>
            part.Equals("tokenauth=true", StringComparison.OrdinalIgnoreCase)
        );
        var credential = credentialOf(_user, IsTokenAuthenticated)
            ?? throw new SaslException($"Authentication failed: no {mechanism.Name} credential for {_user}");
        if (credential.Iterations < ScramMechanism.MinIterations)
            throw new SaslException($"Iterations {credential.Iterations} is less than the minimum {ScramMechanism.MinIterations} for {mechanism.Name}");
        _credential = credential;
        _clientNonce = match.Groups["nonce"].Value;
        _nonce = _clientNonce + ScramText.Nonce();
        _serverFirst = $"r={_nonce},s={Convert.ToBase64String(credential.Salt.Span)},i={credential.Iterations}";
        return _serverFirst;
    }

    private string Final(string message)
    {
        var match = ScramText.ClientFinal().Match(message);
        if (!match.Success)
            throw new SaslException("Invalid SCRAM client final message format");
        // Check the combined nonce and the GS2 header, so that a message from another exchange cannot be replayed.
        // librdkafka before 2.6.1 (used by Debian's kcat) prepends the client nonce again, which is still bound to this exchange.
        if (match.Groups["nonce"].Value is var nonce && nonce != _nonce && nonce != _clientNonce + _nonce)
            throw new SaslException("Invalid client nonce in the final client message.");
        if (!ScramText.Decode(match.Groups["channel"].Value).AsSpan().SequenceEqual(Encoding.UTF8.GetBytes(_gs2Header)))
            throw new SaslException("The GS2 header of the final client message does not match the first message.");
        var authMessage = Encoding.UTF8.GetBytes($"{_clientFirstBare},{_serverFirst},{match.Groups["bare"].Value}");
        if (!IsProven(ScramText.Decode(match.Groups["proof"].Value), authMessage))
            throw new SaslException($"Authentication failed: invalid {mechanism.Name} credentials of {_user}");
        IsComplete = true;
        return "v=" + Convert.ToBase64String(mechanism.Hmac(_credential!.ServerKey.Span, authMessage));
    }

    private bool IsProven(byte[] proof, byte[] authMessage)
    {
        if (proof.Length != mechanism.HashBytes)
            return false;
        var clientKey = mechanism.Hmac(_credential!.StoredKey.Span, authMessage);
        for (var i = 0; i < clientKey.Length; i++)
            clientKey[i] ^= proof[i];
        return CryptographicOperations.FixedTimeEquals(mechanism.StoredKey(clientKey), _credential.StoredKey.Span);
    }
}
