using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Continuous;

/// <summary>Adds records to their windows, and runs the query on each window that closes. Windows alternate between lanes, which work in parallel.</summary>
internal sealed class WindowQuery : ContinuousQuery
{
    private const int MaxRowsPerPoll = 2000;
    private const int LaneCount = 2;
    private const long MaxClockLead = TimeSpan.MillisecondsPerHour;

    private readonly WindowRules _rules;
    private readonly long _created;
    private readonly List<Column> _columns;
    private readonly RowReader _reader;
    private readonly List<WindowLane> _lanes = [];
    private readonly ResultRecords _results;
    private Dictionary<string, object?>? _lastOffset;

    public WindowQuery(QueryContext context, List<Column> columns, StoredOffset stored, long now)
        : base(context)
    {
        var config = context.Config;
        (_rules, _created, Now) = (config.Window!, stored.Created ?? now, now);
        Tracker = new(_rules, stored.ReadCheckpoint());
        _columns = columns.FindAll(column => column.Source != ColumnSource.Window);
        _reader = new(config.Input, config.TimeColumn is { } time ? [.. _columns, new(time, ColumnType.Timestamp)] : _columns, context.Registry, context.Stop);
        try
        {
            while (_lanes.Count < LaneCount)
                _lanes.Add(new(context, columns, context.Limits with { CacheBytes = context.Limits.CacheBytes / LaneCount }));
            _results = new(config, _lanes[0].Results, stored.Types.Results);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public WindowTracker Tracker { get; }

    /// <summary>The current time, which the task sets before it adds records.</summary>
    public long Now { get; set; }

    /// <summary>The closing point that <see cref="AddOffsets"/> has last returned.</summary>
    public long Closed { get; private set; } = long.MinValue;

    /// <summary>Whether <see cref="Write"/> has work.</summary>
    public bool CanWrite => Tracker.IsClosing && !Tracker.IsRebuilding;

    public override (long From, long To) RangeOf(int partition) => Tracker.RangeOf(partition);

    public override void Add(in InputRecord record)
    {
        var problem = _reader.Read(record);
        var isSkipped = _reader.IsTombstone && _reader.ReadsFields;
        if (!isSkipped)
            problem ??= Hold(record);
        if (!Tracker.IsReplayed(record.Partition, record.Offset))
        {
            if (isSkipped)
                SkipTombstone();
            else if (problem is not null)
                Reject(record, problem, mayQuote: problem == _reader.DecodingProblem);
        }
        Tracker.Advance(record.Partition, record.Offset + 1);
    }

    public override void Advance(int partition, long position) => Tracker.Advance(partition, position);

    /// <summary>Adds the next rows of the closed windows to the output.</summary>
    /// <exception cref="QueryException">The query has failed.</exception>
    public void Write()
    {
        for (var windows = 0; windows < MaxRowsPerPoll && Output.Count < MaxRowsPerPoll && Tracker.IsClosing; windows++)
        {
            BeginClosed();
            var window = Tracker.NextClosed;
            if (window is not null)
            {
                var (rows, hasMore) = LaneOf(window).Take();
                _results.AddTo(Output, rows, window.Timestamp, window.Start);
                Tracker.Rows += rows.Count;
                if (hasMore)
                    return;
            }
            Tracker.Complete(window);
        }
        // The lanes work while the task sends the output.
        BeginClosed();
        if (!Tracker.IsClosing)
            _lanes.ForEach(lane => lane.Compact());
    }

    public override void AddOffsets()
    {
        var checkpoint = Tracker.Checkpoint();
        var offset = StoredOffset.Of(Context.Config, Context.TopicId, new(FieldsOf(_columns), _results.Types), _created, checkpoint);
        if (!AreEqual(_lastOffset, offset))
            AddOffset(0, offset, isUrgent: checkpoint.Closed != Closed);
        (_lastOffset, Closed) = (offset, checkpoint.Closed);
    }

    public override void Dispose() => _lanes.ForEach(lane => lane.Dispose());

    // Returns why the record belongs to no window, or null.
    private string? Hold(in InputRecord record)
    {
        var cell = Context.Config.TimeColumn is null ? new(record.Timestamp < 0 ? CellKind.Null : CellKind.Instant, record.Timestamp) : _reader.Cells[^1];
        if (cell.Kind == CellKind.Null || !Instants.IsValid(cell.Bits))
            return $"it has no event time in {Context.Config.TimeColumn ?? "_timestamp"}";
        // Such a record would keep its window open, and every restart would read the topic from there. The limit must be the same in a replay.
        if (cell.Bits - MaxClockLead > Math.Max(record.Timestamp, _created))
            return "its event time is more than an hour in the future";
        if (Tracker.Add(record.Partition, record.Offset, cell.Bits, record.Timestamp, Now) is not { } window)
            return "it is late, because its window has closed; a longer window.grace keeps windows open";
        LaneOf(window).Add(window, record.Partition, _reader.Cells[.._columns.Count]);
        return null;
    }

    private WindowLane LaneOf(OpenWindow window) => _lanes[(int)Math.Abs(window.Start / _rules.Size % LaneCount)];

    private void BeginClosed()
    {
        foreach (var (index, window) in Tracker.AllClosed.Take(LaneCount).Index())
            LaneOf(window).Begin(window, window.Start + _rules.Size, skipped: index == 0 ? Tracker.Rows : 0);
    }
}
