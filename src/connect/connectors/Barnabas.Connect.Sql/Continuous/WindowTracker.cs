namespace Barnabas.Connect.Sql.Continuous;

/// <summary>The rules of tumbling windows. Times are in milliseconds.</summary>
internal sealed record WindowRules(long Size, long Grace, long IdleTimeout)
{
    /// <summary>The number of records in open windows above which windows close before the backlog is read.</summary>
    public long MaxHeld { get; init; } = 10_000_000;

    /// <summary>The number of consecutive records that must then have passed a window.</summary>
    public int RunLength { get; init; } = 10_000;

    public long StartOf(long time) => time - (((time % Size) + Size) % Size);
}

/// <summary>The stored state of a windowed query, from which a restart rebuilds the open windows.</summary>
/// <param name="Closed">The closing point: windows that end by this time accept no record at or after <paramref name="Read"/>.</param>
/// <param name="Written">Windows that end by this time are in the output.</param>
/// <param name="Rows">The number of rows of the next window that are in the output.</param>
/// <param name="Held">The number of records in the unwritten windows.</param>
/// <param name="From">By partition, the first offset of an unwritten window.</param>
/// <param name="Read">By partition, the first offset that has been neither added to a window nor reported.</param>
internal sealed record WindowCheckpoint(long Closed, long Written, long Rows, long Held, long[] From, long[] Read)
{
    public static WindowCheckpoint Initial { get; } = new(long.MinValue, long.MinValue, 0, 0, [], []);
}

/// <summary>An unwritten window.</summary>
internal sealed class OpenWindow(long start)
{
    public long Start => start;

    public long Count { get; set; }

    /// <summary>The highest timestamp of its records.</summary>
    public long Timestamp { get; set; } = long.MinValue;

    public Dictionary<int, long> FirstOffsets { get; } = [];
}

/// <summary>
/// Decides which records are late, when windows close, and what a restart must read again. It has no I/O and no clock.
/// Windows close only when the records that existed at an earlier probe are read, so no record of a backlog is late.
/// </summary>
internal sealed class WindowTracker
{
    // A longer gap between probes means an outage or a pause, during which the producers may have been cut off too.
    private const long MaxProbeGap = 5000;

    private readonly WindowRules _rules;
    private readonly List<Partition> _partitions = [];
    private readonly SortedDictionary<long, OpenWindow> _open = [];
    private long _closed;
    private long _written;
    private long _held;
    private long _missing;
    private long? _probedAt;
    private long _roundStart;

    public WindowTracker(WindowRules rules, WindowCheckpoint stored)
    {
        (_rules, _closed, _written, Rows, _missing) = (rules, stored.Closed, stored.Written, stored.Rows, stored.Held);
        _partitions.AddRange(stored.From.Zip(stored.Read, (from, read) => new Partition { Position = from, Reported = read }));
    }

    /// <summary>The number of rows of <see cref="NextClosed"/> that are in the output.</summary>
    public long Rows { get; set; }

    /// <summary>Whether a closed window may be unwritten. No new record may be read until it is written.</summary>
    public bool IsClosing => _written < _closed;

    /// <summary>Whether records from before the restart are still to be read.</summary>
    public bool IsRebuilding => _partitions.Exists(partition => partition.Position < partition.Reported);

    /// <summary>The next window to write, or null.</summary>
    public OpenWindow? NextClosed => AllClosed.FirstOrDefault();

    /// <summary>The windows to write, in order.</summary>
    public IEnumerable<OpenWindow> AllClosed => _open.Values.TakeWhile(window => !IsRebuilding && window.Start + _rules.Size <= _closed);

    /// <summary>The offsets to read next.</summary>
    public (long From, long To) RangeOf(int partition) => (At(partition).Position, IsClosing ? At(partition).Reported : long.MaxValue);

    /// <summary>Whether a record was already read before the restart, and reported if it was late or bad.</summary>
    public bool IsReplayed(int partition, long offset) => offset < At(partition).Reported;

    public void Advance(int partition, long position) => At(partition).Position = position;

    /// <summary>Once the windows are rebuilt, returns how many of their records the topic no longer had. Other calls return 0.</summary>
    public long TakeMissing() => _missing == 0 || IsRebuilding ? 0 : Interlocked.Exchange(ref _missing, 0);

    /// <summary>Adds a record to its window. Returns null if the window is closed.</summary>
    public OpenWindow? Add(int number, long offset, long time, long timestamp, long now)
    {
        var partition = At(number);
        var window = partition.Last;
        if (window is null || time < window.Start || time >= window.Start + _rules.Size)
        {
            var start = _rules.StartOf(time);
            if (start + _rules.Size <= _written)
                return null;
            if (!_open.TryGetValue(start, out window))
                _open[start] = window = new(start);
            window.FirstOffsets.TryAdd(number, offset);
            partition.Last = window;
        }
        (window.Count, window.Timestamp) = (window.Count + 1, Math.Max(window.Timestamp, timestamp));
        _held++;
        if (offset < partition.Reported && _missing > 0)
            _missing--;
        // A clock in the future neither advances its partition nor keeps it from becoming idle.
        if (time <= now)
            (partition.Latest, partition.ActiveAt) = (Math.Max(partition.Latest, time), now);
        partition.RunMin = Math.Min(partition.RunMin, time);
        if (++partition.RunCount == _rules.RunLength)
            (partition.Floor, partition.RunMin, partition.RunCount) = (Math.Min(partition.RunMin, partition.Latest), long.MaxValue, 0);
        return window;
    }

    /// <summary>Advances the closing point if it can. The caller must store <see cref="Checkpoint"/> before it writes the closed windows.</summary>
    /// <param name="ends">The high watermarks, requested after the last record was added.</param>
    /// <param name="now">The time just before that request.</param>
    public bool TryClose(IReadOnlyList<long> ends, long now)
    {
        At(ends.Count - 1);
        var isInterrupted = _probedAt is not { } last || now - last > MaxProbeGap;
        foreach (var partition in _partitions.Where(partition => isInterrupted || partition.ActiveAt is null))
            partition.ActiveAt = now;
        var isFirst = _probedAt is null;
        _probedAt = now;
        var isCaughtUp = _partitions.TrueForAll(partition => partition.Position >= partition.Target);
        var progress = _partitions.Select((partition, number) => ProgressOf(partition, ends[number], now)).Min();
        var mayClose = !isFirst && !IsClosing && !IsRebuilding && (isCaughtUp || _held > _rules.MaxHeld) && progress > long.MinValue;
        if (isCaughtUp)
        {
            _roundStart = now;
            foreach (var (partition, end) in _partitions.Zip(ends))
                (partition.Target, partition.RoundPosition) = (end, partition.Position);
        }
        if (!mayClose)
            return false;
        // The closing point stops at the last window with records, so that a pause in old data does not make its remainder late.
        var closed = _open.Keys.Select(start => start + _rules.Size).TakeWhile(end => end + _rules.Grace <= progress).LastOrDefault(_closed);
        (var hasAdvanced, _closed) = (closed > _closed, closed);
        return hasAdvanced;
    }

    /// <summary>Removes a window whose rows are in the output. Null ends a closing that has no windows left.</summary>
    public void Complete(OpenWindow? window)
    {
        if (window is not null)
        {
            _open.Remove(window.Start);
            (_held, _written) = (_held - window.Count, window.Start + _rules.Size);
            _partitions.ForEach(partition => partition.Last = null);
        }
        Rows = 0;
        _written = NextClosed is null ? _closed : _written;
    }

    public WindowCheckpoint Checkpoint()
    {
        long[] from = [.. _partitions.Select(partition => partition.Position)];
        foreach (var window in _open.Values)
        foreach (var (partition, offset) in window.FirstOffsets)
            from[partition] = Math.Min(from[partition], offset);
        return new(_closed, _written, Rows, _held + _missing, from, [.. _partitions.Select(partition => Math.Max(partition.Position, partition.Reported))]);
    }

    private long ProgressOf(Partition partition, long end, long now)
    {
        if (partition.Position < partition.Target)
            return partition.Floor;
        // A partition that receives only late, bad or future records is idle too, although it is rarely read to its end.
        var idleAt = partition.ActiveAt + _rules.IdleTimeout;
        var isIdle = partition.Position >= end ? idleAt <= now : idleAt < _roundStart && partition.Position > partition.RoundPosition;
        // Records that trail the clock, such as the rows of another query's windows, would otherwise be late whenever they pause.
        var trails = partition.Latest > long.MinValue && partition.ActiveAt - partition.Latest > _rules.Grace;
        return isIdle ? now - (trails ? _rules.IdleTimeout : 0) : partition.Latest;
    }

    private Partition At(int partition)
    {
        while (_partitions.Count <= partition)
            _partitions.Add(new());
        return _partitions[partition];
    }

    private sealed class Partition
    {
        public long Position { get; set; }

        public long Reported { get; init; }

        /// <summary>The end offset at the start of the current round.</summary>
        public long Target { get; set; }

        public long RoundPosition { get; set; }

        /// <summary>The highest event time that was not in the future.</summary>
        public long Latest { get; set; } = long.MinValue;

        public long? ActiveAt { get; set; }

        /// <summary>The lowest event time of the last complete run of records.</summary>
        public long Floor { get; set; } = long.MinValue;

        public long RunMin { get; set; } = long.MaxValue;

        public int RunCount { get; set; }

        public OpenWindow? Last { get; set; }
    }
}
