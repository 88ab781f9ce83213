namespace Barnabas.Storage;

/// <summary>A producer as DescribeProducers shows it.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">The producer epoch.</param>
/// <param name="LastSequence">The last sequence number, or -1.</param>
/// <param name="LastTimestamp">The timestamp of its last batch in Unix milliseconds.</param>
/// <param name="CoordinatorEpoch">The coordinator epoch of the producer's last marker, or -1.</param>
/// <param name="CurrentTransactionStartOffset">The first offset of the producer's open transaction, or -1.</param>
public readonly record struct ActiveProducer(
    long ProducerId,
    short ProducerEpoch,
    int LastSequence,
    long LastTimestamp,
    int CoordinatorEpoch,
    long CurrentTransactionStartOffset
);
