using Barnabas.Protocol.Threading;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>
/// The memory budget shared by the tail caches of all logs. On large machines it is divided among shards, and each log uses one shard. The oldest chunk of a
/// shard is evicted first.
/// </summary>
public sealed class TailCacheBudget
{
    private const int ProcessorsPerShard = 4;
    private const int MinFullLogsPerShard = 8;

    private readonly TailCacheShard[] _shards;
    private uint _nextShard;
    private long _idleCheckCount;
    private long _evictedBytesInUse;

    /// <summary>Creates a budget with the given limits in bytes.</summary>
    public TailCacheBudget(long totalBytes = 32L * 1024 * 1024, int bytesPerLog = 4 * 1024 * 1024)
        : this(totalBytes, bytesPerLog, Processors.Count) { }

    internal TailCacheBudget(long totalBytes, int bytesPerLog, int processors)
    {
        TotalBytes = totalBytes;
        BytesPerLog = bytesPerLog;
        var count = (int)Math.Max(1, Math.Min(processors / ProcessorsPerShard, totalBytes / MinFullLogsPerShard / Math.Max(1, bytesPerLog)));
        _shards = [.. Enumerable.Range(0, count).Select(_ => new TailCacheShard(this, totalBytes / count))];
    }

    /// <summary>The total limit across all logs.</summary>
    public long TotalBytes { get; }

    /// <summary>The per-log limit. Larger appends are not cached.</summary>
    public int BytesPerLog { get; }

    /// <summary>The number of checks for unused chunks so far.</summary>
    internal long IdleCheckCount => Volatile.Read(ref _idleCheckCount);

    /// <summary>The size of the evicted chunks that readers still hold.</summary>
    internal long EvictedBytesInUse => Volatile.Read(ref _evictedBytesInUse);

    internal IReadOnlyList<TailCacheShard> Shards => _shards;

    /// <summary>Evicts the chunks that have not been used since the last call, and releases free buffers to the GC if none was rented in that time.</summary>
    public void GiveUpUnused()
    {
        Interlocked.Increment(ref _idleCheckCount);
        foreach (var shard in _shards)
            shard.EvictUnused();
    }

    internal TailCacheShard NextShard() => _shards[Interlocked.Increment(ref _nextShard) % (uint)_shards.Length];

    internal void AddEvictedBytesInUse(int bytes) => Interlocked.Add(ref _evictedBytesInUse, bytes);
}
