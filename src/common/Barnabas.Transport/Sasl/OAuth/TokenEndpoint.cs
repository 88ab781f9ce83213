using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Sasl.OAuth;

/// <summary>
/// Fetches tokens with the client credentials grant (RFC 6749, section 4.4) and caches each for most of its lifetime. If a refresh fails, the cached token is
/// used until it expires. Thread-safe. Holds a secret.
/// </summary>
public sealed class TokenEndpoint : IDisposable
{
    private const long MaxBytes = 1024 * 1024;
    private static readonly TimeSpan SlowResponse = TimeSpan.FromSeconds(2);

    // A server that rejects every token must not cause a token request for every connection attempt.
    private static readonly TimeSpan MinReplacementInterval = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _fetching = new(1, 1);
    private readonly HttpClient _http;
    private readonly TokenEndpointOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private Token? _current;
    private volatile string? _rejected;

    /// <summary>Creates an endpoint; nothing is fetched yet.</summary>
    /// <exception cref="ArgumentException">The address is neither https nor http.</exception>
    public TokenEndpoint(TokenEndpointOptions options, TimeProvider time, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Address.Scheme is not ("https" or "http"))
            throw new ArgumentException($"{options.Address.Scheme} URLs are not supported: the token endpoint must be an http or https URL", nameof(options));
        _http = new(options.Tls.CreateHandler(time, logger)) { MaxResponseContentBufferSize = MaxBytes, Timeout = options.Timeout };
        _options = options;
        _time = time;
        _logger = logger;
    }

    // Without user information and query, which may hold credentials.
    private string DisplayAddress => _options.Address.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);

    /// <summary>Returns a valid token, refreshing it if needed.</summary>
    /// <exception cref="SaslException">The request fails and there is no unexpired token.</exception>
    public async ValueTask<string> GetAsync(CancellationToken cancellationToken)
    {
        await _fetching.WaitAsync(cancellationToken);
        try
        {
            var now = _time.GetTimestamp();
            if (_current is not { } current || now >= current.EndTimestamp)
                _current = await FetchWithRetriesAsync(cancellationToken);
            else if (now >= current.RenewTimestamp || (current.Text == _rejected && current.Failures == 0 && now >= current.ReplaceableTimestamp))
                _current = await RenewAsync(current, cancellationToken);
            return _current.Text;
        }
        finally
        {
            _fetching.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        _fetching.Dispose();
    }

    /// <summary>Reports that a server rejected a token, so that it is replaced before it expires.</summary>
    internal void Reject(string token) => _rejected = token;

    private async Task<Token> FetchWithRetriesAsync(CancellationToken cancellationToken)
    {
        var startedAt = _time.GetTimestamp();
        for (var failures = 1; ; failures++)
        {
            try
            {
                return await FetchAsync(cancellationToken);
            }
            catch (Exception e) when (IsFailure(e, cancellationToken))
            {
                // A rejection is permanent, but connection failures and provider outages are retriable.
                var mayPass =
                    e
                    is not (JsonException or HttpRequestException { StatusCode: < HttpStatusCode.InternalServerError and not HttpStatusCode.TooManyRequests });
                var isUntrusted = e.InnerException is AuthenticationException;
                if (!mayPass || isUntrusted || _time.GetElapsedTime(startedAt) + PauseAfter(failures) >= _options.RetryBackoffMax)
                    throw new SaslException($"Failed to get a token from {DisplayAddress}: {ProviderErrors.Describe(e)}")
                    {
                        IsTokenDenied = ProviderErrors.IsDenial(e),
                    };
                // The caller's timeout may expire before the last attempt.
                if (failures == 1)
                    SaslLogMessages.TokenNotFetched(_logger, DisplayAddress, $"{ProviderErrors.Describe(e)}. Retrying");
            }
            catch (OperationCanceledException) when (failures == 1 && _time.GetElapsedTime(startedAt) >= SlowResponse)
            {
                SaslLogMessages.TokenNotFetched(_logger, DisplayAddress, $"no response within {_time.GetElapsedTime(startedAt).TotalMilliseconds:0} ms");
                throw;
            }

            await Task.Delay(PauseAfter(failures), _time, cancellationToken);
        }
    }

    private async Task<Token> RenewAsync(Token current, CancellationToken cancellationToken)
    {
        try
        {
            return await FetchAsync(cancellationToken);
        }
        catch (Exception e) when (IsFailure(e, cancellationToken))
        {
            var pause = PauseAfter(current.Failures + 1);
            var left = _time.GetElapsedTime(_time.GetTimestamp(), current.EndTimestamp);
            if (left <= TimeSpan.Zero)
                return await FetchWithRetriesAsync(cancellationToken);
            SaslLogMessages.TokenNotRenewed(_logger, DisplayAddress, ProviderErrors.Describe(e), (long)left.TotalSeconds, (long)pause.TotalMilliseconds);
            return current with { RenewTimestamp = After(pause), Failures = current.Failures + 1 };
        }
    }

    private static bool IsFailure(Exception e, CancellationToken cancellationToken) =>
        e is HttpRequestException or JsonException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested);

    private TimeSpan PauseAfter(int failures) => ExponentialBackoff.After(failures, _options.RetryBackoff, _options.RetryBackoffMax);

    private long After(TimeSpan span) => _time.GetTimestamp() + (long)(span.TotalSeconds * _time.TimestampFrequency);

    private string Encoded(string text) => _options.EncodesHeader ? WebUtility.UrlEncode(text) : text;

    private async Task<Token> FetchAsync(CancellationToken cancellationToken)
    {
        var form = new Dictionary<string, string> { ["grant_type"] = "client_credentials" };
        if (_options.Scope is { Length: > 0 } scope)
            form["scope"] = scope;
        using var request = new HttpRequestMessage(HttpMethod.Post, _options.Address) { Content = new FormUrlEncodedContent(form) };
        request.Headers.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Encoded(_options.ClientId)}:{Encoded(_options.ClientSecret)}"))
        );
        request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
        using var response = await _http.SendAsync(request, cancellationToken);
        if (!response.IsSuccessStatusCode)
            throw new HttpRequestException($"HTTP status {(int)response.StatusCode}", null, response.StatusCode);
        using var document = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken));
        var root = document.RootElement;
        if (
            root.ValueKind != JsonValueKind.Object
            || !root.TryGetProperty("access_token", out var granted)
            || granted.ValueKind != JsonValueKind.String
            || granted.GetString()?.Trim() is not { Length: > 0 } token
        )
            throw new JsonException("the response has no access_token");
        if (token.Any(char.IsControl))
            throw new JsonException("the access_token contains a control character");
        var life = TokenLifetime.Of(root, token, _time.GetUtcNow());
        return new Token(token, After(life * _options.RenewalShare), After(life), After(MinReplacementInterval), 0);
    }

    private sealed record Token(string Text, long RenewTimestamp, long EndTimestamp, long ReplaceableTimestamp, int Failures);
}
