namespace Barnabas.Coordination.Groups.Share;

/// <summary>The broker configuration for share groups (KIP-932). Durations are in milliseconds. Some settings can be overridden per group.</summary>
public sealed record ShareGroupConfig
{
    /// <summary>group.share.session.timeout.ms. Overridden by the group config <c>share.session.timeout.ms</c>.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>group.share.heartbeat.interval.ms. Overridden by the group config <c>share.heartbeat.interval.ms</c>.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// group.share.assignment.interval.ms: the minimum time between target assignments. Overridden by the group config <c>share.assignment.interval.ms</c>.
    /// </summary>
    public int AssignmentIntervalMs { get; init; } = 1_000;

    /// <summary>group.share.max.size: the maximum number of members in a group.</summary>
    public int MaxSize { get; init; } = 200;

    /// <summary>group.share.initialize.retry.interval.ms: how long to wait before retrying share partition initialization.</summary>
    public int InitializeRetryIntervalMs { get; init; } = 30_000;
}
