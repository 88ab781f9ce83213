using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// The timers of one shard. Extending a deadline, as every heartbeat does, costs only a dictionary lookup: the entry is requeued lazily when its old deadline
/// arrives. Not thread-safe; owned by the shard's context.
/// </summary>
public sealed class TimerQueue : ICoordinatorTimer
{
    /// <summary>
    /// The maximum timer delay. The cap prevents a deadline from overflowing when an interval is configured with the maximum value to disable a timer.
    /// </summary>
    private const long MaxDelayMs = long.MaxValue / 2;

    private readonly Dictionary<string, Entry> _entries = [];
    private readonly PriorityQueue<Entry, long> _queue = new();
    private readonly Func<long> _nowMs;

    /// <summary>A queue that reads the time from <paramref name="nowMs"/>, in milliseconds.</summary>
    public TimerQueue(Func<long> nowMs) => _nowMs = nowMs;

    /// <summary>The number of scheduled operations.</summary>
    public int Count => _entries.Count;

    /// <summary>The next time to poll the queue in milliseconds, or null if it is empty. Never later than the earliest deadline.</summary>
    public long? NextWakeMs => _queue.TryPeek(out _, out var at) ? at : null;

    /// <inheritdoc/>
    public void Schedule(string key, long delayMs, Func<CoordinatorResult> operation)
    {
        var deadline = _nowMs() + Math.Clamp(delayMs, 0, MaxDelayMs);
        if (!_entries.TryGetValue(key, out var entry))
        {
            entry = new Entry(key);
            _entries.Add(key, entry);
        }

        entry.Operation = operation;
        entry.DeadlineMs = deadline;
        if (deadline < entry.QueuedAtMs)
        {
            entry.QueuedAtMs = deadline;
            _queue.Enqueue(entry, deadline);
        }
    }

    /// <inheritdoc/>
    public void Cancel(string key)
    {
        if (_entries.Remove(key, out var entry))
            entry.Operation = null;
    }

    /// <inheritdoc/>
    public bool IsScheduled(string key) => _entries.ContainsKey(key);

    /// <summary>Dequeues the next operation whose deadline is at or before <paramref name="nowMs"/>.</summary>
    public bool TryTakeDue(long nowMs, [NotNullWhen(true)] out Func<CoordinatorResult>? operation)
    {
        while (_queue.TryPeek(out var entry, out var at) && at <= nowMs)
        {
            _queue.Dequeue();
            if (entry.Operation is null || at != entry.QueuedAtMs)
                continue;

            if (entry.DeadlineMs > nowMs)
            {
                entry.QueuedAtMs = entry.DeadlineMs;
                _queue.Enqueue(entry, entry.DeadlineMs);
                continue;
            }

            _entries.Remove(entry.Key);
            operation = entry.Operation;
            entry.Operation = null;
            return true;
        }

        operation = null;
        return false;
    }

    private sealed class Entry(string key)
    {
        public string Key { get; } = key;

        public Func<CoordinatorResult>? Operation { get; set; }

        public long DeadlineMs { get; set; }

        /// <summary>
        /// The earliest deadline under which this timer is stored in the priority queue. If the queue also holds this timer under later deadlines, those items
        /// are stale.
        /// </summary>
        public long QueuedAtMs { get; set; } = long.MaxValue;
    }
}
