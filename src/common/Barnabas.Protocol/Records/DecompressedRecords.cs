using Barnabas.Protocol.Compression;

namespace Barnabas.Protocol.Records;

/// <summary>The records of a batch, decompressed once for several passes. Disposal returns their memory to the pool, and may be repeated.</summary>
internal readonly struct DecompressedRecords : IDisposable
{
    private const long ExpansionGuess = 4;

    private readonly PooledBuffer? _buffer;

    private DecompressedRecords(RecordBatch batch, PooledBuffer? buffer, bool isPortable) => (Batch, _buffer, IsPortable) = (batch, buffer, isPortable);

    public RecordBatch Batch { get; }

    /// <summary>The encoded records.</summary>
    public ReadOnlyMemory<byte> Bytes => _buffer is null ? Batch.Payload : _buffer.WrittenMemory;

    /// <summary>False for a produced batch that the Java client or librdkafka cannot decompress.</summary>
    public bool IsPortable { get; }

    /// <summary>Decompresses a batch that is not stored yet. Its size is limited so that later reads also fit into the pool's total limit.</summary>
    /// <exception cref="InvalidRecordException">The compressed data is invalid.</exception>
    /// <exception cref="DecompressedSizeExceededException">The records can never fit into the pool.</exception>
    /// <exception cref="BufferPoolExhaustedException">All of the pool's memory is in use.</exception>
    public static DecompressedRecords OfProduced(RecordBatch batch, BufferPool pool)
    {
        if (batch.Compression == CompressionType.None)
            return new(batch, null, isPortable: true);
        var buffer = Decompress(batch, pool, 0, pool.GetMaxBufferBytes(), checksPortability: true, out var isPortable);
        return new(batch, buffer, isPortable);
    }

    /// <summary>Decompresses a batch of the log, which a node with more memory may have accepted.</summary>
    public static DecompressedRecords OfStored(RecordBatch batch, BufferPool pool) =>
        new(batch, batch.Compression == CompressionType.None || batch.RecordCount == 0 ? null : Decompress(batch, pool), isPortable: true);

    /// <summary>Decompresses a compressed batch, up to the pool's limit for one batch.</summary>
    public static PooledBuffer Decompress(RecordBatch batch, BufferPool pool)
    {
        // Decoders overestimate their output up to the buffer's limit. With the limit of OfProduced, a batch needs no more memory than its validation did.
        var usualBytes = pool.GetMaxBufferBytes();
        try
        {
            return Decompress(batch, pool, 0, usualBytes, checksPortability: false, out _);
        }
        catch (DecompressedSizeExceededException) when (usualBytes < pool.MaxDecompressedBytes)
        {
            return Decompress(batch, pool, 2L * usualBytes, pool.MaxDecompressedBytes, checksPortability: false, out _);
        }
    }

    public RecordEnumerator GetEnumerator() => new(Batch, Bytes);

    /// <inheritdoc cref="RecordEnumerator.Summarize"/>
    public RecordsSummary Summarize() => GetEnumerator().Summarize();

    public void Dispose() => _buffer?.Dispose();

    private static PooledBuffer Decompress(RecordBatch batch, BufferPool pool, long initialBytes, int limitBytes, bool checksPortability, out bool isPortable)
    {
        var codec = CompressionCodecs.Get(batch.Compression);
        var payload = batch.Payload.Span;
        var buffer = new PooledBuffer(pool, (int)Math.Min(Math.Max(initialBytes, payload.Length * ExpansionGuess), limitBytes), limitBytes);
        var isComplete = false;
        try
        {
            isPortable = checksPortability && ((IPortableDecoder)codec).TryDecompressPortable(payload, buffer);
            if (!isPortable)
            {
                buffer.Clear();
                codec.Decompress(payload, buffer);
            }
            isComplete = true;
            return buffer;
        }
        finally
        {
            if (!isComplete)
                buffer.Dispose();
        }
    }
}
