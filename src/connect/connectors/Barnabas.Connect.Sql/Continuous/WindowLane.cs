using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Sql.Continuous;

/// <summary>
/// A database with some of the open windows. It inserts a full batch, or runs the query on a large window, on a thread of its own while the caller continues.
/// One job runs at a time, and the next call that needs the database throws its failure. Not thread-safe.
/// </summary>
internal sealed class WindowLane : IDisposable
{
    private const int MaxRows = 2000;
    private const int MaxBytes = 1024 * 1024;

    // A smaller window takes less time than starting a thread.
    private const int MinRecordsForThread = 1000;

    private readonly CancellationTokenSource _stop;
    private readonly Database _database;
    private readonly WindowTable _table;
    private readonly QueryRows _query;
    private readonly int _width;
    private readonly Dictionary<(long Window, int Partition), RowRange> _ranges = [];
    private readonly List<object?[]> _rows = [];
    private RowBatch _filling = new();
    private RowBatch _inserting = new();
    private RowRange? _last;
    private Task _job = Task.CompletedTask;
    private OpenWindow? _running;
    private bool _hasMore;
    private long _nextRange;
    private long _removedRows;

    public WindowLane(QueryContext context, List<Column> columns, QueryLimits limits)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(context.Stop);
        _database = new(limits, _stop.Token);
        _width = columns.Count(column => column.Source != ColumnSource.Window);
        try
        {
            _table = new(_database, context.Config.Input, columns);
            _query = new(_database, context.Config.Sql);
            Results = _query.FindExpressionTypes();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public List<ResultColumn> Results { get; }

    public void Add(OpenWindow window, int partition, ReadOnlySpan<Cell> cells)
    {
        if ((_last is null || _last.Window != window.Start || _last.Partition != partition) && !_ranges.TryGetValue((window.Start, partition), out _last))
            _ranges[(window.Start, partition)] = _last = new(window.Start, partition) { First = NextRange() };
        _filling.Add(_last.First + _last.Count++, cells);
        if (_filling.IsFull)
            Start(isLarge: true, null);
    }

    /// <summary>Starts the query on a closed window, unless the lane has an unfinished one. A restart skips the rows that its offset covers.</summary>
    public void Begin(OpenWindow window, long end, long skipped)
    {
        if (_running is not null)
            return;
        _running = window;
        List<RowRange> ranges = [.. window.FirstOffsets.Keys.Order().Select(partition => _ranges[(window.Start, partition)])];
        Start(window.Count >= MinRecordsForThread, Run);

        void Run()
        {
            _table.Select(ranges, window.Start, end);
            for (var row = 0L; row < skipped; row++)
            {
                if (_query.Next() is null)
                    throw new QueryException(
                        $"The window of {Instants.Format(window.Start)} has fewer rows than before the restart. Reset the connector's offsets."
                    );
            }
            Fill();
        }
    }

    /// <summary>Returns the next rows of the begun window. The last call removes it; its records take up space until <see cref="Compact"/>.</summary>
    public (List<object?[]> Rows, bool HasMore) Take()
    {
        _job.GetAwaiter().GetResult();
        List<object?[]> rows = [.. _rows];
        _rows.Clear();
        if (_hasMore)
        {
            Start(isLarge: true, Fill);
            return (rows, true);
        }
        _query.Restart();
        foreach (var partition in _running!.FirstOffsets.Keys)
            _ranges.Remove((_running.Start, partition));
        (_removedRows, _running, _last) = (_removedRows + _running.Count, null, null);
        return (rows, false);
    }

    /// <summary>Drops the removed rows if they are the majority.</summary>
    public void Compact()
    {
        if (_removedRows <= _ranges.Values.Sum(range => range.Count))
            return;
        (_nextRange, _removedRows) = (0, 0);
        Start(isLarge: false, () => _table.Keep(_ranges.Values, NextRange));
        _job.GetAwaiter().GetResult();
    }

    public void Dispose()
    {
        _stop.Cancel();
        // The job's rows are no longer needed, so neither is its failure.
        _job.Ended().GetAwaiter().GetResult();
        _database.Dispose();
        _stop.Dispose();
    }

    private long NextRange() => checked(_nextRange++ * RowRange.MaxCount);

    private void Fill() => _hasMore = _query.Fill(_rows, MaxRows, MaxBytes);

    // Every job first inserts the pending rows.
    private void Start(bool isLarge, Action? next)
    {
        _job.GetAwaiter().GetResult();
        (_filling, _inserting) = (_inserting, _filling);
        if (isLarge && OneThread.Here is null)
        {
            _job = Task.Factory.StartNew(Work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            return;
        }
        try
        {
            Work();
        }
        catch (QueryException error)
        {
            // The failure of a window that was begun early must not hold back the rows of the one before it.
            _job = Task.FromException(error);
        }

        void Work()
        {
            _inserting.MoveTo(_table.Writer, _width);
            next?.Invoke();
        }
    }
}
