using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Replication;

/// <summary>The settings, counters and ISR change queue shared by this broker's replicas.</summary>
internal sealed class ReplicationContext(int localId, MetadataCache metadata, DynamicBrokerConfig config, TimeProvider time)
{
    public int LocalId => localId;

    private readonly long _startTimestamp = time.GetTimestamp();
    private long _isrShrinks;
    private long _isrExpands;
    private long _failedIsrUpdates;

    public BrokerTraffic Traffic { get; } = new();

    public long FailedIsrUpdates => Interlocked.Read(ref _failedIsrUpdates);

    public void CountFailedIsrUpdate() => Interlocked.Increment(ref _failedIsrUpdates);

    public (long Shrinks, long Expands) IsrChanges => (Interlocked.Read(ref _isrShrinks), Interlocked.Read(ref _isrExpands));

    /// <summary>Records an ISR shrink (negative) or expansion (positive).</summary>
    public void CountIsrChange(int change)
    {
        if (change < 0)
            Interlocked.Add(ref _isrShrinks, -change);
        else
            Interlocked.Add(ref _isrExpands, change);
    }

    public IsrChangeQueue ProposedIsrChanges { get; } = new(time);

    /// <summary>Monotonic time in milliseconds, so that wall clock adjustments do not affect follower lag.</summary>
    public long NowMs => (long)time.GetElapsedTime(_startTimestamp).TotalMilliseconds;

    /// <summary>replica.lag.time.max.ms.</summary>
    public long MaxLagMs => config.Current.GetLong("replica.lag.time.max.ms");

    /// <summary>
    /// How often a fetch session also reads its idle partitions. The interval must be well below half of replica.lag.time.max.ms, because a follower
    /// that is silent for that long can be treated as failed.
    /// </summary>
    public long IdleReadIntervalMs => Math.Min(MaxLagMs / 4, 10_000);

    /// <summary>Whether a broker is eligible for the ISR: it is unfenced, is not shutting down, and its epoch matches that of its fetch.</summary>
    public bool IsIsrEligible(int brokerId, long brokerEpoch) =>
        metadata.Image.Cluster.Broker(brokerId) is { Fenced: false, InControlledShutdown: false } broker && (brokerEpoch < 0 || brokerEpoch == broker.Epoch);

    /// <summary>Whether a broker has registered again since it sent a request with this epoch.</summary>
    public bool IsStaleBrokerEpoch(int brokerId, long brokerEpoch) => brokerEpoch >= 0 && metadata.Image.Cluster.AliveBroker(brokerId)?.Epoch > brokerEpoch;

    public bool IsAlive(int brokerId) => metadata.Image.Cluster.AliveBroker(brokerId) is not null;
}
