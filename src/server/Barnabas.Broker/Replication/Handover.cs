using Barnabas.Metadata.Image;

namespace Barnabas.Broker.Replication;

/// <summary>The state of a replica that has handed over leadership because its followers could not reach it. Performs no I/O.</summary>
/// <param name="AtMs">The time of the last resignation.</param>
/// <param name="LeaderEpoch">The epoch from which the replica resigned.</param>
/// <param name="BackoffMs">How long the replica stays ineligible if no peer reports whether it can connect.</param>
internal sealed record Handover(long AtMs, int LeaderEpoch, long BackoffMs)
{
    private const long FirstBackoffMs = 60_000;
    private const long MaxBackoffMs = 1_800_000;

    /// <summary>Returns the state after a resignation. The backoff doubles if no peer has connected since the previous one.</summary>
    public static Handover Begin(Handover? previous, long nowMs, int leaderEpoch) =>
        new(nowMs, leaderEpoch, previous is null ? FirstBackoffMs : Math.Min(previous.BackoffMs * 2, MaxBackoffMs));

    /// <summary>
    /// Whether the replica, which no longer leads, must be ineligible. That also keeps it out of the ISR, so it is eligible whenever the partition needs it as
    /// a leader or to satisfy min.insync.replicas.
    /// </summary>
    /// <param name="registration">The partition.</param>
    /// <param name="localId">This broker.</param>
    /// <param name="minIsr">min.insync.replicas.</param>
    /// <param name="failedAtMs">The last time at which a peer reported that it cannot connect to this broker.</param>
    /// <param name="nowMs">The time.</param>
    public bool IsIneligible(PartitionRegistration registration, int localId, int minIsr, long failedAtMs, long nowMs) =>
        registration.HasLeader
        && registration.Isr.Count(id => id != localId) >= Math.Max(2, registration.EffectiveMinIsr(minIsr))
        && nowMs - Math.Max(AtMs, failedAtMs) < BackoffMs;
}
