using Barnabas.Protocol.Threading;

namespace Barnabas.Storage.Segments;

/// <summary>
/// Caches the end of a log in memory, so that caught-up consumers do not read from disk. Caching stops while the log end has no readers, to avoid copying every
/// append. The size is bounded per log here and globally by <see cref="TailCacheBudget"/>. Appends require the log's lock; reads are thread-safe.
/// </summary>
internal sealed class TailCache(TailCacheBudget budget)
{
    private const int SmallestChunkBytes = 4 * 1024;
    private const int LargestChunkBytes = 256 * 1024;

    // A waiting consumer fetches again within one or two idle checks.
    private const int MaxChecksWithoutReader = 2;

    private readonly Lock _lock = new();
    private readonly TailCacheShard _shard = budget.NextShard();
    private TailChunk[] _chunks = [];
    private long _lastReadCheck = -MaxChecksWithoutReader;

    /// <summary>Records a read at the given distance from the log end. A read near the end enables caching of new appends.</summary>
    public void NoteReader(int bytesFromEnd = 0)
    {
        if (bytesFromEnd <= budget.BytesPerLog)
            Volatile.Write(ref _lastReadCheck, budget.IdleCheckCount);
    }

    public void Append(ReadOnlySpan<byte> records, long baseOffset, long endOffset, long segmentBaseOffset, int segmentPosition)
    {
        if (records.Length > budget.BytesPerLog || budget.IdleCheckCount - Volatile.Read(ref _lastReadCheck) >= MaxChecksWithoutReader)
        {
            Clear();
            return;
        }

        var last = _chunks.Length > 0 ? _chunks[^1] : null;
        if (last is not null && last.SegmentBaseOffset == segmentBaseOffset && last.RemainingBytes >= records.Length && last.TryAcquire())
        {
            last.Append(records, endOffset);
            last.Release();
            return;
        }

        try
        {
            FailurePoint.Reach("log.append.cache");
            var chunk = new TailChunk(_shard, NextCapacity(last, records.Length), baseOffset, segmentBaseOffset, segmentPosition);
            chunk.Append(records, endOffset);
            lock (_lock)
                _chunks = WithinLimit(chunk);
            _shard.Admit(chunk);
        }
        catch (OutOfMemoryException)
        {
            // The records are in the segment, from which consumers read them instead. The cache must not continue after a gap.
            Clear();
        }
    }

    /// <summary>Reads from the cache. Returns null if the offset is not cached.</summary>
    public FetchDataInfo? Read(long offset, long upperOffset, int maxBytes, bool minOneMessage)
    {
        var chunks = Volatile.Read(ref _chunks);
        for (var i = chunks.Length - 1; i >= 0; i--)
        {
            var chunk = chunks[i];
            if (offset >= chunk.EndOffset)
                return null;
            if (offset < chunk.BaseOffset)
                continue;
            if (!chunk.TryAcquire())
                return null;
            var (start, length, first, next) = chunk.Find(offset, upperOffset, maxBytes, minOneMessage);
            NoteReader();
            if (length > 0)
                return new FetchDataInfo(
                    new LogOffsetMetadata(first, chunk.SegmentBaseOffset, chunk.SegmentPosition + start),
                    next,
                    chunk,
                    chunk.Slice(start, length)
                );
            chunk.Release();
            return null;
        }

        return null;
    }

    public void Clear()
    {
        if (Volatile.Read(ref _chunks).Length == 0)
            return;
        lock (_lock)
        {
            foreach (var chunk in _chunks)
                _shard.Evict(chunk);
            _chunks = [];
        }
    }

    /// <summary>
    /// The size of a new chunk. It doubles only if the previous chunk filled up while it was cached, and is otherwise what that chunk used. When many logs
    /// compete for the budget, each log's chunks therefore shrink to the amount that it appends before they are evicted.
    /// </summary>
    private int NextCapacity(TailChunk? last, int appendBytes)
    {
        var wanted = last is { IsEvicted: false } && last.RemainingBytes < appendBytes ? last.Capacity * 2 : last?.Length ?? 0;
        var largest = Math.Clamp(budget.BytesPerLog / 2, SmallestChunkBytes, LargestChunkBytes);
        return Math.Max(appendBytes, Math.Clamp(wanted, SmallestChunkBytes, largest));
    }

    private TailChunk[] WithinLimit(TailChunk added)
    {
        var bytes = (long)added.Capacity;
        var keepFrom = _chunks.Length;
        while (keepFrom > 0 && !_chunks[keepFrom - 1].IsEvicted && bytes + _chunks[keepFrom - 1].Capacity <= budget.BytesPerLog)
            bytes += _chunks[--keepFrom].Capacity;
        for (var i = 0; i < keepFrom; i++)
            _shard.Evict(_chunks[i]);
        return [.. _chunks.AsSpan(keepFrom), added];
    }
}
