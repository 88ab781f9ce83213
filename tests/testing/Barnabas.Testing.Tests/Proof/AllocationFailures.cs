using Barnabas.Protocol.Threading;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// Throws <see cref="OutOfMemoryException"/> at the nodes' failure points, and restarts a node that exits, as a service manager would. The probability of a
/// failure falls with each visit of a point, so that rare steps, such as truncation, fail about as often as appends.
/// </summary>
internal sealed class AllocationFailures
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxRestartDelay = TimeSpan.FromMilliseconds(300);

    private readonly SimulatedCluster _cluster;
    private readonly Func<bool> _isAllowed;
    private readonly Random _random;
    private readonly double _rate;
    private readonly Dictionary<string, int> _visits = [];
    private readonly HashSet<SimulatedProcess> _exiting = [];

    /// <param name="cluster">The target cluster.</param>
    /// <param name="isAllowed">Whether a failure may be injected now.</param>
    internal AllocationFailures(SimulatedCluster cluster, Func<bool> isAllowed)
    {
        (_cluster, _isAllowed, _random) = (cluster, isAllowed, cluster.World.NewRandom());
        _rate = _random.GetItems([0.02, 0.05, 0.2], 1)[0];
        Supervise();
    }

    /// <summary>The points at which an allocation has failed.</summary>
    internal HashSet<string> FailedSteps { get; } = [];

    private void Supervise()
    {
        foreach (var node in _cluster.Nodes.Where(node => node.IsUp && !node.Process.IsPaused && !_exiting.Contains(node.Process)))
        {
            var process = node.Process;
            if (process.FatalErrorHandler is null)
            {
                process.FatalErrorHandler = (_, _) => Kill(node, process);
                FailurePoint.InjectIn(process, step => Reach(process, step));
            }
            if (node.Started.IsFaulted)
                Kill(node, process);
            else if (node.Failed is { IsCompleted: true })
                Stop(node);
        }
        _cluster.World.After(PollInterval, Supervise);
    }

    private void Reach(SimulatedProcess process, string step)
    {
        if (process.IsDead || _exiting.Contains(process) || !_isAllowed())
            return;
        var visits = _visits[step] = _visits.GetValueOrDefault(step) + 1;
        if (_random.NextDouble() >= _rate / (1 + (visits / 4.0)))
            return;
        FailedSteps.Add(step);
        _cluster.World.LogEvent(process.Name, $"fails to allocate at {step}");
        throw new InsufficientMemoryException($"Injected at {step}");
    }

    // A failed node shuts down what it can before it exits.
    private void Stop(SimulatedNode node)
    {
        _exiting.Add(node.Process);
        _ = node.StopAsync();
        node.Start();
    }

    private void Kill(SimulatedNode node, SimulatedProcess process)
    {
        if (process.IsDead)
            return;
        node.Kill();
        _cluster.World.After(MaxRestartDelay * _random.NextDouble(), node.Start);
    }
}
