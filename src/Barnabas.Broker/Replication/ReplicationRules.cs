using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Replication;

/// <summary>What the replicas of this broker go by, and whom they tell.</summary>
internal sealed class ReplicationRules(int localId, MetadataCache metadata, DynamicBrokerConfig config, TimeProvider time)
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

    /// <summary>Counts who left the in-sync replicas of a partition, or came in.</summary>
    public void CountIsrChange(int change)
    {
        if (change < 0) Interlocked.Add(ref _isrShrinks, -change);
        else Interlocked.Add(ref _isrExpands, change);
    }

    /// <summary>Called, from any thread, with each partition whose leader wants other in-sync replicas.</summary>
    public Action<Partition>? IsrWanted { get; set; }

    /// <summary>Milliseconds since some moment: followers do not lag because a clock is corrected.</summary>
    public long NowMs => (long)time.GetElapsedTime(_startTimestamp).TotalMilliseconds;

    /// <summary>replica.lag.time.max.ms.</summary>
    public long MaxLagMs => config.Current.GetLong("replica.lag.time.max.ms");

    /// <summary>How often a follower's fetch also reads its idle partitions. It must be well below half the lag time, which counts as a failure.</summary>
    public long IdleReadIntervalMs => Math.Min(MaxLagMs / 4, 10_000);

    /// <summary>Whether a broker may come in: the controller lets it serve, and it is still the process that fetched.</summary>
    public bool MayJoin(int brokerId, long brokerEpoch) =>
        metadata.Image.Cluster.Broker(brokerId) is { Fenced: false, InControlledShutdown: false } broker && (brokerEpoch < 0 || brokerEpoch == broker.Epoch);

    /// <summary>Whether a broker has registered again since it sent a request with this epoch.</summary>
    public bool IsStaleBrokerEpoch(int brokerId, long brokerEpoch) => brokerEpoch >= 0 && metadata.Image.Cluster.AliveBroker(brokerId)?.Epoch > brokerEpoch;

    public bool IsAlive(int brokerId) => metadata.Image.Cluster.AliveBroker(brokerId) is not null;
}
