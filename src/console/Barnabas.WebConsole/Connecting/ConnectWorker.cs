using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.SchemaRegistry.Rest;
using Barnabas.Transport.Tls;
using Barnabas.WebConsole.Contracts;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole.Connecting;

/// <summary>A client of a Kafka Connect worker's REST API. Thread-safe.</summary>
internal sealed partial class ConnectWorker : IDisposable
{
    private const string SlashesDecoded = "A name that contains / cannot be addressed, because a proxy in front of Kafka Connect decodes %2F.";

    // The keys that hold the address of the external system in common connectors.
    private static readonly string[] SystemKeys =
    [
        "connection.url",
        "database.hostname",
        "url",
        "http.api.url",
        "http.request.url",
        "mqtt.server.uri",
        "connection.uri",
        "s3.bucket.name",
        "file",
    ];

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(2);

    private readonly HttpClient _http;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly PasswordKeys _passwordKeys;
    private readonly SemaphoreSlim _one = new(1);
    private IReadOnlyList<FlowConnector> _connectors = [];
    private bool _isOfCluster;
    private bool _hadConnectors;
    private long _at;
    private string? _loggedCause;

    /// <param name="url">The worker's address. Its user info is sent with HTTP Basic authentication.</param>
    /// <param name="tls">The stores for HTTPS, or null for the system's trust store.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Receives the reason why connectors are not shown.</param>
    /// <param name="timeouts">Replaces the short timeouts that suit pages.</param>
    public ConnectWorker(Uri url, TlsContext? tls, TimeProvider time, ILogger logger, (TimeSpan Connect, TimeSpan Request)? timeouts = null)
    {
        (_time, _logger, _passwordKeys) = (time, logger, new PasswordKeys(this, time));
        _http = WorkerHttpClient.Create(url, tls, timeouts?.Connect ?? ConnectTimeout, timeouts?.Request ?? RequestTimeout);
    }

    /// <summary>Whether the last call of <see cref="ConnectorsAsync"/> found a worker of the cluster.</summary>
    public bool IsAvailable => _isOfCluster;

    /// <summary>The problems that the last call of <see cref="ConnectorsAsync"/> found.</summary>
    public IReadOnlyList<Problem> Problems { get; private set; } = [];

    /// <summary>Whether a name stays below its parent path, even behind a proxy that decodes slashes and resolves dot segments.</summary>
    public static bool IsSafeSegment(string name) => name.Length > 0 && !name.Split('/', '\\').Any(part => part.Split(';')[0] is "." or "..");

    /// <summary>Sends a request.</summary>
    /// <param name="method">The HTTP method.</param>
    /// <param name="path">The path segments, not encoded.</param>
    /// <param name="query">The query string, encoded and without the question mark.</param>
    /// <param name="body">The request body, or null.</param>
    /// <param name="stop">Cancels the request.</param>
    /// <exception cref="HttpRequestException">The worker is unreachable, or rejects the console's credentials.</exception>
    public async Task<ConnectResponse> SendAsync(string method, string[] path, string query, JsonNode? body, CancellationToken stop)
    {
        if (!path.All(IsSafeSegment))
            return new ConnectResponse(404, null);
        if (path.Any(segment => segment.Contains('/', StringComparison.Ordinal)) && await CheckSlashesAsync(stop) is { } rejection)
            return rejection;
        var target = string.Join('/', path.Select(Uri.EscapeDataString)) + (query.Length > 0 ? "?" + query : "");
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(_http.BaseAddress!, target));
        if (body is not null)
            request.Content = new StringContent(body.ToJsonString(), new MediaTypeHeaderValue("application/json"));
        using var response = await SendRequestAsync(request, stop);
        // Forwarding this status would make the pages ask the user to sign in.
        if (response.StatusCode == HttpStatusCode.Unauthorized)
            throw new HttpRequestException(
                "the worker requires valid credentials. Start barnabas console with --connect http://USER:PASSWORD@HOST:PORT.",
                null,
                response.StatusCode
            );
        var content = await response.Content.ReadAsByteArrayAsync(stop);
        try
        {
            return new ConnectResponse((int)response.StatusCode, content.Length > 0 && JsonNode.Parse(content) is { } json and not JsonValue ? json : null);
        }
        catch (JsonException)
        {
            // Only JSON can be masked, so a proxy's error page is dropped.
            return new ConnectResponse(response.IsSuccessStatusCode ? 502 : (int)response.StatusCode, null);
        }
    }

    public Task<ConnectResponse> GetAsync(string[] path, CancellationToken stop) => SendAsync("GET", path, "", null, stop);

    /// <summary>The ID of the Kafka cluster that the worker belongs to.</summary>
    /// <exception cref="HttpRequestException">The worker is unreachable or does not report it.</exception>
    public async Task<string> ClusterIdAsync(CancellationToken stop)
    {
        var response = await GetAsync([], stop);
        return (response.Body as JsonObject)?["kafka_cluster_id"]?.ToString()
            ?? throw new HttpRequestException($"the worker did not report its cluster ID (HTTP {response.Status}).");
    }

    /// <summary>The secrets in a configuration.</summary>
    /// <exception cref="HttpRequestException">The worker is unreachable.</exception>
    public async Task<ConnectorSecrets> SecretsOfAsync(IReadOnlyDictionary<string, string> config, CancellationToken stop) =>
        new(config, await _passwordKeys.FindAsync(config, stop));

    /// <summary>The secrets in a connector's stored configuration.</summary>
    /// <exception cref="HttpRequestException">The configuration cannot be read.</exception>
    public async Task<ConnectorSecrets> StoredSecretsAsync(string connector, CancellationToken stop) =>
        await GetAsync(["connectors", connector, "config"], stop) switch
        {
            { IsSuccess: true, Body: JsonObject config } => await SecretsOfAsync(ConnectJson.ToConfig(config), stop),
            { Status: 404 } => ConnectorSecrets.None,
            var response => throw new HttpRequestException($"the worker did not return the connector's configuration (HTTP {response.Status})."),
        };

    /// <summary>Reads a connector's <c>info</c> and <c>status</c>, as in the expanded list. Secrets are not masked.</summary>
    /// <returns>Null if the connector does not exist.</returns>
    /// <exception cref="HttpRequestException">The connector cannot be read.</exception>
    public async Task<JsonObject?> ReadConnectorAsync(string name, CancellationToken stop) =>
        (await GetAsync(["connectors", name], stop), await GetAsync(["connectors", name, "status"], stop)) switch
        {
            ({ IsSuccess: true, Body: JsonObject info }, { IsSuccess: true, Body: JsonObject status }) => new() { ["info"] = info, ["status"] = status },
            ({ Status: 404 }, _) or (_, { Status: 404 }) => null,
            var (info, status) => throw new HttpRequestException($"the worker did not return the connector (HTTP {Math.Max(info.Status, status.Status)})."),
        };

    /// <summary>Masks one entry of the expanded list in place, and returns its secrets.</summary>
    /// <exception cref="HttpRequestException">The worker is unreachable.</exception>
    public async Task<ConnectorSecrets> MaskAsync(string name, JsonNode? connector, CancellationToken stop)
    {
        var secrets = connector?["info"]?["config"] is JsonObject config
            ? await SecretsOfAsync(ConnectJson.ToConfig(config), stop)
            : await StoredSecretsAsync(name, stop);
        ConnectJson.Mask(connector, secrets);
        return secrets;
    }

    /// <summary>The topics that a connector has used. Empty if the worker does not track them.</summary>
    public async Task<IReadOnlyList<string>> ActiveTopicsAsync(string name, CancellationToken stop) =>
        await GetAsync(["connectors", name, "topics"], stop) is { IsSuccess: true, Body: { } used } && used[name]?["topics"] is JsonArray topics
            ? [.. topics.Select(topic => (string)topic!)]
            : [];

    /// <summary>Lists the connectors. The list is empty if the worker belongs to another cluster or is unreachable.</summary>
    public async Task<(bool IsAvailable, IReadOnlyList<FlowConnector> Connectors)> ConnectorsAsync(string clusterId, CancellationToken stop)
    {
        await _one.WaitAsync(stop);
        try
        {
            if (_at != 0 && _time.GetElapsedTime(_at) < CacheTime)
                return (_isOfCluster, _connectors);
            (_isOfCluster, _connectors) = await FetchConnectorsAsync(clusterId, stop);
            _at = _time.GetTimestamp();
            return (_isOfCluster, _connectors);
        }
        finally
        {
            _one.Release();
        }
    }

    public void Dispose() => _http.Dispose();

    [LoggerMessage(Message = "Connectors of the Connect worker at {Url} are not shown: {Cause}")]
    private static partial void LogUnavailable(ILogger logger, LogLevel level, Uri? url, string cause);

    // A proxy that decodes %2F would turn a request for the connector /orders into one for orders. The probed path exists only if it is decoded.
    // The result is not cached, because a proxy can be reconfigured. Returns null if the request may be sent, and otherwise its error response.
    private async Task<ConnectResponse?> CheckSlashesAsync(CancellationToken stop)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_http.BaseAddress!, "connectors%2F"));
        using var response = await SendRequestAsync(request, stop);
        if (response.IsSuccessStatusCode)
            return new ConnectResponse(404, new JsonObject { ["error_code"] = 404, ["message"] = SlashesDecoded });
        // As in the probe of the schema registry, a transient error does not show how the path was read.
        return RegistryConnection.IsTransient(response.StatusCode) ? new ConnectResponse((int)response.StatusCode, null) : null;
    }

    private async Task<HttpResponseMessage> SendRequestAsync(HttpRequestMessage request, CancellationToken stop)
    {
        try
        {
            return await _http.SendAsync(request, stop);
        }
        catch (HttpRequestException error) when (error.InnerException is not null && error.HttpRequestError != HttpRequestError.ConnectionError)
        {
            var summary = error.HttpRequestError == HttpRequestError.SecureConnectionError ? "the TLS handshake failed" : "the request failed";
            throw new HttpRequestException(error.HttpRequestError, $"{summary}: {error.GetBaseException().Message}", error);
        }
    }

    // Pages poll, so only a change of the cause is logged.
    private (bool IsAvailable, IReadOnlyList<FlowConnector> Connectors) NoConnectors(bool isAvailable, string cause, LogLevel level = LogLevel.Warning)
    {
        if (cause != _loggedCause)
            LogUnavailable(_logger, level, _http.BaseAddress, cause);
        _loggedCause = cause;
        Problems = _hadConnectors ? [new(ProblemKind.ConnectUnreachable, null, null, 1)] : [];
        return (isAvailable, []);
    }

    private async Task<(bool IsAvailable, IReadOnlyList<FlowConnector> Connectors)> FetchConnectorsAsync(string clusterId, CancellationToken stop)
    {
        try
        {
            if (await ClusterIdAsync(stop) != clusterId)
                return NoConnectors(isAvailable: false, "the worker belongs to another Kafka cluster.");
            var response = await SendAsync("GET", ["connectors"], "expand=info&expand=status", null, stop);
            if (!response.IsSuccess || response.Body.Deserialize(ConsoleJson.Default.Connectors) is not { } all)
                return NoConnectors(isAvailable: true, $"the worker did not list its connectors (HTTP {response.Status}).");
            var connectors = new List<FlowConnector>();
            foreach (var (name, connector) in all)
            {
                var isSource = connector.Info.Type == "source";
                var config = connector.Info.Config.Where(pair => pair.Value is not null).ToDictionary(pair => pair.Key, pair => pair.Value!);
                connectors.Add(
                    new FlowConnector(
                        name,
                        isSource,
                        isSource ? await ActiveTopicsAsync(name, stop) : [],
                        connector.Info.Config.GetValueOrDefault("consumer.override.group.id") ?? "connect-" + name,
                        SystemOf(await SecretsOfAsync(config, stop))
                    )
                );
            }
            (_loggedCause, _hadConnectors) = (null, all.Count > 0);
            Problems = [.. all.Select(one => FindProblem(one.Key, one.Value.Status)).OfType<Problem>()];
            return (true, connectors);
        }
        catch (Exception error) when (error is HttpRequestException or JsonException || (error is OperationCanceledException && !stop.IsCancellationRequested))
        {
            // The default address is tried on clusters without Connect too.
            var isAbsent = error is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } && _http.BaseAddress!.IsLoopback;
            return NoConnectors(isAvailable: false, error.Message, isAbsent ? LogLevel.Information : LogLevel.Warning);
        }
    }

    private static Problem? FindProblem(string name, ConnectorStatus status)
    {
        List<WorkStatus> instances = [status.Connector, .. status.Tasks];
        return instances.Exists(one => one.State == "FAILED") ? new(ProblemKind.ConnectorFailed, name, null, 1)
            : instances.Exists(one => one.State == "RUNNING" && (one.WaitsFor ?? one.Trace) is not null) ? new(ProblemKind.ConnectorBlocked, name, null, 1)
            : null;
    }

    // Strips the user info and the query string, which may contain a password.
    private static string? SystemOf(ConnectorSecrets secrets)
    {
        if (SystemKeys.FirstOrDefault(key => secrets.Config.GetValueOrDefault(key, "").Length > 0) is not { } found)
            return null;
        var system = secrets.MaskValue(found, secrets.Config[found]).Split('?', ';')[0];
        return system.IndexOf("//", StringComparison.Ordinal) is >= 0 and var at && system.IndexOf('@', at) is >= 0 and var end
            ? system[..(at + 2)] + system[(end + 1)..]
            : system;
    }
}

/// <summary>A response of Kafka Connect's REST API.</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="Body">The JSON object or array, or null if the response has none.</param>
internal sealed record ConnectResponse(int Status, JsonNode? Body)
{
    public bool IsSuccess => Status is >= 200 and < 300;
}

/// <summary>A connector, as shown in the data flow graph.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsSource">True for a source connector, false for a sink.</param>
/// <param name="Topics">The topics that it writes.</param>
/// <param name="Group">The consumer group of a sink connector.</param>
/// <param name="System">The external system, or null if the configuration does not identify it.</param>
internal sealed record FlowConnector(string Name, bool IsSource, IReadOnlyList<string> Topics, string Group, string? System);
