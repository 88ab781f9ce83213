using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;

namespace Barnabas.Trogdor.Rest;

/// <summary>A client for the REST API of an agent or coordinator, which may be Apache Kafka's. Thread-safe.</summary>
internal sealed class RestClient : IDisposable
{
    private const int MaxResponseBytes = 4 * TrogdorLimits.StoredSpecBytes;
    private const int MaxResponseDepth = 48;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    private readonly HttpClient _http;
    private readonly string _target;

    /// <param name="target">The server, as <c>host:port</c>.</param>
    public RestClient(string target)
    {
        if (!Uri.TryCreate($"http://{target}/", UriKind.Absolute, out var address) || address is not { PathAndQuery: "/", UserInfo: "", Fragment: "" })
            throw TrogdorException.BadRequest($"Invalid target '{target}': expected HOST:PORT.");
        _target = target;
        // Specs can contain credentials, so they go neither to a proxy nor to a redirect's target.
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
        {
            BaseAddress = address,
            Timeout = RequestTimeout,
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
    }

    public Task<JsonObject> GetAsync(string path, CancellationToken stop) => SendAsync(HttpMethod.Get, path, null, stop);

    /// <exception cref="TrogdorException">The request failed. The status is 503 if the server did not send a valid response.</exception>
    public async Task<JsonObject> SendAsync(HttpMethod method, string path, JsonObject? body, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
            request.Content = new StringContent(TrogdorJson.Format(body), Encoding.UTF8, new MediaTypeHeaderValue("application/json"));
        try
        {
            using var response = await _http.SendAsync(request, stop);
            var content = Parse(await response.Content.ReadAsByteArrayAsync(stop), response.StatusCode);
            return response.IsSuccessStatusCode
                ? content
                : throw new TrogdorException(
                    response.StatusCode,
                    content.Text("message") is { Length: > 0 } message ? message : $"HTTP {(int)response.StatusCode}"
                );
        }
        catch (HttpRequestException error)
        {
            throw Unavailable($"Cannot connect to {_target}: {error.GetBaseException().Message.TrimEnd('.')}.");
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw Unavailable($"{_target} did not respond within {RequestTimeout.TotalSeconds} seconds.");
        }
    }

    public void Dispose() => _http.Dispose();

    private static TrogdorException Unavailable(string message) => new(HttpStatusCode.ServiceUnavailable, message);

    private JsonObject Parse(byte[] content, HttpStatusCode status)
    {
        try
        {
            return TrogdorJson.Parse(content, "The response", MaxResponseDepth);
        }
        catch (TrogdorException)
        {
            throw Unavailable($"{_target} returned HTTP {(int)status} without a Trogdor response.");
        }
    }
}
