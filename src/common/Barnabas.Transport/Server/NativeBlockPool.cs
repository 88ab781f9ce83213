namespace Barnabas.Transport.Server;

/// <summary>
/// Pools a few blocks for large requests. Freshly mapped memory causes one page fault per page, which costs a third of such a request's time. An idle node
/// frees the blocks with <see cref="Trim"/>. Thread-safe.
/// </summary>
public sealed class NativeBlockPool
{
    // Enough for a few large requests, or for two with a thousand partitions each.
    private const long KeptBytesOfProcess = 64 * 1024 * 1024;

    private readonly long _maxBytes;
    private readonly List<NativeBlock> _kept = [];

    internal NativeBlockPool(long mostBytes) => _maxBytes = mostBytes;

    /// <summary>The process-wide pool.</summary>
    public static NativeBlockPool Instance { get; } = new(Math.Min(KeptBytesOfProcess, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16));

    /// <summary>The total size of the idle blocks in bytes.</summary>
    internal long KeptBytes
    {
        get
        {
            lock (_kept)
                return _kept.Sum(block => (long)block.Capacity);
        }
    }

    /// <summary>Rents an uninitialized block of exactly the given size.</summary>
    /// <exception cref="OutOfMemoryException">The allocation fails.</exception>
    internal NativeBlock Rent(int bytes)
    {
        if (Take(bytes) is not { } block)
            return new NativeBlock(bytes);
        try
        {
            block.Resize(bytes);
            return block;
        }
        catch (OutOfMemoryException)
        {
            Free(block);
            throw;
        }
    }

    /// <summary>Returns a block to the pool.</summary>
    internal void Return(NativeBlock block)
    {
        lock (_kept)
        {
            if (KeptBytes + block.Capacity <= _maxBytes)
            {
                _kept.Add(block);
                return;
            }
        }

        Free(block);
    }

    /// <summary>Frees all idle blocks.</summary>
    public void Trim()
    {
        NativeBlock[] unused;
        lock (_kept)
        {
            unused = [.. _kept];
            _kept.Clear();
        }

        foreach (var block in unused)
            Free(block);
    }

    // The smallest that is large enough; else the largest, which is enlarged without copying.
    private NativeBlock? Take(int bytes)
    {
        lock (_kept)
        {
            var best = _kept.Where(block => block.Capacity >= bytes).MinBy(block => block.Capacity) ?? _kept.MaxBy(block => block.Capacity);
            if (best is not null)
                _kept.Remove(best);
            return best;
        }
    }

    private static void Free(IDisposable block) => block.Dispose();
}
