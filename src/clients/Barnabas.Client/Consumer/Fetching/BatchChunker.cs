using System.Buffers.Binary;
using System.IO.Compression;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consumer.Fetching;

/// <summary>
/// Decompresses a large record batch incrementally, as a series of uncompressed batches of about 1 MiB. Each chunk has the original header and whole
/// records, but no valid checksum. Not thread-safe.
/// </summary>
internal sealed class BatchChunker : IDisposable
{
    private const int ChunkBytes = 1024 * 1024;
    private const int ReadBufferBytes = 32 * 1024;
    private const int MaxVarintBits = 35;
    private const int LengthOffset = RecordBatchLayout.LogOverheadBytes - sizeof(int);
    private const int AttributesOffset = RecordBatchLayout.UpToMagicBytes + sizeof(uint);
    private const int RecordCountOffset = RecordBatchLayout.HeaderBytes - sizeof(int);

    private readonly RecordBatch _batch;
    private readonly BufferedStream _records;
    private readonly PooledBuffer _chunk = new(BufferPool.Shared, ChunkBytes, BufferPool.DefaultMaxDecompressedBytes);
    private int _remaining;

    private BatchChunker(RecordBatch batch, Stream records)
    {
        _batch = batch;
        _records = new BufferedStream(records, ReadBufferBytes);
        _remaining = batch.RecordCount;
    }

    /// <summary>The total size of the chunks read so far.</summary>
    public long DecompressedBytes { get; private set; }

    /// <summary>
    /// Creates a chunker, or returns null if the batch cannot be decompressed incrementally. That is the case for LZ4 with linked blocks, and for Snappy, whose
    /// data expands at most 22-fold.
    /// </summary>
    public static BatchChunker? TryOpen(RecordBatch batch) =>
        batch.Compression switch
        {
            _ when batch.RecordCount <= 0 => null,
            CompressionType.Gzip => new(batch, new GZipStream(new MemoryStream(batch.Payload.ToArray()), CompressionMode.Decompress)),
            CompressionType.Zstd => new(batch, new ZstandardStream(new MemoryStream(batch.Payload.ToArray()), CompressionMode.Decompress)),
            CompressionType.Lz4 when Lz4BlockStream.CanDecode(batch.Payload.Span) => new(batch, new Lz4BlockStream(batch.Payload)),
            _ => null,
        };

    /// <summary>Returns the next chunk, which is valid until the next call; null after the last one.</summary>
    /// <exception cref="InvalidRecordException">The batch is corrupt.</exception>
    /// <exception cref="DecompressedSizeExceededException">A single record exceeds <see cref="BufferPool.DefaultMaxDecompressedBytes"/>.</exception>
    public RecordBatch? ReadChunk()
    {
        if (_remaining == 0)
            return null;
        _chunk.Clear();
        _chunk.Write(_batch.Bytes.Span[..RecordBatchLayout.HeaderBytes]);
        var count = 0;
        try
        {
            for (; _remaining > 0 && _chunk.WrittenBytes < ChunkBytes; _remaining--, count++)
                CopyRecord();
            if (_remaining == 0 && _records.ReadByte() >= 0)
                throw new InvalidRecordException("Incorrect declared batch size, records still remaining in file");
        }
        catch (Exception error) when (error is InvalidDataException or IOException)
        {
            throw new InvalidRecordException($"Failed to decompress record stream: {error.Message}", error);
        }

        var bytes = _chunk.WrittenSpan;
        BinaryPrimitives.WriteInt32BigEndian(bytes[LengthOffset..], bytes.Length - RecordBatchLayout.LogOverheadBytes);
        BinaryPrimitives.WriteInt16BigEndian(bytes[AttributesOffset..], (short)(_batch.Attributes & ~(int)_batch.Compression));
        BinaryPrimitives.WriteInt32BigEndian(bytes[RecordCountOffset..], count);
        DecompressedBytes += bytes.Length;
        return new RecordBatch(_chunk.WrittenMemory);
    }

    public void Dispose()
    {
        _records.Dispose();
        _chunk.Dispose();
    }

    private void CopyRecord()
    {
        var length = CopyLength();
        if (length < 0)
            throw new InvalidRecordException($"Invalid record size: {length}");
        _records.ReadExactly(_chunk.GetSpan(length)[..length]);
        _chunk.Advance(length);
    }

    // The length is a zigzag varint.
    private int CopyLength()
    {
        var value = 0u;
        for (var shift = 0; shift < MaxVarintBits; shift += 7)
        {
            var next = _records.ReadByte();
            if (next < 0)
                break;
            _chunk.Write([(byte)next]);
            value |= (uint)(next & 0x7f) << shift;
            if (next < 0x80)
                return (int)(value >> 1) ^ -(int)(value & 1);
        }

        throw new InvalidRecordException("Incorrect declared batch size, premature EOF reached");
    }
}
