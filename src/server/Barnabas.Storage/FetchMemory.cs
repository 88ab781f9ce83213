namespace Barnabas.Storage;

/// <summary>
/// Counts the memory that unsent fetch responses hold: copies of segment data, and tail cache chunks that were evicted while in use. At the limit, reads return
/// file ranges instead of copying data, so a slow consumer never blocks other consumers. Thread-safe.
/// </summary>
internal sealed class FetchMemory(long maxBytes = 64L * 1024 * 1024)
{
    private long _copiedBytes;

    public long CopiedBytes => Interlocked.Read(ref _copiedBytes);

    public bool IsExhausted(TailCacheBudget tails) => CopiedBytes + tails.EvictedBytesInUse >= maxBytes;

    /// <summary>Adds to the count of copied bytes. Pass a negative size to release them.</summary>
    public void Add(int bytes) => Interlocked.Add(ref _copiedBytes, bytes);
}
