using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>The memory budget shared by the tail caches of all logs. The oldest chunk across all logs is evicted first.</summary>
public sealed class TailCacheBudget
{
    private readonly Lock _lock = new();
    private readonly Queue<TailChunk> _chunks = new();
    private readonly TailBuffers _buffers = new();
    private long _bytes;
    private int _evictedCount;
    private long _idleCheckCount;
    private long _evictedBytesInUse;

    /// <summary>Creates a budget with the given limits in bytes.</summary>
    public TailCacheBudget(long totalBytes = 32L * 1024 * 1024, int bytesPerLog = 4 * 1024 * 1024)
    {
        TotalBytes = totalBytes;
        BytesPerLog = bytesPerLog;
    }

    /// <summary>The total limit across all logs.</summary>
    public long TotalBytes { get; }

    /// <summary>The per-log limit. Larger appends are not cached.</summary>
    public int BytesPerLog { get; }

    /// <summary>Evicts the chunks that have not been used since the last call, and releases free buffers to the GC if none was rented in that time.</summary>
    public void GiveUpUnused()
    {
        Interlocked.Increment(ref _idleCheckCount);
        lock (_lock)
        {
            for (var i = _chunks.Count; i > 0; i--)
            {
                var chunk = _chunks.Dequeue();
                if (chunk.ResetUsed())
                    _chunks.Enqueue(chunk);
                else
                    EvictUnderLock(chunk);
            }

            _evictedCount = 0;
            _buffers.Trim();
        }
    }

    /// <summary>The number of checks for unused chunks so far.</summary>
    internal long IdleCheckCount => Volatile.Read(ref _idleCheckCount);

    /// <summary>The size of the evicted chunks that readers still hold.</summary>
    internal long EvictedBytesInUse => Volatile.Read(ref _evictedBytesInUse);

    internal byte[] Rent(int bytes)
    {
        lock (_lock)
            return _buffers.Rent(bytes);
    }

    internal void Return(byte[] buffer)
    {
        lock (_lock)
        {
            _evictedBytesInUse -= buffer.Length;
            _buffers.Return(buffer);
        }
    }

    internal void Admit(TailChunk chunk)
    {
        lock (_lock)
        {
            _chunks.Enqueue(chunk);
            _bytes += chunk.Capacity;
            while (_bytes > TotalBytes && _chunks.TryDequeue(out var oldest))
                EvictUnderLock(oldest);
            if (_evictedCount > 64 && _evictedCount > _chunks.Count / 2)
                RemoveEvicted();
        }
    }

    internal void Evict(TailChunk chunk)
    {
        lock (_lock)
        {
            if (EvictUnderLock(chunk))
                _evictedCount++;
        }
    }

    private bool EvictUnderLock(TailChunk chunk)
    {
        if (!chunk.Evict())
            return false;
        _bytes -= chunk.Capacity;
        _evictedBytesInUse += chunk.Capacity;
        return true;
    }

    // Chunks that their log evicted stay in the queue until they reach its head or too many accumulate.
    private void RemoveEvicted()
    {
        for (var i = _chunks.Count; i > 0; i--)
        {
            var chunk = _chunks.Dequeue();
            if (!chunk.IsEvicted)
                _chunks.Enqueue(chunk);
        }

        _evictedCount = 0;
    }
}
