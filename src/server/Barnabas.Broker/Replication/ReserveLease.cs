namespace Barnabas.Broker.Replication;

/// <summary>
/// A short period in which a replica on a full disk may use the reserve, so that a transaction can end. If a marker waits because the ISR is too small, the
/// leader invites the full followers that poll it (<see cref="ReserveLeasePoller"/>). They catch up, join the ISR, and leave it again when their lease expires.
/// Meanwhile, the leader has a lease too: it does not hand over leadership, and still rejects acks=all writes. Thread-safe.
/// </summary>
internal sealed class ReserveLease(ReplicationContext context)
{
    /// <summary>The ListOffsets timestamp of a follower's poll, which an invitation repeats. Apache Kafka rejects it.</summary>
    public const long PollTimestamp = -1000;

    // Longer than the intervals between a follower's polls and between a coordinator's retries.
    private const long DurationMs = 4000;

    private long _expiresAtMs;
    private long _markerRetryExpectedUntilMs;
    private int _markersInProgress;

    public bool IsActive => Volatile.Read(ref _expiresAtMs) is > 0 and var expiresAtMs && context.NowMs < expiresAtMs;

    /// <summary>Whether a marker waits for its commit, or has recently failed.</summary>
    public bool IsMarkerWaiting => Volatile.Read(ref _markersInProgress) > 0 || context.NowMs < Volatile.Read(ref _markerRetryExpectedUntilMs);

    public void Renew() => Volatile.Write(ref _expiresAtMs, context.NowMs + DurationMs);

    public void End() => Volatile.Write(ref _expiresAtMs, 0);

    public void BeginMarker() => Interlocked.Increment(ref _markersInProgress);

    public void EndMarker(bool isCommitted)
    {
        if (!isCommitted)
            Volatile.Write(ref _markerRetryExpectedUntilMs, context.NowMs + DurationMs);
        Interlocked.Decrement(ref _markersInProgress);
    }
}
