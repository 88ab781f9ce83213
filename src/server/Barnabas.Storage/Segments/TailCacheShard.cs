namespace Barnabas.Storage.Segments;

/// <summary>A part of the <see cref="TailCacheBudget"/>: the chunks of some logs in creation order, and the free buffers. Thread-safe.</summary>
internal sealed class TailCacheShard(TailCacheBudget budget, long maxBytes)
{
    private readonly Lock _lock = new();
    private readonly Queue<TailChunk> _chunks = new();
    private readonly TailBuffers _buffers = new(maxBytes / 4);
    private long _bytes;
    private int _evictedCount;

    public TailCacheBudget Budget => budget;

    /// <summary>The size of the cached chunks and the free buffers.</summary>
    public long RetainedBytes
    {
        get
        {
            lock (_lock)
                return _bytes + _buffers.FreeBytes;
        }
    }

    public void EvictUnused()
    {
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

    public byte[] Rent(int bytes)
    {
        lock (_lock)
            return _buffers.Rent(bytes);
    }

    public void Return(byte[] buffer)
    {
        lock (_lock)
            _buffers.Return(buffer);
    }

    public void Admit(TailChunk chunk)
    {
        lock (_lock)
        {
            _bytes += chunk.Capacity;
            _chunks.Enqueue(chunk);
            while (_bytes > maxBytes && _chunks.TryDequeue(out var oldest))
                EvictUnderLock(oldest);
            if (_evictedCount > 64 && _evictedCount > _chunks.Count / 2)
                RemoveEvicted();
        }
    }

    public void Evict(TailChunk chunk)
    {
        if (chunk.IsEvicted)
            return;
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
