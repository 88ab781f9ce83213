using System.Diagnostics.CodeAnalysis;
using Barnabas.Transport.Requests;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Security;

/// <summary>Caches the tokens of <see cref="SaslOptions.TokenProvider"/> for the connections of one client. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never created.")]
internal sealed class ProvidedTokens(Func<CancellationToken, ValueTask<OAuthBearerToken>> provider, TimeProvider time, ILogger logger)
{
    private const double RenewalShare = 0.8;

    private readonly SemaphoreSlim _calling = new(1, 1);
    private OAuthBearerToken? _current;
    private DateTimeOffset _renewAt;
    private volatile string? _rejected;

    /// <summary>Returns the cached token, or calls the provider if the token is near its expiry or was rejected.</summary>
    /// <exception cref="DisconnectedException">The provider failed and there is no valid token. The connection is retried.</exception>
    public async ValueTask<string> GetAsync(CancellationToken cancellationToken)
    {
        await _calling.WaitAsync(cancellationToken);
        try
        {
            if (_current?.Value == _rejected)
                _current = null;
            _rejected = null;
            if (_current is null || time.GetUtcNow() >= _renewAt)
                _current = await RenewAsync(cancellationToken);
            return _current.Value;
        }
        finally
        {
            _calling.Release();
        }
    }

    /// <summary>Reports that a broker rejected a token, so that the next connection requests another.</summary>
    public void Reject(string token) => _rejected = token;

    private async Task<OAuthBearerToken> RenewAsync(CancellationToken cancellationToken)
    {
        try
        {
            // A provider that ignores cancellation must not block all later connections.
            var token = await provider(cancellationToken).AsTask().WaitAsync(cancellationToken);
            var now = time.GetUtcNow();
            if (string.IsNullOrEmpty(token?.Value) || token.Value.Any(c => char.IsControl(c) || c == ' '))
                throw new InvalidOperationException("the token is empty, or contains spaces or control characters");
            if (token.ExpiresAt <= now)
                throw new InvalidOperationException($"the token expired at {token.ExpiresAt:u}");
            _renewAt = now + (token.ExpiresAt - now) * RenewalShare;
            return token;
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            if (_current is null || time.GetUtcNow() >= _current.ExpiresAt)
                throw new DisconnectedException($"The OAuth token provider failed: {error.Message}", error);
            ClientLogMessages.TokenNotRenewed(logger, error);
            return _current;
        }
        catch (OperationCanceledException) when (_current is not null)
        {
            // The provider hangs. New connections use the current token for half of its remaining lifetime before the next attempt.
            var now = time.GetUtcNow();
            _renewAt = now + (_current.ExpiresAt - now) / 2;
            throw;
        }
    }
}
