using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Operations.Diagnostics;
using Barnabas.Transport.Tls;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.Cli.Verbs.Diagnostics.Explain;

/// <summary>Reads a connector from Kafka Connect's REST API. Every failure is a <see cref="VerbException"/>, which does not contain the password.</summary>
/// <param name="url">The worker's address. Its user info is sent with HTTP Basic authentication.</param>
/// <param name="tls">The stores for HTTPS, or null for the system's trust store.</param>
/// <param name="timeout">The timeout of each request.</param>
internal sealed class ConnectorReader(Uri url, TlsContext? tls, TimeSpan timeout) : IDisposable
{
    private readonly HttpClient _http = WorkerHttpClient.Create(url, tls, timeout, timeout);

    /// <summary>Returns the ID of the worker's Kafka cluster.</summary>
    public async Task<string> ReadClusterIdAsync(CancellationToken stop) =>
        (await GetAsync("", stop))?["kafka_cluster_id"]?.ToString() ?? throw Failure("it is not a Connect worker");

    /// <summary>Returns null if the connector does not exist.</summary>
    public async Task<ConnectorState?> ReadAsync(string name, CancellationToken stop)
    {
        var path = $"connectors/{Uri.EscapeDataString(name)}";
        if (await GetAsync($"{path}/config", stop) is not { } config)
            return null;
        // A connector has no status until a worker has started it.
        return ConnectorState.Parse(await GetAsync($"{path}/status", stop) ?? [], config);
    }

    public void Dispose() => _http.Dispose();

    private async Task<JsonObject?> GetAsync(string path, CancellationToken stop)
    {
        try
        {
            using var response = await _http.GetAsync(new Uri(path, UriKind.Relative), stop);
            if (response.StatusCode == HttpStatusCode.NotFound)
                return null;
            var body = await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(stop);
            return JsonNode.Parse(body) as JsonObject ?? throw Failure("its response is not a JSON object");
        }
        catch (Exception error) when (error is HttpRequestException or JsonException || (error is OperationCanceledException && !stop.IsCancellationRequested))
        {
            throw error is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                ? Failure($"the TLS handshake failed: {error.GetBaseException().Message.TrimEnd('.')}", error)
                : Failure(error.Message.TrimEnd('.'), error);
        }
    }

    private VerbException Failure(string reason, Exception? cause = null) =>
        new($"Failed to read from Kafka Connect at {_http.BaseAddress}: {Explanation.Printable(reason)}.") { Hint = WorkerAdvice.For(cause) };
}
