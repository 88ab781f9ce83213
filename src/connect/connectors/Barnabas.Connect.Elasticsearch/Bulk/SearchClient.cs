using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Barnabas.Connect.Elasticsearch.Documents;
using Barnabas.Connect.Elasticsearch.Settings;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Sdk;
using Barnabas.Transport.Tls;

namespace Barnabas.Connect.Elasticsearch.Bulk;

/// <summary>A failure that no record is known to have caused. The put is retried.</summary>
internal sealed class DestinationException(string message) : Exception(message)
{
    /// <summary>The server's response, or the default if there was none.</summary>
    public ItemResult Result { get; init; }

    /// <summary>Whether a smaller request may succeed.</summary>
    public bool MayBeTooLarge { get; init; }
}

/// <summary>Sends one task's HTTP requests. It follows no redirect, so credentials and documents reach only the configured servers. Thread-safe.</summary>
internal sealed class SearchClient : IDisposable
{
    private const int MaxResponseBytes = 64 << 20;

    private readonly SinkConfig _config;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private volatile int _server;

    /// <exception cref="ConnectException">A key store or trust store cannot be read, or the proxy is invalid.</exception>
    public SearchClient(SinkConfig config, SinkTaskContext context)
    {
        (_config, _time, _server) = (config, context.Time, context.TaskNumber % config.Urls.Count);
        var values = config.Values;
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectTimeout = values.GetMilliseconds("connection.timeout.ms"),
            PooledConnectionIdleTimeout = values.GetMilliseconds("max.connection.idle.time.ms"),
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        };
        try
        {
            if (values.GetString("proxy.host") is { Length: > 0 } proxy)
            {
                var user = values.GetString("proxy.username");
                var login = user.Length > 0 ? new NetworkCredential(user, values.FindString("proxy.password")) : null;
                handler.Proxy = new WebProxy(proxy, values.GetInt("proxy.port")) { Credentials = login };
            }

            new TlsContext(new TlsSettings(TlsSetting), context.Time, context.Logger).Configure(handler);
        }
        catch (Exception error) when (error is TlsException or UriFormatException)
        {
            handler.Dispose();
            throw new ConnectException(
                $"Invalid {(error is TlsException ? SinkKeys.TlsPrefix(config.Vendor) + "ssl.*" : "proxy.host")}: {error.Message}",
                error
            );
        }

        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = MaxResponseBytes };
        _http.DefaultRequestHeaders.Add("User-Agent", "Barnabas/" + ElasticsearchPlugins.Version);
    }

    /// <summary>Sends a request once.</summary>
    /// <param name="method">The method.</param>
    /// <param name="path">The escaped path and query, without a leading slash.</param>
    /// <param name="body">JSON, lines of JSON, or empty.</param>
    /// <param name="read">Reads the body of a successful response.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="DestinationException">There is no successful, valid response.</exception>
    public async Task<T> SendAsync<T>(HttpMethod method, string path, ReadOnlyMemory<byte> body, Func<JsonElement, T> read, CancellationToken cancellationToken)
    {
        var server = _server;
        var root = _config.Urls[server].GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');
        var timeout = _config.ReadTimeout;
        using var limit = new CancellationTokenSource(timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        using var request = new HttpRequestMessage(method, $"{root}/{path}") { Content = body.IsEmpty ? null : ContentOf(body) };
        request.Headers.Authorization = AuthorizationFor(_config.Urls[server]);
        try
        {
            using var response = await _http.SendAsync(request, either.Token);
            var (status, bytes) = ((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(either.Token));
            if (status is >= 300 and < 400)
                throw Failure($"the response was the redirect {status}, which is not followed. Set {SinkKeys.Url} to the final address");
            if (!response.IsSuccessStatusCode)
            {
                var result = ReadError(status, bytes);
                throw Failure($"the response was {result}", mayBeTooLarge: status is 413 or 429 or 504, result);
            }

            using var json = JsonDocument.Parse(bytes, PendingDocument.ParseOptions);
            return read(json.RootElement);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw limit.IsCancellationRequested
                ? Failure($"no response within read.timeout.ms={timeout.TotalMilliseconds:0}", mayBeTooLarge: true)
                : Failure("no connection within connection.timeout.ms");
        }
        catch (HttpRequestException error)
        {
            var cause = error.GetBaseException().Message is var inner && !error.Message.Contains(inner, StringComparison.Ordinal) ? " " + inner : "";
            throw Failure(HostNames.Reason(error, error.Message + cause), error.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw Failure($"the response is not that of Elasticsearch or OpenSearch ({error.Message})");
        }

        DestinationException Failure(string reason, bool mayBeTooLarge = false, ItemResult result = default)
        {
            _server = (server + 1) % _config.Urls.Count;
            return new($"{method} {root}/{path.Split('?')[0]} failed: {reason}") { MayBeTooLarge = mayBeTooLarge, Result = result };
        }
    }

    public void Dispose() => _http.Dispose();

    private static ItemResult ReadError(int status, byte[] body)
    {
        try
        {
            using var json = JsonDocument.Parse(body);
            return ItemResult.Read(status, json.RootElement);
        }
        catch (JsonException)
        {
            // A proxy's error page.
            return new(status, ((HttpStatusCode)status).ToString());
        }
    }

    // An empty value disables host name verification, and otherwise means that a key is unset.
    private string? TlsSetting(string key) =>
        _config.Values.Originals.GetValueOrDefault(SinkKeys.TlsPrefix(_config.Vendor) + key)?.Trim() is { } value
        && (value.Length > 0 || key == "ssl.endpoint.identification.algorithm")
            ? value
            : null;

    private AuthenticationHeaderValue? AuthorizationFor(Uri url)
    {
        if (_config.ApiKey is { } key)
            return new("ApiKey", key);
        var login = _config.Values.FindString("connection.username") is { Length: > 0 } user
            ? $"{user}:{_config.Values.FindString("connection.password")}"
            : Uri.UnescapeDataString(url.UserInfo);
        return login.Length == 0 ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    // The bulk API accepts application/json too.
    private ReadOnlyMemoryContent ContentOf(ReadOnlyMemory<byte> body)
    {
        if (!_config.Compresses)
            return new(body) { Headers = { ContentType = new("application/json") } };
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(body.Span);
        return new(compressed.ToArray()) { Headers = { ContentType = new("application/json"), ContentEncoding = { "gzip" } } };
    }
}
