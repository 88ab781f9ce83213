using Barnabas.Testing.Worlds;

namespace Barnabas.Testing;

/// <summary>
/// Lets a test inject faults into a running cluster and find its leaders. Each node is both a broker and a controller, and node IDs start at 1. Provided by
/// <see cref="TestCluster"/> and <see cref="Simulation"/>.
/// </summary>
public abstract class ClusterControl
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private protected ClusterControl() { }

    /// <summary>The comma-separated <c>host:port</c> addresses of the nodes.</summary>
    public abstract string BootstrapServers { get; }

    /// <summary>The most recent events: node log messages and injected faults.</summary>
    public IReadOnlyList<string> LastEvents => Do<IReadOnlyList<string>>(cluster => [.. cluster.World.LastEvents]);

    /// <summary>Kills a node, like <c>kill -9</c>. Its connections are reset and new ones are refused. Data that it has written is kept.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    public void Kill(int node) => Do(node, static killed => killed.Kill());

    /// <summary>Simulates a power failure: connections hang without being reset, and some unflushed data is lost.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    public void PowerOff(int node) => Do(node, static off => off.PowerOff());

    /// <summary>Suspends a node, like <c>kill -STOP</c>. Its connections stay open, but it does not respond until <see cref="Resume"/>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    public void Pause(int node) => Do(node, static paused => paused.Pause());

    /// <summary>Resumes a paused node.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    public void Resume(int node) => Do(node, static resumed => resumed.Resume());

    /// <summary>Partitions a node from the network until <see cref="Heal"/>. Sent data is delayed, as with TCP retransmission.</summary>
    /// <param name="node">The node ID.</param>
    /// <param name="clientsReachIt">Whether clients can still reach the node, which simulates a stale leader.</param>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    public void Isolate(int node, bool clientsReachIt = false) =>
        Do(cluster =>
        {
            var machine = Find(cluster, node).Machine;
            if (!clientsReachIt)
                cluster.Network.CutOff(machine);
            foreach (var other in cluster.Nodes.Where(other => other.Id != node))
                cluster.Network.Cut(machine, other.Machine);
            return true;
        });

    /// <summary>Heals all network partitions.</summary>
    public void Heal() =>
        Do(static cluster =>
        {
            cluster.Network.Heal();
            return true;
        });

    /// <summary>Stops a node with a controlled shutdown, which first moves its leaderships to other nodes.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    public Task StopAsync(int node) =>
        DoAsync(
            async (cluster, _) =>
            {
                await StopAsync(Find(cluster, node));
                return true;
            }
        );

    /// <summary>
    /// Restarts nodes with their existing data. Running nodes are shut down gracefully first. Completes when they are serving and all their replicas are in
    /// sync, so the next fault can be injected safely.
    /// </summary>
    /// <param name="nodes">The node IDs. If the quorum has no majority, include enough nodes to form one.</param>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    /// <exception cref="TimeoutException">The nodes are not in sync within a minute. The message gives the reason.</exception>
    public Task RestartAsync(params IReadOnlyList<int> nodes) =>
        DoAsync(
            async (cluster, time) =>
            {
                var started = nodes.Select(node => Find(cluster, node)).ToList();
                foreach (var node in started)
                    await StopAsync(node);
                foreach (var node in started)
                    node.Start();
                return await WaitAsync(time, () => started);
            }
        );

    /// <summary>Waits until all running nodes are serving and all their replicas are in sync, so that any one node can fail without data loss.</summary>
    /// <exception cref="TimeoutException">The nodes are not in sync within a minute. The message gives the reason.</exception>
    public Task WaitUntilInSyncAsync() => DoAsync((cluster, time) => WaitAsync(time, () => cluster.Nodes.Where(node => node.IsUp)));

    /// <summary>Waits until a partition has a running leader, and returns its node ID.</summary>
    /// <exception cref="TimeoutException">The partition has no leader within a minute.</exception>
    public Task<int> LeaderOfAsync(string topic, int partition) =>
        DoAsync((cluster, time) => WaitAsync(time, () => cluster.LeaderOf(topic, partition), () => $"{topic}-{partition} has no leader"));

    /// <summary>Waits until there is a running active controller, and returns its node ID.</summary>
    /// <exception cref="TimeoutException">There is no active controller within a minute.</exception>
    public Task<int> ControllerAsync() => DoAsync((cluster, time) => WaitAsync(time, () => cluster.Controller, () => "no controller is active"));

    /// <summary>Runs a function on the cluster's thread.</summary>
    private protected abstract T Do<T>(Func<SimulatedCluster, T> work);

    /// <summary>Runs an asynchronous function in a simulated process on the cluster's thread, with that process's clock.</summary>
    private protected abstract Task<T> DoAsync<T>(Func<SimulatedCluster, TimeProvider, Task<T>> work);

    private static Task<bool> WaitAsync(TimeProvider time, Func<IEnumerable<SimulatedNode>> nodes) =>
        WaitAsync<bool>(
            time,
            () => nodes().All(node => SimulatedCluster.FindReadinessProblem(node) is null) ? true : null,
            () => string.Join("; ", nodes().Select(SimulatedCluster.FindReadinessProblem).OfType<string>())
        );

    private static async Task<T> WaitAsync<T>(TimeProvider time, Func<T?> find, Func<string> missing)
        where T : struct
    {
        var began = time.GetTimestamp();
        while (true)
        {
            if (find() is { } found)
                return found;
            if (time.GetElapsedTime(began) > WaitTimeout)
                throw new TimeoutException($"Timed out after {WaitTimeout.TotalSeconds} s: {missing()}.");
            await Task.Delay(PollInterval, time);
        }
    }

    private static async Task StopAsync(SimulatedNode node)
    {
        node.Resume();
        // A node that is still starting has no leadership to hand over.
        if (node.Node is null)
            node.Kill();
        else
            await node.StopAsync();
    }

    private static SimulatedNode Find(SimulatedCluster cluster, int node)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(node, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(node, cluster.Nodes.Count);
        return cluster.Nodes[node - 1];
    }

    private void Do(int node, Action<SimulatedNode> action) =>
        Do(cluster =>
        {
            action(Find(cluster, node));
            return true;
        });
}
