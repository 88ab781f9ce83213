using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

/// <summary>The partition queues of one topic. Thread-safe.</summary>
internal sealed class TopicQueues(string topic, RecordAccumulator accumulator, StickyPartition sticky)
{
    private readonly Lock _gate = new();
    private PartitionQueue?[] _queues = [];
    private long _touchedMs = long.MinValue / 2;

    /// <summary>The lock that a send holds while it waits for the topic's metadata or for memory. Later sends queue behind it.</summary>
    public AsyncFifoLock SendLock { get; } = new();

    /// <summary>
    /// The sends that are waiting for partitions that do not exist yet. A send is added here before it releases <see cref="SendLock"/>, so check that lock
    /// first and these waiters second.
    /// </summary>
    public MissingPartitionWaiters MissingPartitions { get; } = new();

    public CompressionRatio CompressionRatio { get; } = new();

    /// <summary>Whether a broker has rejected the size or encoding of a forwarded batch, which ends forwarding to this topic. Set by the sender loop.</summary>
    public bool HasRejectedForwardedBatch { get; set; }

    /// <summary>The size of the largest batch that a broker has accepted for this topic. Sender loop only.</summary>
    public int AcceptedBatchBytes { get; set; }

    /// <summary>Whether a broker has rejected a batch as too large.</summary>
    public bool HasSplitBatch { get; set; }

    public StickyPartition Sticky { get; } = sticky;

    public int Length(int partition)
    {
        var queues = Volatile.Read(ref _queues);
        return partition < queues.Length && queues[partition] is { } queue ? queue.Length : 0;
    }

    public PartitionQueue Get(int partition)
    {
        var queues = Volatile.Read(ref _queues);
        return partition < queues.Length && queues[partition] is { } queue ? queue : Create(partition);
    }

    /// <summary>Returns true at most once per second, to rate-limit marking the topic as in use in the metadata cache.</summary>
    public bool ShouldTouch(long nowMs)
    {
        if (nowMs - Volatile.Read(ref _touchedMs) < 1000)
            return false;
        Volatile.Write(ref _touchedMs, nowMs);
        return true;
    }

    public void WaitForAppends()
    {
        lock (_gate)
        {
            foreach (var queue in _queues)
                queue?.WaitForAppend();
        }
    }

    private PartitionQueue Create(int partition)
    {
        lock (_gate)
        {
            if (partition >= _queues.Length)
            {
                var larger = new PartitionQueue?[Math.Max(partition + 1, _queues.Length * 2)];
                _queues.CopyTo(larger, 0);
                Volatile.Write(ref _queues, larger);
            }
            return _queues[partition] ??= new PartitionQueue(this, new TopicPartition(topic, partition), accumulator);
        }
    }
}
