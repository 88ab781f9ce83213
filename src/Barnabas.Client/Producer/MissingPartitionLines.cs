namespace Barnabas.Client.Producer;

/// <summary>Orders the sends that wait for a partition that their topic does not have, so that they do not block its other partitions. Thread-safe.</summary>
internal sealed class MissingPartitionLines
{
    private readonly Lock _lock = new();
    private volatile (int Partition, CallerLine Line)[] _lines = [];

    public bool IsEmpty => Array.TrueForAll(_lines, static entry => entry.Line.IsEmpty);

    public bool HasWaiters(int? partition)
    {
        foreach (var entry in _lines)
        {
            if (entry.Partition == partition)
                return !entry.Line.IsEmpty;
        }
        return false;
    }

    public CallerLine.Place Enter(int partition)
    {
        lock (_lock)
        {
            var line = Array.Find(_lines, entry => entry.Partition == partition).Line;
            if (line is null)
                _lines = [.. _lines.Where(static entry => !entry.Line.IsEmpty), (partition, line = new())];
            return line.Enter();
        }
    }

    /// <summary>Completes when the sends that are waiting now have been enqueued or have failed.</summary>
    public Task WhenThrough() => Task.WhenAll(_lines.Select(static entry => entry.Line.WhenThrough()));
}
