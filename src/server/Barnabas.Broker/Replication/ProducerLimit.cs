using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Limits the memory of the producer state of a broker's partitions. A request can use thousands of new producer IDs, and each stays until
/// <c>producer.id.expiration.ms</c>. At the limit, the partitions with many producers reject new ones. Evicting a producer instead would let its retries write
/// duplicates. Thread-safe.
/// </summary>
internal sealed class ProducerLimit(Func<IEnumerable<UnifiedLog>> logs, long maxBytes, TimeProvider time)
{
    internal const int BytesPerProducer = 256;

    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    // A partition with fewer producers accepts new ones without a check.
    private readonly long _uncheckedPerLog = Math.Max(16, maxBytes / BytesPerProducer / 8192);
    private long? _countedAt;
    private long _count;

    private bool IsCountDue => _countedAt is not { } countedAt || time.GetElapsedTime(countedAt) >= CountInterval;

    /// <summary>Whether a batch must be passed to <see cref="Check"/>.</summary>
    public bool AppliesTo(UnifiedLog log, ReadOnlySpan<byte> batch) => log.ProducerCount >= _uncheckedPerLog && ProducedRecords.IsIdempotent(batch);

    /// <summary>Checks a producer. The caller must hold the log's append gate, because this takes the log's lock.</summary>
    /// <exception cref="KafkaException">POLICY_VIOLATION.</exception>
    public void Check(UnifiedLog log, long producerId)
    {
        if (log.HasProducer(producerId))
            return;
        bool mustExpire;
        lock (_lock)
            mustExpire = _count * BytesPerProducer > maxBytes && IsCountDue;
        // The periodic expiration runs only every ten minutes, so lowering producer.id.expiration.ms would not help at once.
        if (mustExpire)
            log.RemoveExpiredProducers();
        lock (_lock)
        {
            if (IsCountDue)
                (_count, _countedAt) = (logs().Sum(other => (long)other.ProducerCount), time.GetTimestamp());
            if (++_count * BytesPerProducer <= maxBytes)
                return;
        }
        throw new KafkaException(
            ErrorCode.PolicyViolation,
            $"The broker has reached its limit of {maxBytes / BytesPerProducer} producer IDs in all of its partitions."
        );
    }
}
