using Barnabas.Client.Metadata;

namespace Barnabas.Client.Producer;

/// <summary>
/// The sticky partitioner for a topic's keyless records (KIP-794). Switches to a random partition after about one batch of bytes, favoring partitions with
/// shorter queues. Thread-safe.
/// </summary>
internal sealed class StickyPartition(Random random, int batchBytes, bool adaptive)
{
    private const int MaxStackAllocCount = 256;
    private readonly Lock _gate = new();
    private volatile int _partition = -1;
    private long _producedBytes;

    public int Current(TopicMetadata topic, TopicQueues queues)
    {
        var current = _partition;
        if (current >= 0 && current < topic.Partitions.Count)
            return current;
        lock (_gate)
        {
            if (_partition < 0 || _partition >= topic.Partitions.Count)
                Switch(topic, queues);
            return _partition;
        }
    }

    /// <summary>Records the bytes sent to a partition, and switches partitions at a batch boundary.</summary>
    public void Count(int partition, int bytes, bool batchCompleted, TopicMetadata topic, TopicQueues queues)
    {
        // Records that race with a switch may be counted for the next partition. The threshold is only approximate.
        if (partition != _partition || !ShouldSwitch(Interlocked.Add(ref _producedBytes, bytes), batchCompleted))
            return;
        lock (_gate)
        {
            if (partition == _partition && ShouldSwitch(Volatile.Read(ref _producedBytes), batchCompleted))
                Switch(topic, queues);
        }
    }

    private bool ShouldSwitch(long producedBytes, bool batchCompleted) => producedBytes >= batchBytes && (batchCompleted || producedBytes >= 2L * batchBytes);

    private void Switch(TopicMetadata topic, TopicQueues queues)
    {
        Volatile.Write(ref _producedBytes, 0);
        var partitions = topic.Partitions;
        var longest = 0;
        var available = 0;
        foreach (var partition in partitions)
        {
            if (partition.LeaderId < 0)
                continue;
            available++;
            if (adaptive)
                longest = Math.Max(longest, queues.Length(partition.Partition));
        }
        Span<int> weights = partitions.Count <= MaxStackAllocCount ? stackalloc int[MaxStackAllocCount] : new int[partitions.Count];
        long total = 0;
        for (var i = 0; i < partitions.Count; i++)
            total += weights[i] = Weight(partitions[i], queues, longest, available);
        long chosen;
        lock (random)
            chosen = random.NextInt64(total);
        var index = 0;
        while ((chosen -= weights[index]) >= 0)
            index++;
        _partition = partitions[index].Partition;
    }

    // If no partition has a leader, weight them equally. The records wait for a leader.
    private int Weight(PartitionMetadata partition, TopicQueues queues, int longest, int available)
    {
        if (available == 0)
            return 1;
        if (partition.LeaderId < 0)
            return 0;
        return adaptive ? Math.Max(1, longest + 1 - queues.Length(partition.Partition)) : 1;
    }
}
