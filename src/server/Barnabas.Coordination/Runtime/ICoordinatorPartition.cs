using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Storage;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// The leader's log for one partition of a coordinator's topic. Called only on the shard's thread. Any member may throw <see cref="KafkaException"/> with a log
/// error such as NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS or KAFKA_STORAGE_ERROR.
/// </summary>
public interface ICoordinatorPartition : IDisposable
{
    /// <summary>The topic's maximum batch size, in bytes.</summary>
    int MaxBatchBytes { get; }

    /// <summary>The first offset of the log.</summary>
    long LogStartOffset { get; }

    /// <summary>The offset the next record gets.</summary>
    long LogEndOffset { get; }

    /// <summary>The offset below which every record is committed.</summary>
    long HighWatermark { get; }

    /// <summary>The buffer pool for decompressing records during replay.</summary>
    BufferPool Decompression { get; }

    /// <summary>Cancelled when the log's disk has timed out, so that a call in progress may never return.</summary>
    internal CancellationToken TimedOut => CancellationToken.None;

    /// <summary>Appends one record batch as the leader.</summary>
    /// <param name="batch">A record batch v2 with base offset 0; the log assigns offsets in place.</param>
    /// <param name="leaderEpoch">The epoch in which the shard was loaded. A stale epoch is rejected.</param>
    /// <param name="transaction">The transaction context, if the batch is transactional.</param>
    /// <returns>The log end offset after the batch.</returns>
    long Append(Memory<byte> batch, int leaderEpoch, in TransactionAppend transaction = default);

    /// <summary>Reads whole batches starting at <paramref name="offset"/>, up to the log end offset.</summary>
    /// <param name="offset">The first offset to read.</param>
    /// <param name="maxBytes">The approximate size limit. The first batch is returned even if it is larger.</param>
    /// <returns>The bytes, empty at the log end. Valid until disposed.</returns>
    CoordinatorLogSlice Read(long offset, int maxBytes);
}

/// <summary>Bytes read from a coordinator's log, and the owner of their buffer.</summary>
/// <param name="Batches">Whole record batches.</param>
/// <param name="Owner">The buffer owner, which is disposed with the slice.</param>
public readonly record struct CoordinatorLogSlice(ReadOnlyMemory<byte> Batches, IDisposable? Owner) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => Owner?.Dispose();
}

/// <summary>Provides access to the logs of a coordinator's topic.</summary>
public interface ICoordinatorLogs
{
    /// <summary>Opens a partition this node leads.</summary>
    /// <param name="topicPartition">The partition.</param>
    /// <param name="onHighWatermark">Called, from any thread, with each new high watermark until the partition is disposed.</param>
    /// <exception cref="KafkaException">NOT_LEADER_OR_FOLLOWER if this node does not lead it, KAFKA_STORAGE_ERROR if its disk is offline.</exception>
    ICoordinatorPartition Open(TopicPartition topicPartition, Action<long> onHighWatermark);
}
