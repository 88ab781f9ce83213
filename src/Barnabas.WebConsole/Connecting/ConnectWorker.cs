using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Connecting;

/// <summary>Asks a Kafka Connect worker by its REST API. Safe from any thread.</summary>
/// <param name="url">Where the worker is.</param>
/// <param name="time">The clock.</param>
internal sealed class ConnectWorker(Uri url, TimeProvider time) : IDisposable
{
    // Where an outside system stands, in the configurations of the connectors that people use most.
    private static readonly string[] SystemKeys =
        ["connection.url", "database.hostname", "url", "http.api.url", "http.request.url", "mqtt.server.uri", "connection.uri", "s3.bucket.name", "file"];

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Kept = TimeSpan.FromSeconds(2);

    private readonly HttpClient _http =
        new(new SocketsHttpHandler { AllowAutoRedirect = false, ConnectTimeout = TimeSpan.FromSeconds(2) }) { BaseAddress = url, Timeout = Patience };
    private readonly SemaphoreSlim _one = new(1);
    private IReadOnlyList<FlowConnector> _connectors = [];
    private bool _isOfCluster;
    private long _at;

    /// <summary>Whether the worker of the cluster was there when its connectors were asked for last.</summary>
    public bool IsThere => _isOfCluster;

    /// <summary>Sends a question on as it came.</summary>
    /// <exception cref="HttpRequestException">The worker does not answer.</exception>
    public async Task<(HttpStatusCode Status, byte[] Body)> SendAsync(string method, string target, ReadOnlyMemory<byte> body, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target.TrimStart('/'));
        if (!body.IsEmpty)
        {
            request.Content = new ReadOnlyMemoryContent(body);
            request.Content.Headers.ContentType = new("application/json");
        }
        if (url.UserInfo.Length > 0)
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(Uri.UnescapeDataString(url.UserInfo))));
        using var response = await _http.SendAsync(request, stop);
        return (response.StatusCode, await response.Content.ReadAsByteArrayAsync(stop));
    }

    /// <summary>The connectors of a cluster; none where the worker belongs to another one, or does not answer.</summary>
    public async Task<(bool IsThere, IReadOnlyList<FlowConnector> Connectors)> ConnectorsAsync(string clusterId, CancellationToken stop)
    {
        await _one.WaitAsync(stop);
        try
        {
            if (_at != 0 && time.GetElapsedTime(_at) < Kept) return (_isOfCluster, _connectors);
            (_isOfCluster, _connectors) = await AskAsync(clusterId, stop);
            _at = time.GetTimestamp();
            return (_isOfCluster, _connectors);
        }
        finally
        {
            _one.Release();
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<(bool IsThere, IReadOnlyList<FlowConnector> Connectors)> AskAsync(string clusterId, CancellationToken stop)
    {
        try
        {
            if (await GetAsync("/", stop) is not { } root || (string?)root["kafka_cluster_id"] != clusterId) return (false, []);
            var (status, body) = await SendAsync("GET", "/connectors?expand=info&expand=status", default, stop);
            if (status != HttpStatusCode.OK || JsonSerializer.Deserialize(body, ConsoleJson.Default.Connectors) is not { } all) return (true, []);
            var connectors = new List<FlowConnector>();
            foreach (var (name, connector) in all)
            {
                var isSource = connector.Info.Type == "source";
                var topics = isSource && await GetAsync($"/connectors/{Uri.EscapeDataString(name)}/topics", stop) is { } used
                    ? used[name]?["topics"]?.AsArray().Select(topic => (string)topic!).ToList()
                    : null;
                connectors.Add(new FlowConnector(
                    name, isSource, topics ?? [], connector.Info.Config.GetValueOrDefault("consumer.override.group.id") ?? "connect-" + name,
                    SystemOf(connector.Info.Config),
                    connector.Status.Connector.State == "FAILED" || connector.Status.Tasks.Any(task => task.State == "FAILED")));
            }
            return (true, connectors);
        }
        catch (Exception error) when (error is HttpRequestException or JsonException || (error is OperationCanceledException && !stop.IsCancellationRequested))
        {
            return (false, []);
        }
    }

    private async Task<JsonNode?> GetAsync(string path, CancellationToken stop)
    {
        var (status, body) = await SendAsync("GET", path, default, stop);
        return status == HttpStatusCode.OK ? JsonNode.Parse(body) : null;
    }

    // Without what may be a password: users before the host, and what stands behind the question mark.
    private static string? SystemOf(IReadOnlyDictionary<string, string?> config)
    {
        if (SystemKeys.Select(config.GetValueOrDefault).FirstOrDefault(value => !string.IsNullOrEmpty(value)) is not { } system) return null;
        system = system.Split('?', ';')[0];
        return system.IndexOf("//", StringComparison.Ordinal) is >= 0 and var at && system.IndexOf('@', at) is >= 0 and var end
            ? system[..(at + 2)] + system[(end + 1)..]
            : system;
    }
}

/// <summary>A connector, as the picture of a cluster needs it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsSource">Whether it writes topics; else it reads them.</param>
/// <param name="Topics">The topics that it writes.</param>
/// <param name="Group">The group that it reads as.</param>
/// <param name="System">What it reads or writes outside; null where its configuration does not say.</param>
/// <param name="HasFailed">Whether it or one of its tasks has failed.</param>
internal sealed record FlowConnector(string Name, bool IsSource, IReadOnlyList<string> Topics, string Group, string? System, bool HasFailed);
