using System.Diagnostics;
using Barnabas.Tests.Support;

namespace Barnabas.Interop.Tests;

/// <summary>Three combined-mode node processes with replication factor 3. Each is reached through a relay that can simulate a network partition.</summary>
internal sealed class NodeCluster : IAsyncDisposable
{
    private readonly Distribution[] _distributions;
    private readonly DataFolder[] _folders;
    private readonly int[] _ports;
    private readonly List<Relay> _relays = [];
    private readonly ServerProcess[] _servers;

    private NodeCluster(Distribution[] distributions, string[] settings)
    {
        _distributions = distributions;
        _folders = [.. distributions.Select(_ => new DataFolder(settings))];
        _ports = [.. distributions.Select(_ => FreePorts.Next())];
        _servers = new ServerProcess[distributions.Length];
    }

    public string Bootstrap => string.Join(',', _ports.Select(port => $"localhost:{port}"));

    public static async Task<NodeCluster> StartAsync(Distribution[] distributions, params string[] settings)
    {
        var cluster = new NodeCluster(distributions, settings);
        try
        {
            await cluster.StartAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public async Task KillAsync(int node)
    {
        await _servers[node].KillAsync();
        foreach (var relay in RelaysOf(node))
            await relay.CloseAsync();
    }

    /// <summary>Restarts a killed node.</summary>
    public async Task RestartAsync(int node)
    {
        await _servers[node].DisposeAsync();
        RelaysOf(node).ForEach(relay => relay.Open());
        _servers[node] = await ServerProcess.StartAsync(_distributions[node], _folders[node]);
    }

    public async Task PauseAsync(int node, TimeSpan time)
    {
        await _servers[node].SignalAsync("STOP");
        await Task.Delay(time, TestContext.Current.CancellationToken);
        await _servers[node].SignalAsync("CONT");
    }

    public async Task CutAsync(int node, TimeSpan time)
    {
        var relays = RelaysOf(node);
        relays.ForEach(relay => relay.Cut());
        await Task.Delay(time, TestContext.Current.CancellationToken);
        relays.ForEach(relay => relay.Heal());
    }

    /// <summary>Waits until every replica of every topic is in sync.</summary>
    public async Task AwaitInSyncAsync()
    {
        var begin = Stopwatch.GetTimestamp();
        while (true)
        {
            // A restarted node may not respond yet.
            var described = await Distribution.Barnabas.RunAsync(
                "kafka-topics",
                "--bootstrap-server",
                Bootstrap,
                "--describe",
                "--under-replicated-partitions"
            );
            if (described.ExitCode == 0 && string.IsNullOrWhiteSpace(described.Output))
                return;
            Assert.True(Stopwatch.GetElapsedTime(begin) < Command.DefaultTimeout, $"not all replicas are in sync again:\n{described.Output}{described.Error}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            if (server is not null)
                await server.DisposeAsync();
        }
        foreach (var relay in _relays)
            await relay.DisposeAsync();
        foreach (var folder in _folders)
            folder.Dispose();
    }

    private List<Relay> RelaysOf(int node) => _relays[(2 * node)..((2 * node) + 2)];

    private async Task StartAsync()
    {
        var voters = string.Join(',', _ports.Select((port, i) => $"{i + 1}@localhost:{port + 1}"));
        var id = (await Distribution.Barnabas.RunAsync("kafka-storage", "random-uuid")).EnsureSuccess().Output.Trim();
        for (var i = 0; i < _folders.Length; i++)
        {
            _relays.Add(new Relay(_ports[i], _folders[i].Port));
            _relays.Add(new Relay(_ports[i] + 1, _folders[i].Port + 1));
            await File.AppendAllLinesAsync(
                _folders[i].Properties,
                [
                    $"node.id={i + 1}",
                    $"controller.quorum.voters={voters}",
                    $"advertised.listeners=PLAINTEXT://localhost:{_ports[i]},CONTROLLER://localhost:{_ports[i] + 1}",
                    "default.replication.factor=3",
                    "min.insync.replicas=2",
                    "offsets.topic.replication.factor=3",
                    "transaction.state.log.replication.factor=3",
                    "transaction.state.log.min.isr=2",
                    "share.coordinator.state.topic.replication.factor=3",
                    "share.coordinator.state.topic.min.isr=2",
                ]
            );
            (await _distributions[i].RunAsync("kafka-storage", "format", "-t", id, "-c", _folders[i].Properties)).EnsureSuccess();
        }
        await Task.WhenAll(_distributions.Select(async (distribution, i) => _servers[i] = await ServerProcess.StartAsync(distribution, _folders[i])));
    }
}
