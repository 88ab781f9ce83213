namespace Barnabas.Client.Producer;

/// <summary>Queues sends to partitions that do not exist yet, so that they do not block the topic's other partitions. Thread-safe.</summary>
internal sealed class MissingPartitionWaiters
{
    private readonly Lock _lock = new();
    private volatile (int Partition, AsyncFifoLock Line)[] _lines = [];

    public bool IsEmpty => Array.TrueForAll(_lines, static entry => entry.Line.IsEmpty);

    /// <summary>Whether a send could overtake a waiting one. A send without a partition can go to any that exists.</summary>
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

    /// <summary>Completes when the sends that are waiting now for a partition below the count have been enqueued or have failed.</summary>
    public Task WhenDrained(int partitionCount = int.MaxValue) =>
        Task.WhenAll(_lines.Where(entry => entry.Partition < partitionCount || partitionCount == int.MaxValue).Select(entry => entry.Line.WhenDrained()));
}
