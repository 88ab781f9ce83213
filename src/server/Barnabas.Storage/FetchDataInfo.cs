using Barnabas.Protocol.Buffers;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>An offset and its physical position in the log.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="SegmentBaseOffset">The base offset of its segment; -1 when unknown.</param>
/// <param name="RelativePosition">The position of its batch in the segment in bytes; -1 when unknown.</param>
public readonly record struct LogOffsetMetadata(long Offset, long SegmentBaseOffset = -1, int RelativePosition = -1);

/// <summary>
/// The whole batches returned by a read. The data is in a pooled buffer, the log's tail cache or a file (<see cref="FileMemory"/>), so dispose the result
/// exactly once after sending it.
/// </summary>
public sealed class FetchDataInfo : IDisposable
{
    private byte[]? _rented;
    private TailChunk? _chunk;
    private FileMemory? _file;
    private FetchMemory? _countedIn;

    internal FetchDataInfo(LogOffsetMetadata metadata, long nextOffset, byte[] rented, int length, bool firstEntryIncomplete)
    {
        FetchOffsetMetadata = metadata;
        NextOffset = nextOffset;
        FirstEntryIncomplete = firstEntryIncomplete;
        if (rented.Length == 0)
            return;
        _rented = rented;
        Records = rented.AsMemory(0, length);
    }

    internal FetchDataInfo(LogOffsetMetadata metadata, long nextOffset, TailChunk chunk, ReadOnlyMemory<byte> records)
    {
        FetchOffsetMetadata = metadata;
        NextOffset = nextOffset;
        _chunk = chunk;
        Records = records;
    }

    internal FetchDataInfo(LogOffsetMetadata metadata, long nextOffset, FileMemory file)
    {
        FetchOffsetMetadata = metadata;
        NextOffset = nextOffset;
        _file = file;
        Records = file.Memory;
    }

    /// <summary>The position of the first returned batch, or the fetch offset if the result is empty.</summary>
    public LogOffsetMetadata FetchOffsetMetadata { get; }

    /// <summary>Whole batches, the first of which contains the fetch offset. Empty if there is nothing to read.</summary>
    public ReadOnlyMemory<byte> Records { get; private set; }

    /// <summary>The offset after the last returned batch, or the fetch offset if the result is empty.</summary>
    public long NextOffset { get; private set; }

    /// <summary>Whether the first batch was omitted because it exceeds the size limit and the caller did not require at least one batch.</summary>
    public bool FirstEntryIncomplete { get; }

    /// <summary>Whether the bytes come from memory without touching the disk.</summary>
    public bool IsFromMemory => _chunk is not null;

    /// <summary>The aborted transactions in the returned range. Null unless the read used <see cref="FetchIsolation.TransactionCommitted"/>.</summary>
    public IReadOnlyList<AbortedTransaction>? AbortedTransactions { get; internal set; }

    /// <summary>Drops the batches that exceed a size limit. Returns false, and changes nothing, if none would be left.</summary>
    internal bool TryTrim(int maxBytes, bool minOneMessage)
    {
        if (Records.Length <= maxBytes)
            return true;
        var limit = minOneMessage ? Math.Max(maxBytes, new BatchHeader(Records.Span).SizeInBytes) : maxBytes;
        if (LogSegment.WholeBatches(Records.Span[..limit], long.MaxValue) is not (> 0 and var length, var nextOffset))
            return false;
        (Records, NextOffset) = (Records[..length], nextOffset);
        return true;
    }

    /// <summary>If the records were copied to a pooled buffer, counts it against the fetch memory limit until disposal.</summary>
    internal void CountIn(FetchMemory memory)
    {
        if (_rented is null)
            return;
        _countedIn = memory;
        memory.Add(_rented.Length);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _rented, null) is { } rented)
        {
            _countedIn?.Add(-rented.Length);
            ByteArrayPool.Instance.Return(rented);
        }
        Interlocked.Exchange(ref _chunk, null)?.Release();
        ((IDisposable?)Interlocked.Exchange(ref _file, null))?.Dispose();
    }
}
