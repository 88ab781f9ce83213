using Barnabas.Client.Consumer.Fetching;
using Barnabas.Protocol.Buffers;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>Enumerates the records of a batch, and keeps only a chunk of a large batch decompressed. Not thread-safe.</summary>
internal sealed class BatchCursor : IDisposable
{
    private static readonly BufferPool WholeBatches = new(ByteArrayPool.Instance, 1024 * 1024);

    private readonly BatchChunker? _chunker;
    private RecordEnumerator _records;

    public BatchCursor(RecordBatch batch)
    {
        try
        {
            _records = batch.Records(WholeBatches).GetEnumerator();
        }
        catch (DecompressedSizeExceededException)
        {
            _chunker = BatchChunker.TryOpen(batch);
            if (_chunker is null)
                _records = batch.Records().GetEnumerator();
        }
    }

    /// <summary>The record that <see cref="MoveNext"/> found; valid until the next call.</summary>
    public ref readonly RecordView Current => ref _records.Current;

    /// <exception cref="InvalidRecordException">The batch is corrupt.</exception>
    public bool MoveNext()
    {
        while (!_records.MoveNext())
        {
            if (_chunker?.ReadChunk() is not { } chunk)
                return false;
            _records = chunk.Records().GetEnumerator();
        }

        return true;
    }

    public void Dispose()
    {
        _records.Dispose();
        _chunker?.Dispose();
    }
}
