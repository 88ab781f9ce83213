using System.Runtime.InteropServices;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>
/// Remembers the offsets of the rows that were read last, and finds the rows that appear among them later. No horizon can wait for such a row if an
/// application chose its time or ID before its transaction began, or if a replica received it from elsewhere. The window has every row that was read after
/// its start. No I/O; not thread-safe.
/// </summary>
internal sealed class RecentRows
{
    private const int MaxRowsPerTable = 100_000;
    private const int MaxRowsPerTask = 2_000_000;

    // The window shrinks by whole segments.
    private const int SegmentsPerWindow = 16;

    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly int _maxRows;
    private readonly int _intervalPerDuration;
    private readonly List<Segment> _segments;
    private RecentWitness? _stored;
    private (long At, TimeSpan Duration)? _checked;
    private int _count;
    private long _sum;

    /// <param name="position">The current position. The window starts there, unless it has a witness of this format.</param>
    /// <param name="format">The value of <see cref="IncrementalQueryCriteria.Format"/>.</param>
    /// <param name="tables">The number of the task's tables, which share its memory and a tenth of its time.</param>
    /// <param name="time">The clock.</param>
    public RecentRows(TablePosition position, long format, int tables, TimeProvider time)
    {
        (Format, _time, _maxRows, _intervalPerDuration) = (format, time, Math.Min(MaxRowsPerTable, MaxRowsPerTask / tables), 10 * (tables + 1));
        _stored = RecentWitness.Parse(position, format);
        _segments = [new(_stored?.Start ?? position)];
    }

    public long Format { get; }

    public RecentWitness Witness => new(_segments[0].Start, _count, _sum, Format);

    /// <summary>Adds the rows that share an offset, which is the new position.</summary>
    public void Add(RowOffset offset, long rows)
    {
        Append(offset.Hash, (int)Math.Min(rows, _maxRows + 1));
        if (_segments[^1].Hashes.Count < _maxRows / SegmentsPerWindow)
            return;
        Seal(offset.Position);
        while (_count > _maxRows && _segments.Count > 1)
            RemoveOldest();
    }

    /// <summary>Adds the rows of a check's result that have an offset, once they have been read.</summary>
    public void AddLate(RowOffset offset, LateRows late) => Append(offset.Hash, late.Counts![offset.Hash]);

    /// <summary>Compares the window with the table if that is due. Returns null unless rows have appeared.</summary>
    /// <param name="position">The current position.</param>
    /// <param name="scan">Returns the present offsets after a start and up to the position, in order.</param>
    public async Task<LateRows?> CheckAsync(TablePosition position, Func<TablePosition, IAsyncEnumerable<RowOffset>> scan)
    {
        var isEmpty = _segments[0].Start.IsAt(position);
        if (isEmpty || (_checked is var (at, duration) && _time.GetElapsedTime(at) < MinInterval + (duration * _intervalPerDuration)))
            return null;
        var start = _time.GetTimestamp();
        var rows = scan(_segments[0].Start);
        var late = _stored is { } stored ? await RestoreAsync(stored, position, rows) : await CompareAsync(position, rows);
        _checked = (_time.GetTimestamp(), _time.GetElapsedTime(start));

        // Rows expire only after a check that was late enough, however long the database was unreachable.
        while (late is null && _segments.Count > 1 && _time.GetElapsedTime(_segments[0].SealedAt, start) >= Retention)
            RemoveOldest();
        return late;
    }

    // A witness cannot tell which rows are new. Updates and deletes only reduce the count, and are no reason to repeat rows.
    private async Task<LateRows?> RestoreAsync(RecentWitness stored, TablePosition position, IAsyncEnumerable<RowOffset> rows)
    {
        List<long> hashes = [];
        await foreach (var row in rows)
        {
            hashes.Add(row.Hash);
            if (hashes.Count > stored.Count)
                return new(stored.Start, null);
        }

        hashes.ForEach(hash => Append(hash, 1));
        Seal(position);
        _stored = null;
        return _count == stored.Count && _sum != stored.Sum ? new(stored.Start, null) : null;
    }

    private async Task<LateRows?> CompareAsync(TablePosition position, IAsyncEnumerable<RowOffset> rows)
    {
        var unseen = new Dictionary<long, int>(_count);
        foreach (var hash in _segments.SelectMany(segment => segment.Hashes))
            CollectionsMarshal.GetValueRefOrAddDefault(unseen, hash, out _)++;
        var late = new Dictionary<long, int>();
        var (before, previous, total) = ((RowOffset?)null, (RowOffset?)null, _count);
        await foreach (var row in rows)
        {
            if (late.Count == 0 && !row.IsSharedWith(previous))
                before = previous;
            previous = row;
            if (TryTake(row.Hash))
                continue;
            CollectionsMarshal.GetValueRefOrAddDefault(late, row.Hash, out _)++;

            // Late rows do not move the position, so only this limits their memory.
            if (++total > 2 * _maxRows)
                return new(before?.Position ?? _segments[0].Start, null);
        }

        // Rows that were updated or deleted would hide new ones from a witness.
        _segments.ForEach(segment => segment.Hashes.RemoveAll(TryTake));
        (_count, _sum) = (_segments.Sum(segment => segment.Hashes.Count), _segments.Aggregate(0L, (sum, segment) => sum + segment.Sum));
        Seal(position);
        return late.Count == 0 ? null : new(before?.Position ?? _segments[0].Start, late);

        bool TryTake(long hash) => unseen.GetValueOrDefault(hash) > 0 && --unseen[hash] >= 0;
    }

    private void Append(long hash, int rows)
    {
        for (var i = 0; i < rows; i++)
            _segments[^1].Hashes.Add(hash);
        (_count, _sum) = (_count + rows, _sum + (hash * rows));
    }

    private void Seal(TablePosition end)
    {
        if (_segments[^1].Start.IsAt(end))
            return;
        _segments[^1].SealedAt = _time.GetTimestamp();
        _segments.Add(new(end));
    }

    private void RemoveOldest()
    {
        (_count, _sum) = (_count - _segments[0].Hashes.Count, _sum - _segments[0].Sum);
        _segments.RemoveAt(0);
    }

    private sealed class Segment(TablePosition start)
    {
        public TablePosition Start => start;

        public List<long> Hashes { get; } = [];

        public long SealedAt { get; set; }

        public long Sum => Hashes.Aggregate(0L, (sum, hash) => sum + hash);
    }
}

/// <summary>The rows that have appeared behind the position.</summary>
/// <param name="After">A position before the first of them.</param>
/// <param name="Counts">Their number for each <see cref="RowOffset.Hash"/>; null if it is unknown, so that all rows after that position must be read.</param>
internal sealed record LateRows(TablePosition After, IReadOnlyDictionary<long, int>? Counts);
