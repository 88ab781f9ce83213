using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Connect.Schemas;
using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;
using Barnabas.Operations.Probing;
using Barnabas.Protocol;

namespace Barnabas.Connect.Sql.AdHoc;

/// <summary>The options of a <see cref="TopicQuery"/>.</summary>
/// <param name="Sql">The SELECT statement.</param>
/// <param name="Times">The timestamps of the records to read.</param>
/// <param name="Columns">The declared columns, such as <c>device TEXT, temp REAL</c>.</param>
/// <param name="Timeout">The time that SQLite may spend on the statement, after the records are read.</param>
/// <param name="Progress">Receives a topic and the share of it that has been read.</param>
public sealed record QueryOptions(string Sql, TimeRange Times, string Columns, TimeSpan Timeout, Action<string, double> Progress);

/// <summary>
/// Runs one query on the committed records that topics hold now. It plans with a sample, and copies only the columns that the query reads. If the other
/// records change those columns or their types, it reads the topics again, so the result never depends on the sample. Not thread-safe.
/// </summary>
public sealed class TopicQuery(QueryOptions options, AdminClient admin, ConsumerOptions consumer, RegistryReader? registry, ClientEnvironment environment)
    : IAsyncDisposable
{
    private const long CacheBytes = 8 * 1024 * 1024;

    // A lookup that misses the cache reads a whole page.
    private const int LookupPageBytes = 4096;
    private const int MaxListedTopics = 20;
    private const int MaxProblems = 10;

    private readonly QueryLimits _limits = new(CacheBytes, options.Timeout, environment.Time);
    private readonly ColumnInference _inference = new(options.Sql, Column.ParseList(options.Columns));
    private readonly RangeReader _reader = new(RangeReader.WithoutGroup(consumer) with { IsolationLevel = IsolationLevel.ReadCommitted }, environment);
    private readonly Dictionary<string, Table> _tables = [];
    private Database? _database;

    /// <summary>What the result lacks, such as values that do not fit their columns. Complete once <see cref="StartAsync"/> has returned.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Reads the topics. The rows are valid until the query is disposed.</summary>
    /// <exception cref="QueryException">The query is invalid, or names a topic or column that does not exist.</exception>
    public async Task<QueryRows> StartAsync(CancellationToken stop)
    {
        var plan = await PlanAsync(stop);
        await LoadAsync(plan, stop);
        var exact = await PlanAsync(stop);
        if (exact.Any(table => !table.Value.ToHashSet().SetEquals(plan[table.Key])))
            await LoadAsync(plan = exact, stop);
        foreach (var (name, table) in _tables)
            AddWarnings(table, exact[name]);
        TableIndexes.Create(_database!, options.Sql, plan, name => _tables[name].Rows.Count);
        return new(_database!, options.Sql);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _database?.Dispose();
        return _reader.DisposeAsync();
    }

    private async Task<Dictionary<string, List<Column>>> PlanAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return QueryPlan.FindColumns(options.Sql, _tables.Keys, (name, uses) => ColumnsOf(_tables[name], uses), _limits);
            }
            catch (QueryException error) when (error.MissingTable is { } name && !_tables.ContainsKey(name))
            {
                _tables[name] = await OpenAsync(name, stop);
            }
            catch (QueryException error) when (error.MissingColumn is { } name && _tables.Count > 0)
            {
                if (_tables.Values.FirstOrDefault(table => !table.IsComplete) is { } sampled)
                    await ScanAsync(sampled, [], null, stop);
                else if (!_tables.Values.Any(table => table.Rows.Count == 0 && QueryPlan.TryAssume(table.Assumed, name)))
                    throw new QueryException(
                        $"no such column: {name}. {string.Join(' ', _tables.Values.Select(table => Describe(table, ColumnsOf(table, null))))}"
                    );
            }
        }
    }

    private List<Column> ColumnsOf(Table table, Dictionary<(string, string), Use>? uses)
    {
        var columns = _inference.ColumnsOf(table.Rows.Scanner.Fields, uses, addsDeclared: _tables.Count == 1);
        return [.. table.Assumed.Where(assumed => !columns.Exists(column => column.HasName(assumed.Name))), .. columns];
    }

    private static string Describe(Table table, List<Column> columns) =>
        Column.Describe(table.Topic, columns)
        + (
            columns.Find(column => column is { Type: ColumnType.Json, Source: ColumnSource.Field }) is { } json
                ? $" Read a nested field as {Column.Display(json.Name)} ->> 'name'."
                : ""
        )
        + (table.Rows.DecodingProblem is { } problem ? $" Some records have no fields: {problem}." : "")
        + (table.Rows.Scanner.IsTruncated ? " It has more fields than columns; read the others as _value ->> 'name'." : "");

    private async Task<Table> OpenAsync(string name, CancellationToken stop)
    {
        var topics = (await admin.ListTopicsAsync(cancellationToken: stop)).Select(listing => listing.Name).Order(StringComparer.Ordinal).ToList();
        var similar = topics.FindAll(topic => topic.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (similar.Count(topic => options.Sql.Contains(topic, StringComparison.Ordinal)) > 1)
            throw new QueryException($"One query cannot read the topics {string.Join(" and ", similar)}, because SQL ignores the case of names.");
        var topic = similar is [var only] ? only : name;
        var described = (await admin.DescribeTopicsAsync([topic], cancellationToken: stop))[topic];
        if (described.Error is { ErrorCode: ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException })
        {
            var list = string.Join(", ", topics.Take(MaxListedTopics).Select(Column.Display)) + (topics.Count > MaxListedTopics ? " and others" : "");
            throw new QueryException($"no such topic: {name}. {(topics.Count == 0 ? "The cluster has no topics." : $"The topics are {list}.")}");
        }
        // SQLite would read the part before a dot as the name of a database.
        if (
            name.Contains('.')
            && !options.Sql.Contains($"\"{name}\"", StringComparison.Ordinal)
            && !options.Sql.Contains($"`{name}`", StringComparison.Ordinal)
        )
            throw new QueryException($"Put the topic's name in double quotes: {Database.Quote(name)}.");
        List<TopicPartition> partitions = [.. described.Value.Partitions.Select(partition => new TopicPartition(topic, partition.Partition))];
        var ranges = await options.Times.FindOffsetsAsync(admin, partitions, IsolationLevel.ReadCommitted, stop);
        var ends = await TimeRange.ListOffsetsAsync(admin, partitions, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, stop);
        var stable = await TimeRange.ListOffsetsAsync(admin, partitions, OffsetSpec.Latest, IsolationLevel.ReadCommitted, stop);
        if (partitions.Sum(partition => Math.Max(0, ends[partition] - stable[partition])) is > 0 and var hidden)
            Warnings.Add($"An open transaction hides the last {hidden} offsets of {topic}.");
        var rows = new RowReader(topic, [], registry, stop);
        await _reader.VisitAllAsync(TopicScans.Sample(ranges), options.Times, (in record) => rows.Read(record), null, stop);
        return new(topic, ranges) { Rows = rows };
    }

    private async Task LoadAsync(Dictionary<string, List<Column>> plan, CancellationToken stop)
    {
        _database?.Dispose();
        using (var empty = QueryPlan.CreateEmpty(plan, _limits))
            _database = new(new QueryLookups(empty, options.Sql, plan).All.Count > 0 ? _limits with { PageBytes = LookupPageBytes } : _limits, stop);
        _database.Execute("PRAGMA threads=2");
        foreach (var (name, columns) in plan)
        {
            _database.Execute(QueryPlan.CreateTable(name, columns));
            var writer = new RowWriter(_database, name, columns.Count);
            await ScanAsync(_tables[name], columns, writer, stop);
            writer.Flush();
        }
    }

    private async Task ScanAsync(Table table, List<Column> columns, RowWriter? writer, CancellationToken stop)
    {
        var rows = table.Rows = new RowReader(table.Topic, columns, registry, stop);
        table.Problems.Clear();
        await _reader.VisitAllAsync(table.Ranges, options.Times, Visit, share => options.Progress(table.Topic, share), stop);
        table.IsComplete = true;

        void Visit(in InputRecord record)
        {
            if (rows.Read(record) is { } problem)
            {
                problem = table.Problems.Count < MaxProblems || table.Problems.ContainsKey(problem) ? problem : "another problem";
                var (count, partition, offset) = table.Problems.GetValueOrDefault(problem, (0, record.Partition, record.Offset));
                table.Problems[problem] = (count + 1, partition, offset);
            }
            writer?.Add(rows.Cells);
        }
    }

    private void AddWarnings(Table table, List<Column> columns)
    {
        foreach (var (problem, (count, partition, offset)) in table.Problems)
        {
            Warnings.Add(
                $"{count} {(count == 1 ? "record" : "records")} of {table.Topic} {(count == 1 ? "has" : "have")} NULL instead of a value: {problem} "
                    + $"(first at partition {partition}, offset {offset})."
            );
        }
        foreach (var column in ColumnsOf(table, null).Where(column => column.Name != column.Field))
        {
            if (columns.Exists(read => read.HasName(column.Field) || read.Name == column.Name))
                Warnings.Add($"The field {column.Field} of {table.Topic} is the column {Column.Display(column.Name)}, because another column has its name.");
        }
        if (table.Rows.Count == 0)
            Warnings.Add($"{table.Topic} has no committed records{(options.Times == TimeRange.All ? "" : " in the time range")}.");
        else if (columns.Find(column => column.IsDeclared && !table.Rows.Scanner.Add(column.Field).Occurs) is { } absent)
            Warnings.Add($"No record of {table.Topic} has the declared field {absent.Field}.");
        if (table.Rows is { ReadsFields: false, DecodingProblem: { } undecoded } && columns.Exists(column => column.Source == ColumnSource.Value))
            Warnings.Add($"Some values of {table.Topic} are not decoded: {undecoded}.");
        if (table.Rows.Scanner.IsTruncated && table.Rows.ReadsFields)
            Warnings.Add($"Some fields of {table.Topic} have no column, because there are too many, or their names are too long.");
    }

    private sealed class Table(string topic, Dictionary<TopicPartition, (long From, long To)> ranges)
    {
        public string Topic => topic;

        public Dictionary<TopicPartition, (long From, long To)> Ranges => ranges;

        /// <summary>The reader of the last scan, which knows the fields.</summary>
        public required RowReader Rows { get; set; }

        /// <summary>Whether the last scan covered all records.</summary>
        public bool IsComplete { get; set; }

        /// <summary>The columns that the query expects of a table without records.</summary>
        public List<Column> Assumed { get; } = [];

        public Dictionary<string, (long Count, int Partition, long Offset)> Problems { get; } = [];
    }
}
