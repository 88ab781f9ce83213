using System.Collections;
using System.Globalization;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Nodes;

/// <summary>The untyped view of a windowed aggregation.</summary>
internal interface IWindowNode
{
    /// <summary>Whether a window is still open when the time is exactly its end plus the grace period.</summary>
    bool IncludesEnd { get; }

    bool HasClosed(Window window);

    /// <summary>Makes the node treat the windows that a downstream <c>Suppress</c> has closed as closed too.</summary>
    void CloseWith(IFinalResults results);
}

/// <summary>Base class for windowed aggregations. Results are emitted on every update, or once when the window closes.</summary>
/// <param name="name">The node name.</param>
/// <param name="rows">The result table.</param>
/// <param name="isAtClose">Whether results are emitted only when the window closes.</param>
internal abstract class WindowNode<TKey, TValue, TAggregate>(string name, StoredRows<Windowed<TKey>, TAggregate> rows, bool isAtClose)
    : Node<Windowed<TKey>, Change<TAggregate>>(name),
        IReceiver<TKey, TValue>,
        IWindowNode
{
    private readonly HashSet<IFinalResults> _finalResults = [];
    private IWindowNode[] _cogroup = [];
    private long _newest = -1;
    private string? _newestMark;

    public virtual bool IncludesEnd => true;

    protected KeyValueStore<Windowed<TKey>, TAggregate> Results { get; private set; } = null!;

    /// <summary>The highest timestamp that this node has seen.</summary>
    protected long ObservedStreamTime => _newest;

    /// <summary>Whether the current record has missed a window. It is reported once, however many it has missed.</summary>
    protected bool IsLate { get; set; }

    public override void Open(StreamTask task)
    {
        if (!isAtClose)
            rows.Open(task, this);
        Results = rows.Open(task);
        Results.IsEmitted = isAtClose ? row => IsClosedAt(row.Window, task.Marks.GetValueOrDefault(rows.Name, -1)) : null;
        // A restart must not reopen closed windows. The task's stream time cannot serve here, because it also counts records that never reach this node.
        // Each node of a cogroup has its own time. Its position names the mark, because generated node names change with the topology.
        var position = rows.CogroupNodes.IndexOf(Name);
        var mark = rows.Name + ":time" + (position > 0 ? position.ToString(CultureInfo.InvariantCulture) : "");
        _newestMark = CommitMetadata.TryTrackTime(task.Marks, mark, ref _newest);
        _cogroup = [.. rows.CogroupNodes.Select(task.NodeOf).Cast<IWindowNode>()];
    }

    public bool HasClosed(Window window) => IsClosedAt(window, ClosedUntil);

    public void CloseWith(IFinalResults results) => _finalResults.Add(results);

    public void Receive(in Record<TKey, TValue> record)
    {
        if (!Takes(record))
        {
            Drop(DropReason.NullKeyOrValue);
            return;
        }
        if (record.Timestamp > ObservedStreamTime && _newestMark is not null)
            Task.Marks[_newestMark] = record.Timestamp;
        _newest = Math.Max(_newest, record.Timestamp);
        // Adding the record advances the store's time, which can expire the windows that the record closes. It never changes one of them.
        if (isAtClose)
            EmitClosedWindows(record);
        IsLate = false;
        Add(record);
        if (IsLate)
            Drop(DropReason.Late);
    }

    /// <summary>Windows that end before this time are closed.</summary>
    protected abstract long ClosedUntil { get; }

    /// <summary>
    /// Whether a cogroup's shared store has already expired a window, because another input is far ahead in time. Updating the expired window would replace its
    /// earlier result.
    /// </summary>
    protected bool HasExpired(Windowed<TKey> row) => rows.CogroupNodes.Count > 1 && Task.CorrectsJavaFaults && Results.HasExpired(row);

    /// <summary>Whether another input has closed a window, so that its final result has been emitted or is in the cogroup's cache.</summary>
    protected bool IsFinal(Window window)
    {
        if (_finalResults.Count == 0)
            return false;
        foreach (var results in _finalResults)
            if (results.HasClosed(window))
                return true;
        foreach (var input in _cogroup)
            if (input.HasClosed(window))
                return true;
        return false;
    }

    protected abstract bool Takes(in Record<TKey, TValue> record);

    protected abstract void Add(in Record<TKey, TValue> record);

    /// <summary>Returns the range of store timestamps of the windows that have closed since the last emission, or null if there are none.</summary>
    protected abstract (long From, long To)? NewlyClosedRange(long last);

    private bool IsClosedAt(Window window, long closedUntil) => IncludesEnd ? window.End < closedUntil : window.End <= closedUntil;

    private void EmitClosedWindows(in Record<TKey, TValue> record)
    {
        var last = Task.Marks.GetValueOrDefault(rows.Name, -1);
        if (last >= ClosedUntil || NewlyClosedRange(last) is not { } range)
            return;
        // A cache has no index by time: in a backlog, each scan would read all the windows that were emitted since the last commit.
        Results.Flush();
        using var closed = Results.Between(range.From, range.To).GetEnumerator();
        while (ReadNext(closed))
        {
            var (row, result) = closed.Current;
            Forward(record.WithKey(row).WithValue(new Change<TAggregate>(new(result.Value, true), default)).At(result.Timestamp));
        }
        Task.Marks[rows.Name] = ClosedUntil;
    }

    private bool ReadNext(IEnumerator closed)
    {
        try
        {
            return closed.MoveNext();
        }
        catch (Exception error) when (!FailedRecordHandler.IsFatal(error))
        {
            // Skipping the current record would not get past the window, and every later record would fail too.
            throw new StateStoreException($"Failed to deserialize a closed window of store {rows.Name}: {error.Message}", error);
        }
    }
}

/// <summary>Windows with fixed boundaries that do not depend on the records.</summary>
/// <param name="Size">The window size, in milliseconds.</param>
/// <param name="Advance">The time between the starts of two windows, in milliseconds.</param>
/// <param name="Grace">The grace period, in milliseconds.</param>
/// <param name="For">Returns the windows that contain a timestamp, in order.</param>
internal sealed record FixedWindows(long Size, long Advance, long Grace, Func<long, IEnumerable<Window>> For);

/// <summary>Aggregates the values of each key in fixed-size windows.</summary>
internal sealed class TimeWindowNode<TKey, TValue, TAggregate>(
    string name,
    StoredRows<Windowed<TKey>, TAggregate> rows,
    FixedWindows windows,
    Aggregator<TKey, TValue, TAggregate> combination,
    bool isAtClose
) : WindowNode<TKey, TValue, TAggregate>(name, rows, isAtClose)
{
    public override bool IncludesEnd => false;

    protected override long ClosedUntil => ObservedStreamTime - windows.Grace;

    protected override bool Takes(in Record<TKey, TValue> record) => combination.Takes(record);

    protected override void Add(in Record<TKey, TValue> record)
    {
        // A record before the start of an unlimited window has no window.
        var hasWindow = false;
        foreach (var window in windows.For(record.Timestamp))
        {
            hasWindow = true;
            var row = new Windowed<TKey>(record.Key, window);
            if (window.End > ClosedUntil && !HasExpired(row) && !IsFinal(window))
                combination.AddTo(record, row, Results, Task);
            else
                IsLate = true;
        }
        IsLate |= !hasWindow;
    }

    protected override (long From, long To)? NewlyClosedRange(long last)
    {
        var to = ClosedUntil - windows.Size;
        if (to < 0)
            return null;
        if (last < 0)
            return (0, to);
        var from = Math.Max(0, last - windows.Size) + 1;
        return to / windows.Advance == (from - 1) / windows.Advance ? null : (from, to);
    }
}

/// <summary>Aggregates the values of each key in sessions. A session ends after the inactivity gap, and sessions merge if a record bridges the gap.</summary>
internal sealed class SessionNode<TKey, TValue, TAggregate>(
    string name,
    StoredRows<Windowed<TKey>, TAggregate> rows,
    SessionWindows windows,
    Aggregator<TKey, TValue, TAggregate> combination,
    bool isAtClose
) : WindowNode<TKey, TValue, TAggregate>(name, rows, isAtClose)
{
    protected override long ClosedUntil => ObservedStreamTime - windows.GraceMilliseconds - windows.GapMilliseconds;

    protected override bool Takes(in Record<TKey, TValue> record) => combination.Takes(record);

    protected override void Add(in Record<TKey, TValue> record)
    {
        var (key, time, gap) = (record.Key, record.Timestamp, windows.GapMilliseconds);
        // Sessions are ordered by end time. Skip those that end before time - gap or start after time + gap.
        var near = Results
            .Windows(new(key, new(0, Math.Max(0, time - gap))), new(key, new(long.MaxValue, long.MaxValue)))
            .Where(session => session.Key.Window.Start <= time + gap)
            .ToList();
        var (window, aggregate) = (new Window(time, time), combination.Begin());
        foreach (var (session, result) in near)
        {
            aggregate = Maybe.Of(combination.Merge!(key, aggregate, result.Value));
            window = new Window(Math.Min(window.Start, session.Window.Start), Math.Max(window.End, session.Window.End));
        }
        if (window.End < ClosedUntil || IsFinal(window))
        {
            IsLate = true;
            return;
        }
        // The aggregator runs before any session is removed, because a record that fails may be skipped.
        var merged = record.WithKey(new Windowed<TKey>(key, window)).WithValue(combination.Add(key, record.Value, aggregate)).At(window.End);
        if (window != new Window(time, time))
        {
            for (var index = 0; index < near.Count; index++)
            {
                var (session, result) = near[index];
                near[index] = (session, new(combination.OldValue(Results, session, Maybe.Of(result.Value), Task).Value, result.Timestamp));
            }
            // An origin without a source means that failures are not handled.
            if (Task.Origin is not { Source: null })
                WriteAhead(merged, time);
            foreach (var (session, result) in near)
                Results.Change(record.WithKey(session).WithoutValue<TAggregate>().At(session.Window.End), time, Maybe.Of(result.Value));
        }
        // A record with the timestamp of a session's only record updates that session.
        var isUpdate = window == new Window(time, time) && near.Count > 0 && Task.CorrectsJavaFaults;
        Results.Change(merged, time, isUpdate ? combination.OldValue(Results, merged.Key, Maybe.Of(near[0].Value.Value), Task) : default);
    }

    // Runs the serializer while the old sessions still exist. Nothing is forwarded, so their tombstones still precede the merged session.
    private void WriteAhead(in Record<Windowed<TKey>, TAggregate> merged, long time)
    {
        using var _ = Task.EnterTimestamp(time);
        Results.Put(merged.Key, merged.Value);
    }

    protected override (long From, long To)? NewlyClosedRange(long last) => ClosedUntil > Math.Max(0, last) ? (Math.Max(0, last), ClosedUntil - 1) : null;
}

/// <summary>
/// Aggregates the values of each key in sliding windows. Each window ends at a record or starts just after one, so every distinct set of records within the
/// time difference has a window.
/// </summary>
internal sealed class SlidingWindowNode<TKey, TValue, TAggregate>(
    string name,
    StoredRows<Windowed<TKey>, TAggregate> rows,
    SlidingWindows windows,
    Aggregator<TKey, TValue, TAggregate> combination,
    bool isAtClose
) : WindowNode<TKey, TValue, TAggregate>(name, rows, isAtClose)
{
    protected override long ClosedUntil => ObservedStreamTime - windows.GraceMilliseconds;

    protected override bool Takes(in Record<TKey, TValue> record) => record.HasKey && record.HasValue;

    protected override void Add(in Record<TKey, TValue> record)
    {
        var (time, size) = (record.Timestamp, windows.DifferenceMilliseconds);
        if (time + size < ClosedUntil)
            IsLate = true;
        else if (time < size)
            AddEarly(record);
        else
            AddTo(record);
    }

    protected override (long From, long To)? NewlyClosedRange(long last)
    {
        var to = ClosedUntil - windows.DifferenceMilliseconds - 1;
        return to < 0 ? null : (last < 0 ? 0 : Math.Max(0, last - windows.DifferenceMilliseconds), to);
    }

    private void AddTo(in Record<TKey, TValue> record)
    {
        var (time, size) = (record.Timestamp, windows.DifferenceMilliseconds);
        var starts = new HashSet<long>();
        Maybe<ValueAndTimestamp<TAggregate>> before = default,
            behind = default;
        var (hasLeft, hasRight) = (false, false);
        long? previous = null;
        foreach (var (row, result) in Find(record.Key, Math.Max(0, time - 2 * size), time + 1).Reverse())
        {
            starts.Add(row.Window.Start);
            var end = row.Window.Start + size;
            if (row.Window.Start == time + 1)
            {
                hasRight = true;
            }
            else if (end > time)
            {
                if (!behind.HasValue)
                    behind = CopyOf(row, result);
                Change(record, row.Window.Start, new(result, true));
            }
            else if (end == time)
            {
                hasLeft = true;
                Change(record, row.Window.Start, new(result, true));
                // An earlier record with the same timestamp has already created all windows.
                if (result.Timestamp >= time)
                    return;
                previous = result.Timestamp;
            }
            else
            {
                (before, previous) = (new(result, true), result.Timestamp);
                break;
            }
        }
        if (previous is { } last && last + 1 + size >= time && !starts.Contains(last + 1))
            Change(record, last + 1, Begin(time));
        // The window that ends at this record starts from the previous window's aggregate, if the previous record is within range.
        if (!hasLeft)
            Change(record, time - size, previous >= time - size ? new(new(before.Value.Value, time), before.HasValue) : Begin(time));
        if (!hasRight)
            CreateRightWindow(record, behind);
    }

    // Windows cannot start before time 0, so all records with a timestamp below the window size share the first window.
    private void AddEarly(in Record<TKey, TValue> record)
    {
        var time = record.Timestamp;
        var starts = new HashSet<long>();
        Maybe<ValueAndTimestamp<TAggregate>> first = default,
            behind = default;
        var hasRight = false;
        long? previous = null;
        foreach (var (row, result) in Find(record.Key, 0, time + 1))
        {
            starts.Add(row.Window.Start);
            if (row.Window.Start == 0)
            {
                first = new(result, true);
                if (result.Timestamp < time)
                    previous = result.Timestamp;
            }
            else if (row.Window.Start <= time)
            {
                behind = CopyOf(row, result);
                Change(record, row.Window.Start, new(result, true));
            }
            else
            {
                hasRight = true;
            }
        }
        if (!behind.HasValue && first.HasValue && first.Value.Timestamp > time)
            behind = CopyOf(new(record.Key, new(0, windows.DifferenceMilliseconds)), first.Value);
        if (!hasRight)
            CreateRightWindow(record, behind);
        if (previous is { } last && !starts.Contains(last + 1))
            Change(record, last + 1, Begin(time));
        Change(record, 0, first.HasValue ? first : Begin(time));
    }

    private IReadOnlyList<(Windowed<TKey> Key, ValueAndTimestamp<TAggregate> Value)> Find(TKey key, long from, long to) =>
        Results.Windows(new(key, new(from, 0)), new(key, new(to, 0)));

    // The aggregator may change the given result in place.
    private Maybe<ValueAndTimestamp<TAggregate>> CopyOf(Windowed<TKey> row, ValueAndTimestamp<TAggregate> result) =>
        combination.IsMutable && Results.Find(row) is { HasValue: true } copy ? copy : new(result, true);

    private Maybe<ValueAndTimestamp<TAggregate>> Begin(long time)
    {
        var begin = combination.Begin();
        return new(new(begin.Value, time), begin.HasValue);
    }

    private void Change(in Record<TKey, TValue> record, long start, Maybe<ValueAndTimestamp<TAggregate>> before)
    {
        var row = new Windowed<TKey>(record.Key, new(start, start + windows.DifferenceMilliseconds));
        if (row.Window.End < ClosedUntil || HasExpired(row) || IsFinal(row.Window))
        {
            IsLate = true;
            return;
        }
        var time = before.HasValue ? Math.Max(record.Timestamp, before.Value.Timestamp) : record.Timestamp;
        var aggregate = combination.Add(record.Key, record.Value, before.WithoutTime());
        Results.Change(record.WithKey(row).WithValue(aggregate).At(time), record.Timestamp, combination.OldValue(Results, row, before.WithoutTime(), Task));
    }

    // Creates the window that starts just after this record, if there are newer records for it.
    private void CreateRightWindow(in Record<TKey, TValue> record, Maybe<ValueAndTimestamp<TAggregate>> newer)
    {
        if (!newer.HasValue || newer.Value.Timestamp <= record.Timestamp)
            return;
        var row = new Windowed<TKey>(record.Key, new(record.Timestamp + 1, record.Timestamp + 1 + windows.DifferenceMilliseconds));
        if (!IsFinal(row.Window))
            Results.Change(record.WithKey(row).WithValue(newer.Value.Value).At(newer.Value.Timestamp), record.Timestamp, default);
    }
}
