namespace Barnabas.Client.Producer;

/// <summary>Queues sends to partitions that do not exist yet, so that they do not block the topic's other partitions. Thread-safe.</summary>
internal sealed class MissingPartitionWaiters
{
    private readonly Lock _lock = new();
    private volatile (int Partition, AsyncFifoLock Line)[] _lines = [];

    public bool IsEmpty => Array.TrueForAll(_lines, static entry => entry.Line.IsEmpty);

    /// <summary>Whether a new send to the partition could overtake a waiting send. If no partition is given, all existing partitions are checked.</summary>
    public bool HasWaiters(int? partition, int partitionCount)
    {
        foreach (var entry in _lines)
        {
            if ((partition is null ? entry.Partition < partitionCount : entry.Partition == partition) && !entry.Line.IsEmpty)
                return true;
        }
        return false;
    }

    public AsyncFifoLock.Place Enter(int partition)
    {
        lock (_lock)
        {
            var line = Array.Find(_lines, entry => entry.Partition == partition).Line;
            if (line is null)
                _lines = [.. _lines.Where(static entry => !entry.Line.IsEmpty), (partition, line = new())];
            return line.Enter();
        }
    }

    /// <summary>
    /// Completes when the currently waiting sends have been enqueued or have failed. Covers only the partitions whose index is below the given partition count.
    /// </summary>
    public Task WhenDrained(int partitionCount = int.MaxValue) =>
        Task.WhenAll(_lines.Where(entry => entry.Partition < partitionCount || partitionCount == int.MaxValue).Select(entry => entry.Line.WhenDrained()));
}
