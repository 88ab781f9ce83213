using System.Text.Json.Nodes;
using Barnabas.Cli.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Cli.Tests.Trogdor;

/// <summary>A broker, an agent and a coordinator in the test process.</summary>
public sealed class TrogdorFixture : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-trogdor-").FullName;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task<VerbRun>> _daemons = [];

    public BrokerFixture Broker { get; } = new();

    public string Agent { get; } = $"localhost:{FreePorts.Next()}";

    public string Coordinator { get; } = $"localhost:{FreePorts.Next()}";

    public string Config => Path.Combine(_directory, "trogdor.conf");

    public async ValueTask InitializeAsync()
    {
        await Broker.InitializeAsync();
        await File.WriteAllTextAsync(
            Config,
            $$"""
            // Comments and unknown keys are allowed.
            { "_comment": [], "platform": "org.apache.kafka.trogdor.basic.BasicPlatform",
              "nodes": { "node0": { "trogdor.agent.port": {{Agent.Split(':')[1]}}, "trogdor.coordinator.port": "{{Coordinator.Split(':')[
                1
            ]}}", "tags": ["a"] } } }
            """
        );
        foreach (var (daemon, client, target) in ((string, string, string)[])[("agent", "agent-client", Agent), ("coordinator", "client", Coordinator)])
        {
            _daemons.Add(VerbRun.RunUntilAsync(["trogdor", daemon, "-c", Config, "-n", "node0"], _stop.Token));
            await Wait.UntilAsync(async () => (await VerbRun.RunAsync("trogdor", client, "uptime", "-t", target)).Status == 0);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Assert.All(await Task.WhenAll(_daemons), run => Assert.True(run.Status == 0, run.Error));
        await Broker.DisposeAsync();
        _stop.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>Completes a workload spec whose fields are written with single quotes.</summary>
    internal string Spec(string type, string fields) =>
        $"{{'class':'org.apache.kafka.trogdor.workload.{type}','durationMs':600000,'bootstrapServers':'{Broker.Servers}',{fields}}}".Replace('\'', '"');

    internal Task<VerbRun> ClientAsync(string command, params string[] arguments) =>
        VerbRun.RunAsync(["trogdor", "client", command, "-t", Coordinator, .. arguments]);

    internal async Task CreateAsync(string id, string spec)
    {
        var run = await ClientAsync("createTask", "-i", id, "--spec", spec);
        Assert.True(run.Status == 0, run.Error);
    }

    internal async Task<JsonNode> RunAsync(string id, string spec)
    {
        await CreateAsync(id, spec);
        return await WaitAsync(id, IsDone);
    }

    internal async Task<JsonNode> StopAsync(string id)
    {
        Assert.Equal($"Sent StopTaskRequest for task {id}.\n", (await ClientAsync("stopTask", "-i", id)).Out);
        return await WaitAsync(id, IsDone);
    }

    internal async Task<JsonNode> WaitAsync(string id, Func<JsonNode, bool> condition)
    {
        JsonNode? task = null;
        await Wait.UntilAsync(
            $"task {id} has the expected state",
            async () => condition(task = JsonNode.Parse((await ClientAsync("showTask", "-i", id, "--json")).Out)!),
            () => $"{task}"
        );
        return task!;
    }

    internal static bool IsDone(JsonNode task) => (string?)task["state"] == "DONE";
}
