using Barnabas.Client.Groups;

namespace Barnabas.Connect.Distributed;

/// <summary>Options for a <see cref="WorkerCoordinator"/>.</summary>
internal sealed record WorkerGroupOptions
{
    /// <summary>The group ID and timeouts.</summary>
    public required ClassicGroupOptions Group { get; init; }

    /// <summary>The advertised URL of this worker's REST API.</summary>
    public required string Url { get; init; }

    /// <summary>The highest protocol version that the worker supports.</summary>
    public required short Protocol { get; init; }

    /// <summary><c>scheduled.rebalance.max.delay.ms</c>.</summary>
    public required int MaxDelayMs { get; init; }

    /// <summary><c>worker.sync.timeout.ms</c>: the timeout for catching up with the config topic.</summary>
    public required TimeSpan SyncTimeout { get; init; }

    /// <summary><c>worker.unsync.backoff.ms</c>: how long a worker stays out of the group after it has failed to catch up.</summary>
    public required TimeSpan UnsyncBackoff { get; init; }
}
