namespace Barnabas.Coordination.Groups.Streams;

/// <summary>The broker configuration for streams groups (KIP-1071). Durations are in milliseconds. Some settings can be overridden per group.</summary>
public sealed record StreamsGroupConfig
{
    /// <summary>group.streams.session.timeout.ms. Overridden by the group config <c>streams.session.timeout.ms</c>.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>group.streams.heartbeat.interval.ms. Overridden by the group config <c>streams.heartbeat.interval.ms</c>.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// group.streams.assignment.interval.ms: the minimum time between target assignments. Overridden by the group config <c>streams.assignment.interval.ms</c>.
    /// </summary>
    public int AssignmentIntervalMs { get; init; } = 1_000;

    /// <summary>group.streams.max.size: the maximum number of members in a group.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>group.streams.num.standby.replicas. Overridden by the group config <c>streams.num.standby.replicas</c>.</summary>
    public int StandbyReplicas { get; init; }

    /// <summary>group.streams.initial.rebalance.delay.ms. Overridden by the group config <c>streams.initial.rebalance.delay.ms</c>.</summary>
    public int InitialRebalanceDelayMs { get; init; } = 3_000;
}
