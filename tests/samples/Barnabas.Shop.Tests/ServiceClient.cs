using System.Net;

namespace Barnabas.Shop.Tests;

/// <summary>Calls the HTTP API of a service that may be starting, killed or without its database. Thread-safe.</summary>
internal sealed class ServiceClient : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };

    public int Port { get; } = FreePorts.Next();

    public string Url => $"http://127.0.0.1:{Port}";

    /// <summary>Repeats a request until the response is not a server error.</summary>
    public async Task<(HttpStatusCode Status, string Body)> SendAsync(HttpMethod method, string path, CancellationToken cancellationToken)
    {
        for (; ; await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken))
            if (await TrySendAsync(method, path, cancellationToken) is { Status: < HttpStatusCode.InternalServerError } response)
                return response;
    }

    /// <returns>Null if the connection failed.</returns>
    public async Task<(HttpStatusCode Status, string Body)?> TrySendAsync(HttpMethod method, string path, CancellationToken cancellationToken)
    {
        try
        {
            using var request = new HttpRequestMessage(method, Url + path);
            using var response = await _http.SendAsync(request, cancellationToken);
            return (response.StatusCode, await response.Content.ReadAsStringAsync(cancellationToken));
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();
}
