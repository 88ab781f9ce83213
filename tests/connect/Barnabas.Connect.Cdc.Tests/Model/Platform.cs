using System.Text.Json.Nodes;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Connect.Cdc.Tests.Model;

/// <summary>A broker process, a worker process and a schema registry.</summary>
internal sealed class Platform : IAsyncDisposable
{
    private static readonly string[] Settings =
    [
        "scheduled.rebalance.max.delay.ms=0",
        "session.timeout.ms=3000",
        "consumer.session.timeout.ms=3000",
        "consumer.heartbeat.interval.ms=500",
    ];

    private readonly DataFolder _folder = new("group.min.session.timeout.ms=1000", "offsets.topic.num.partitions=1");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private ServerProcess? _broker;
    private ConnectWorker? _worker;
    private TestSchemaRegistry? _registry;

    public ConnectWorker Worker => _worker!;

    public string RegistryUrl => _registry!.Url;

    public async Task StartAsync()
    {
        _broker = await ServerProcess.StartAsync(Distribution.Barnabas, _folder);
        _registry = await TestSchemaRegistry.StartAsync();
        await StartWorkerAsync();
    }

    public async Task StartWorkerAsync() => _worker = await ConnectWorker.StartAsync(Distribution.Barnabas, _broker!.Bootstrap, _folder.Path, Settings);

    public async Task KillWorkerAsync()
    {
        await Worker.DisposeAsync();
        _worker = null;
    }

    /// <summary>Returns the status of a connector's task, or null if it has none.</summary>
    public async Task<JsonNode?> TaskOfAsync(string connector) =>
        (await Worker.TryGetAsync($"/connectors/{connector}/status"))?["tasks"]?.AsArray().FirstOrDefault();

    /// <summary>Returns the sum of a topic's end offsets. Fails unless it has the given number of partitions.</summary>
    public async Task<long> CountRecordsAsync(string topic, int partitions)
    {
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [_broker!.Bootstrap] });
        var offsets = await admin.ListOffsetsAsync(
            Enumerable.Range(0, partitions).ToDictionary(index => new TopicPartition(topic, index), _ => OffsetSpec.Latest)
        );
        return offsets.Values.Sum(offset => offset.Value.Offset);
    }

    public async Task StopAsync(string connector)
    {
        await SendAsync(HttpMethod.Put, $"/connectors/{connector}/stop");
        await Worker.AwaitAsync($"{connector} stops", async () =>
            (await Worker.TryGetAsync($"/connectors/{connector}/status"))?["tasks"] is JsonArray { Count: 0 }
        );
    }

    /// <summary>Runs the command that resets a stopped sink's offsets. It retries while a killed worker is still a member of the group.</summary>
    public Task ResetOffsetsAsync(string options, string topic) => Worker.AwaitAsync($"the offsets of {topic} are reset", async () =>
        {
            var arguments = $"--bootstrap-server {_broker!.Bootstrap} {options} --execute";
            var result = await Distribution.Barnabas.RunAsync("kafka-consumer-groups", arguments.Split(' '));
            return result.ExitCode == 0 && result.Lines.Any(line => line.Contains(topic, StringComparison.Ordinal));
        });

    public Task ResumeAsync(string connector) => SendAsync(HttpMethod.Put, $"/connectors/{connector}/resume");

    public async Task DeleteConnectorsAsync()
    {
        foreach (var name in (await Worker.TryGetAsync("/connectors"))!.AsArray())
            await SendAsync(HttpMethod.Delete, $"/connectors/{name}");
    }

    /// <summary>Sends a request to the worker, and retries it during a rebalance.</summary>
    public Task SendAsync(HttpMethod method, string path) => Worker.AwaitAsync($"{method} {path} succeeds", async () =>
        {
            using var request = new HttpRequestMessage(method, $"http://{Worker.Id}{path}");
            using var response = await _http.SendAsync(request);
            return response.IsSuccessStatusCode;
        });

    public async Task DisableCompatibilityAsync(string subject)
    {
        using var body = new StringContent("""{"compatibility":"NONE"}""", null, "application/json");
        using var response = await _http.PutAsync($"{RegistryUrl}/config/{subject}", body);
        response.EnsureSuccessStatusCode();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in new IAsyncDisposable?[] { _worker, _registry, _broker }.OfType<IAsyncDisposable>())
            await part.DisposeAsync();
        _http.Dispose();
        _folder.Dispose();
    }
}
