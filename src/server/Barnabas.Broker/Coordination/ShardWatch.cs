using Barnabas.Coordination.Runtime;

namespace Barnabas.Broker.Coordination;

/// <summary>Why a coordinator partition that this broker leads cannot serve.</summary>
internal enum ShardFault
{
    None,

    /// <summary>An ordinary load, which is not reported after a change of leaders.</summary>
    Loading,

    LoadingSlowly,

    Failed,

    /// <summary>The shard has events, but completes none.</summary>
    Stuck,
}

/// <summary>Decides from observations whether one coordinator partition can serve, and when to hand it over. Performs no I/O. Not thread-safe.</summary>
internal sealed class ShardWatch
{
    private const long SlowLoadMs = 10_000;
    private const long StuckMs = 30_000;

    /// <summary>Long enough for two retries of a failed load.</summary>
    private const long HandOverAfterMs = 4_000;

    /// <summary>If the next leader fails too, the controller must elect a third replica, so this one stays out of the ISR for a while.</summary>
    private const long WithholdMs = 30_000;

    /// <summary>Limits the leader changes of a partition that no replica can load.</summary>
    private const long HandOverIntervalMs = 120_000;

    private long? _inactiveSinceMs;
    private long? _brokenSinceMs;
    private (long? Event, long SinceMs) _pending;
    private long? _handedOverAtMs;

    public ShardFault Fault { get; private set; }

    /// <summary>Whether the replica must be ineligible, so that another one leads.</summary>
    public bool IsWithheld { get; private set; }

    /// <param name="status">The shard's status, or null if this broker does not lead the partition.</param>
    /// <param name="hasAlternative">Whether another live broker is in the ISR.</param>
    /// <param name="nowMs">Monotonic time.</param>
    public void Observe(ShardStatus? status, bool hasAlternative, long nowMs)
    {
        if (status?.PendingEvent != _pending.Event)
            _pending = (status?.PendingEvent, nowMs);
        _inactiveSinceMs = status is { IsActive: false } ? _inactiveSinceMs ?? nowMs : null;
        Fault = status switch
        {
            null => ShardFault.None,
            { HasFailed: true } => ShardFault.Failed,
            { PendingEvent: not null } when nowMs - _pending.SinceMs >= StuckMs => ShardFault.Stuck,
            { IsActive: true } => ShardFault.None,
            _ => nowMs - _inactiveSinceMs >= SlowLoadMs ? ShardFault.LoadingSlowly : ShardFault.Loading,
        };
        _brokenSinceMs = Fault is ShardFault.Failed or ShardFault.Stuck ? _brokenSinceMs ?? nowMs : null;

        var sinceHandOverMs = nowMs - _handedOverAtMs ?? long.MaxValue;
        if (IsWithheld)
            IsWithheld = hasAlternative && sinceHandOverMs < WithholdMs;
        else if (hasAlternative && nowMs - _brokenSinceMs >= HandOverAfterMs && sinceHandOverMs >= HandOverIntervalMs)
            (IsWithheld, _handedOverAtMs) = (true, nowMs);
    }
}
