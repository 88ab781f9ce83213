using Barnabas.Broker.Configuration;
using Barnabas.Broker.Replication;

namespace Barnabas.Broker.Quotas;

/// <summary>
/// The replication throttle of a broker on the leader or the follower side (KIP-73). All traffic of the throttled replicas counts towards it,
/// but a follower in the ISR is never delayed. Thread-safe.
/// </summary>
internal sealed class ReplicationQuota(ThrottleSides side, DynamicBrokerConfig config, TimeProvider time)
{
    private readonly string _rateKey = side == ThrottleSides.Leader ? "leader.replication.throttled.rate" : "follower.replication.throttled.rate";
    private readonly ByteRateLimiter _limiter = new(
        new QuotaWindow(
            config.Current.GetInt("replication.quota.window.num"),
            TimeSpan.FromSeconds(config.Current.GetInt("replication.quota.window.size.seconds"))
        ),
        time
    );

    private long Rate => config.Current.GetLong(_rateKey);

    /// <summary>Whether replication of a partition to a follower has to wait.</summary>
    public bool ShouldThrottle(Partition partition, int followerId) => AppliesTo(partition) && !IsInSync(partition, followerId) && _limiter.IsExceeded(Rate);

    /// <summary>Counts replicated bytes, or refunds them if negative.</summary>
    public void Record(Partition partition, int followerId, int bytes)
    {
        if (AppliesTo(partition))
            _limiter.Record(bytes, Rate, canBeThrottled: !IsInSync(partition, followerId));
    }

    private static bool IsInSync(Partition partition, int followerId) => partition.Registration.Isr.Contains(followerId);

    private bool AppliesTo(Partition partition) => (partition.Throttles & side) != 0;
}
