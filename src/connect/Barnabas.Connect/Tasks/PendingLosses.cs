namespace Barnabas.Connect.Tasks;

/// <summary>
/// The lost records of one partition that no durable offset has passed yet. They are not counted earlier, because a restart, a rebalance or a rewind would
/// find the same losses again. No I/O; not thread-safe.
/// </summary>
internal sealed class PendingLosses
{
    private const int MaxEntries = 1000;

    private readonly List<(long End, long Count, string Reason)> _entries = [];

    public bool IsEmpty => _entries.Count == 0;

    /// <param name="end">The offset after the lost records.</param>
    /// <param name="count">Their number.</param>
    /// <param name="reason">The cause.</param>
    public void Add(long end, long count, string reason)
    {
        if (_entries.Count < MaxEntries)
            _entries.Add((end, count, reason));
        else
            _entries[^1] = (Math.Max(end, _entries[^1].End), count + _entries[^1].Count, reason);
    }

    /// <summary>Removes the losses before an offset, and returns their sum and the last reason; null if there are none.</summary>
    public (long Count, string Reason)? TakeBefore(long offset)
    {
        if (_entries.FindAll(entry => entry.End <= offset) is not [.., var last] taken)
            return null;
        _entries.RemoveAll(entry => entry.End <= offset);
        return (taken.Sum(entry => entry.Count), last.Reason);
    }

    /// <summary>Removes the losses that reading from an offset will find again.</summary>
    public void RemoveFrom(long offset) => _entries.RemoveAll(entry => entry.End > offset);
}
