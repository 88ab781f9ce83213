using Barnabas.Protocol.Compression;

namespace Barnabas.Client.Producer;

/// <summary>
/// A copy of a fetched batch that a producer sends without encoding or compressing its records again. Enqueue it at most once: the producer takes over
/// its pooled memory.
/// </summary>
/// <param name="Bytes">The batch, with a header that has neither offsets nor producer state.</param>
/// <param name="Deliveries">A pooled array that begins with the timestamps and sizes of the records.</param>
/// <param name="RecordCount">The number of records. Their source offsets are consecutive.</param>
/// <param name="UncompressedBytes">The size of the records before compression.</param>
internal sealed record ForwardedBatch(PooledBuffer Bytes, PendingDelivery[] Deliveries, int RecordCount, int UncompressedBytes)
{
    public int SizeInBytes { get; } = Bytes.WrittenBytes;

    /// <summary>
    /// The bytes to reserve from <c>buffer.memory</c>: at least the uncompressed size, as for other batches. The array counts twice, because these batches
    /// vary in size and the pool retains idle arrays of each size.
    /// </summary>
    public int MemoryBytes { get; } = Math.Max(UncompressedBytes, int.CreateSaturating(2L * (Bytes.WrittenBytes + Bytes.FreeBytes)));

    public long LastTimestamp { get; } = Deliveries[RecordCount - 1].Timestamp;
}

/// <summary>Creates the handler state of a forwarded record when its result is reported, so that records in flight need no objects.</summary>
/// <param name="FirstOrder">The <see cref="ProducerBatch.Order"/> of the batch before any split.</param>
/// <param name="StateOf">Returns the state for a record's index in that batch.</param>
internal sealed record DeferredState(long FirstOrder, Func<int, object?> StateOf);
