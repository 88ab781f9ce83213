using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Transport.Requests;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;
using Barnabas.Transport.Sockets;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.SchemaRegistry.Rest;

/// <summary>
/// Sends requests with failover across the registry URLs, starting with the one that last responded. Error messages include the URL, the operation and the
/// registry's response.
/// </summary>
internal sealed class RegistryConnection : IDisposable
{
    private const int MaxResponseBytes = 16 << 20;
    private static readonly MediaTypeHeaderValue s_contentType = new("application/vnd.schemaregistry.v1+json");
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxRetryAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(3);

    private readonly SchemaRegistryOptions _options;
    private readonly RegistryAddress[] _addresses;
    private readonly HttpClient _http;
    private readonly TokenEndpoint? _tokens;
    private int _last;

    public RegistryConnection(SchemaRegistryOptions options)
    {
        _options = options;
        var urls = options.Url.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (urls.Length == 0)
            throw new ArgumentException("Url must contain at least one schema registry URL.", nameof(options));
        RequireValidHeaders(options.Headers);
        _tokens = options.TokenEndpoint is { } endpoint ? new(endpoint, options.Time, NullLogger.Instance) : null;
        var credentials = _tokens is null ? options.Credentials : RegistryCredentials.Renewable(_tokens.GetAsync, _tokens.Reject);
        _addresses = [.. urls.Select(url => new RegistryAddress(url, credentials))];
        var handler = options.Handler ?? CreateHandler(options);
        _http = new HttpClient(handler, options.Handler is null) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = MaxResponseBytes };
    }

    /// <summary>Sends a POST request, or a GET request if there is no body.</summary>
    /// <param name="purpose">The operation to name in error messages, such as <c>list the subjects</c>.</param>
    /// <param name="path">The path relative to the base URL.</param>
    /// <param name="body">The body.</param>
    /// <param name="type">The response type.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchemaRegistryException">The request was rejected, or no registry responded.</exception>
    public Task<T> SendAsync<T>(string purpose, string path, SchemaMessage? body, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        var content = body is null ? null : JsonSerializer.SerializeToUtf8Bytes(body, RegistryJson.Default.SchemaMessage);
        return SendAsync(purpose, content is null ? HttpMethod.Get : HttpMethod.Post, path, content, type, cancellationToken);
    }

    /// <exception cref="SchemaRegistryException">The request was rejected, or no registry responded.</exception>
    public async Task<T> SendAsync<T>(
        string purpose,
        HttpMethod method,
        string path,
        byte[]? content,
        JsonTypeInfo<T> type,
        CancellationToken cancellationToken
    )
    {
        for (var round = 0; ; round++)
        {
            var failures = new List<string>();
            Exception? cause = null;
            var backoff = ExponentialBackoff.After(round + 1, s_firstPause, s_firstPause * 64);
            var first = Volatile.Read(ref _last);
            for (var turn = 0; turn < _addresses.Length; turn++)
            {
                var at = (first + turn) % _addresses.Length;
                var address = _addresses[at];
                try
                {
                    using var response = await SendAsync(address, method, path, content, cancellationToken);
                    var responseBody = await response.Content.ReadAsByteArrayAsync(cancellationToken);
                    if (!IsTransient(response.StatusCode))
                    {
                        Volatile.Write(ref _last, at);
                        return Read(response, responseBody, type, $"Cannot {purpose}: {address}");
                    }
                    failures.Add($"{address} returned {DescribeError(response, responseBody).Text}");
                    if (RetryAfterOf(response) is { } requested && requested > backoff)
                        backoff = requested < s_maxRetryAfter ? requested : s_maxRetryAfter;
                }
                catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
                {
                    var message = $"Cannot {purpose}: {address} returned more than {MaxResponseBytes >> 20} MiB.";
                    throw new SchemaRegistryException(message, HttpStatusCode.OK, 0, e);
                }
                catch (HttpRequestException e)
                {
                    failures.Add($"{address} cannot be reached ({DescribeFailure(e)})");
                    cause = e;
                }
                catch (SaslException e)
                {
                    var code = e.IsTokenDenied ? ErrorCode.SaslAuthenticationFailed : ErrorCode.NetworkException;
                    throw new SchemaRegistryException($"Cannot {purpose}: {e.Message}", e, code);
                }
                catch (DisconnectedException e)
                {
                    // The cluster's token provider failed.
                    throw new SchemaRegistryException($"Cannot {purpose}: {e.Message}", e);
                }
                catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
                {
                    failures.Add($"{address} did not respond within {_options.RequestTimeout.TotalSeconds:0.###} s");
                    cause = e;
                }
            }
            if (round >= _options.MaxRetries)
                throw new SchemaRegistryException($"Cannot {purpose}: {string.Join("; ", failures)}.", cause);
            await Task.Delay(backoff, _options.Time, cancellationToken);
        }
    }

    /// <summary>Sends one request to every URL. Returns null if any registry responds and accepts the credentials, and otherwise the reasons.</summary>
    public async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(s_probeTimeout, _options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var problems = await Task.WhenAll(_addresses.Select(ProbeAsync));
        cancellationToken.ThrowIfCancellationRequested();
        return problems.Contains(null) ? null : string.Join("; ", problems);

        async Task<string?> ProbeAsync(RegistryAddress address)
        {
            try
            {
                using var response = await SendAsync(address, HttpMethod.Get, "/schemas/types", null, either.Token);
                return IsTransient(response.StatusCode) || response.StatusCode == HttpStatusCode.Unauthorized
                    ? $"{address} returned {(int)response.StatusCode}"
                    : null;
            }
            catch (OperationCanceledException)
            {
                return $"{address} did not respond in time";
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // A credentials callback can throw any exception.
                return $"{address} cannot be reached ({(e is HttpRequestException failure ? DescribeFailure(failure) : e.Message)})";
            }
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _tokens?.Dispose();
    }

    private static void RequireValidHeaders(IReadOnlyDictionary<string, string> headers)
    {
        using var request = new HttpRequestMessage();
        foreach (var (name, value) in headers)
        {
            if (value.AsSpan().ContainsAnyExceptInRange(' ', '~') || !request.Headers.TryAddWithoutValidation(name, value))
                throw new ArgumentException($"The header '{name}' is not a valid request header, or its value is not printable ASCII.", nameof(headers));
        }
    }

    // A date is relative to the registry's clock, if the response has one.
    private TimeSpan? RetryAfterOf(HttpResponseMessage response) =>
        response.Headers.RetryAfter is { } after ? after.Delta ?? after.Date - (response.Headers.Date ?? _options.Time.GetUtcNow()) : null;

    private static SocketsHttpHandler CreateHandler(SchemaRegistryOptions options)
    {
        // Following a redirect would send credentials and schemas to an unconfigured address.
        var handler = CertificateValidator.WithDefaultTrust(
            new()
            {
                AllowAutoRedirect = false,
                UseCookies = false,
                ConnectCallback = SocketConnector.ConnectHttpAsync,
            }
        );
        options.ConfigureHandler?.Invoke(handler);
        return handler;
    }

    private async Task<HttpResponseMessage> SendAsync(
        RegistryAddress address,
        HttpMethod method,
        string path,
        byte[]? content,
        CancellationToken cancellationToken
    )
    {
        using var timeout = new CancellationTokenSource(_options.RequestTimeout, _options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        if (address.Credentials is not { } credentials)
            return await SendWithAsync(null);
        var header = await credentials.HeaderAsync(either.Token);
        var response = await SendWithAsync(header);
        if (response.StatusCode != HttpStatusCode.Unauthorized || credentials.RejectToken is not { } reject)
            return response;

        // The token may have been revoked.
        response.Dispose();
        reject(header.Parameter!);
        return await SendWithAsync(await credentials.HeaderAsync(either.Token));

        async Task<HttpResponseMessage> SendWithAsync(AuthenticationHeaderValue? authorization)
        {
            using var request = new HttpRequestMessage(method, address.Root + path);
            foreach (var (name, value) in _options.Headers)
                request.Headers.TryAddWithoutValidation(name, value);
            if (authorization is not null)
                request.Headers.Authorization = authorization;
            if (content is not null)
                request.Content = new ByteArrayContent(content) { Headers = { ContentType = s_contentType } };
            // Buffer the whole response, so that the timeout covers the body.
            return await _http.SendAsync(request, HttpCompletionOption.ResponseContentRead, either.Token);
        }
    }

    private static T Read<T>(HttpResponseMessage response, byte[] responseBody, JsonTypeInfo<T> type, string failed)
    {
        if (!response.IsSuccessStatusCode)
        {
            var (text, code) = DescribeError(response, responseBody);
            throw new SchemaRegistryException($"{failed} returned {text}.", response.StatusCode, code);
        }
        try
        {
            if (JsonSerializer.Deserialize(responseBody, type) is { } value)
                return value;
            throw new JsonException("null");
        }
        catch (JsonException e)
        {
            var message = $"{failed} returned an invalid schema registry response: {SchemaRegistryException.Quote(Encoding.UTF8.GetString(responseBody))}";
            throw new SchemaRegistryException(message, response.StatusCode, 0, e);
        }
    }

    // A TLS alert, such as "certificate required", is in the innermost exception.
    private static string DescribeFailure(HttpRequestException error)
    {
        var (message, cause) = ((error.InnerException ?? error).Message, error.GetBaseException().Message);
        return message.Contains(cause, StringComparison.Ordinal) ? message : $"{message} {cause}";
    }

    // A retry on the same or another URL may succeed.
    internal static bool IsTransient(HttpStatusCode status) =>
        status is HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError;

    private static (string Text, int Code) DescribeError(HttpResponseMessage response, byte[] responseBody)
    {
        var status = $"{(int)response.StatusCode} {response.ReasonPhrase}".TrimEnd();
        if (response.Headers.Location is { } elsewhere)
            return ($"{status}, a redirect to {SchemaRegistryException.Quote(elsewhere.ToString())}", 0);
        try
        {
            return JsonSerializer.Deserialize(responseBody, RegistryJson.Default.ErrorMessage) is { Message: { Length: > 0 } message } error
                ? ($"{status}: {SchemaRegistryException.Quote(message).TrimEnd('.')}", error.ErrorCode)
                : (status, 0);
        }
        catch (JsonException)
        {
            return (status, 0);
        }
    }
}
