using System.Text;

namespace Barnabas.Transport.Sasl.OAuth;

/// <summary>The client's side of OAUTHBEARER (RFC 7628).</summary>
/// <param name="tokenOf">Provides the bearer token.</param>
/// <param name="extensions">Extensions of the message (KIP-342).</param>
public sealed class OAuthBearerClient(Func<CancellationToken, ValueTask<string>> tokenOf, IReadOnlyDictionary<string, string> extensions) : ISaslClient
{
    private string? _sent;

    /// <inheritdoc/>
    public bool IsComplete { get; private set; }

    /// <summary>Called with the token if the server rejects it.</summary>
    internal Action<string>? OnRejected { get; init; }

    /// <inheritdoc/>
    public async ValueTask<byte[]?> EvaluateAsync(ReadOnlyMemory<byte> challenge, CancellationToken cancellationToken)
    {
        if (_sent is null)
        {
            _sent = await tokenOf(cancellationToken);
            var more = string.Concat(extensions.Select(extension => $"{extension.Key}={extension.Value}\u0001"));
            return Encoding.UTF8.GetBytes($"n,,\u0001auth=Bearer {_sent}\u0001{more}\u0001");
        }
        if (challenge.Length > 0)
        {
            OnRejected?.Invoke(_sent);
            return [1];
        }
        IsComplete = true;
        return null;
    }

    /// <inheritdoc/>
    public void Dispose() { }
}
