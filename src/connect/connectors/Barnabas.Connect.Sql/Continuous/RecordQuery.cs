using System.Diagnostics.CodeAnalysis;
using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;
using SQLitePCL;

namespace Barnabas.Connect.Sql.Continuous;

/// <summary>Runs the query for each record, on a table that holds only that record.</summary>
internal sealed class RecordQuery : ContinuousQuery
{
    private const int MaxRows = 100_000;
    private const int MaxBytes = 16 * 1024 * 1024;

    private readonly Dictionary<int, long> _positions;
    private readonly HashSet<int> _moved = [];
    private readonly RowReader _reader;
    private readonly List<object?[]> _rows = [];
    private readonly bool _maySelectAll;
    private List<Column> _columns;
    private Database _database;
    private RowWriter _writer;
    private sqlite3_stmt _clear;
    private QueryRows _query;
    private ResultRecords _results;
    private int _version;

    public RecordQuery(QueryContext context, List<Column> columns, StoredTypes types, Dictionary<int, long> positions)
        : base(context)
    {
        (_positions, _maySelectAll) = (positions, context.Config.Sql.Contains('*'));
        _reader = new(context.Config.Input, [], context.Registry, context.Stop);
        Open(columns, types.Results);
    }

    public override (long From, long To) RangeOf(int partition) => (_positions.GetValueOrDefault(partition), long.MaxValue);

    public override void Add(in InputRecord record)
    {
        var problem = _reader.Read(record);
        if (_maySelectAll && _reader.Scanner.Version != _version && AddColumns())
            problem = _reader.Read(record);
        if (_reader.IsTombstone && _reader.ReadsFields)
            SkipTombstone();
        else if ((problem ?? Run(record.Timestamp)) is { } reason)
            Reject(record, reason, mayQuote: problem is null || problem == _reader.DecodingProblem);
        Advance(record.Partition, record.Offset + 1);
    }

    public override void Advance(int partition, long position)
    {
        if (_positions.GetValueOrDefault(partition) != position)
            _moved.Add(partition);
        _positions[partition] = position;
    }

    public override void AddOffsets()
    {
        foreach (var partition in _moved)
        {
            var offset = StoredOffset.Of(Context.Config, Context.TopicId, new(FieldsOf(_columns), _results.Types));
            offset["offset"] = _positions[partition];
            AddOffset(partition, offset, isUrgent: false);
        }
        _moved.Clear();
    }

    public override void Dispose() => _database.Dispose();

    // SELECT * includes a field that appears later, instead of dropping it.
    private bool AddColumns()
    {
        _version = _reader.Scanner.Version;
        var columns = Context.Plan(FieldsOf(_columns), _reader.Scanner.Fields);
        if (columns.SequenceEqual(_columns))
            return false;
        _database.Dispose();
        Open(columns, _results.Types);
        return true;
    }

    [MemberNotNull(nameof(_columns), nameof(_database), nameof(_writer), nameof(_clear), nameof(_query), nameof(_results))]
    private void Open(List<Column> columns, IReadOnlyList<Column> resultTypes)
    {
        var config = Context.Config;
        (_columns, _database) = (columns, new(Context.Limits, Context.Stop));
        try
        {
            _reader.Select(columns);
            _database.Execute(QueryPlan.CreateTable(config.Input, columns));
            _writer = new(_database, config.Input, columns.Count, maxRows: 1);
            _clear = _database.Prepare($"DELETE FROM {Database.Quote(config.Input)}");
            _query = new(_database, config.Sql);
            _results = new(config, _query.FindExpressionTypes(), resultTypes);
        }
        catch
        {
            _database.Dispose();
            throw;
        }
    }

    // Returns why the query has failed for the record, or null.
    private string? Run(long timestamp)
    {
        _rows.Clear();
        try
        {
            _writer.Add(_reader.Cells);
            if (_query.Fill(_rows, MaxRows, MaxBytes))
                return $"the query returns {MaxRows} rows or {MaxBytes >> 20} MiB for it, or more";
            _results.AddTo(Output, _rows, timestamp, 0);
            return null;
        }
        catch (QueryException error) when (error.IsCausedByData)
        {
            return error.Message.TrimEnd('.');
        }
        finally
        {
            _query.Restart();
            _database.Run(_clear);
        }
    }
}
