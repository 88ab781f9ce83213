using Barnabas.Streams.Processing;

namespace Barnabas.Streams.Running;

/// <summary>The scheduled punctuators of a task. Not thread-safe.</summary>
internal sealed class Punctuations
{
    private readonly List<Entry> _entries = [];

    /// <param name="interval">The interval between calls.</param>
    /// <param name="type">Whether to use stream time or wall-clock time.</param>
    /// <param name="punctuate">The callback, which receives the current time.</param>
    /// <param name="now">The current stream time or wall-clock time.</param>
    /// <param name="start">The time of the first call. Defaults to the first record (stream time) or one interval from now (wall-clock time).</param>
    public IDisposable Add(TimeSpan interval, PunctuationType type, Action<long> punctuate, long now, DateTimeOffset? start)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(interval, TimeSpan.FromMilliseconds(1));
        var entry = new Entry((long)interval.TotalMilliseconds, type, punctuate);
        if (start is { } given)
            entry.Next = given.ToUnixTimeMilliseconds();
        else if (type == PunctuationType.WallClockTime)
            entry.Next = now + entry.Interval;
        if (start is not null && entry.Next < now)
            entry.AdvancePast(now);
        _entries.Add(entry);
        return entry;
    }

    /// <summary>Calls each due punctuator once. Missed intervals are skipped.</summary>
    public void Run(PunctuationType type, long time)
    {
        if (IsDue(type, time))
            RunDue(type, time);
    }

    public bool IsDue(PunctuationType type, long time)
    {
        foreach (var entry in _entries)
            if (entry.Type == type && entry.Next <= time)
                return true;
        return false;
    }

    public void Clear() => _entries.Clear();

    private void RunDue(PunctuationType type, long time)
    {
        foreach (var entry in _entries.Where(entry => entry.Type == type && entry.Next <= time).OrderBy(entry => entry.Next).ToList())
        {
            if (entry.IsOver)
                continue;
            entry.AdvancePast(time);
            entry.Punctuate(time);
        }
        _entries.RemoveAll(entry => entry.IsOver);
    }

    private sealed class Entry(long interval, PunctuationType type, Action<long> punctuate) : IDisposable
    {
        public long Interval => interval;

        public PunctuationType Type => type;

        public Action<long> Punctuate => punctuate;

        public long Next { get; set; }

        public bool IsOver { get; private set; }

        /// <summary>Advances the schedule by whole intervals to the first point after the given time.</summary>
        public void AdvancePast(long time) => Next += ((time - Next) / interval + 1) * interval;

        public void Dispose() => IsOver = true;
    }
}
