using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Schemas;
using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Continuous;

/// <summary>What a running query needs from its task.</summary>
/// <param name="Config">The connector's settings.</param>
/// <param name="TopicId">The ID of the input topic.</param>
/// <param name="Limits">The resources of the query.</param>
/// <param name="Registry">The schema registry, or null.</param>
/// <param name="Skip">Counts a record that is left out on purpose.</param>
/// <param name="Stop">Interrupts the query.</param>
internal sealed record QueryContext(SqlConfig Config, string TopicId, QueryLimits Limits, RegistryReader? Registry, Action<string> Skip, CancellationToken Stop)
{
    /// <summary>Counts a bad record as lost, and shows its reason in the status. Null if the worker needs the record.</summary>
    public Action<string>? Discard { get; init; }

    /// <summary>Returns the columns that the query reads.</summary>
    /// <exception cref="QueryException">The fields lack a column.</exception>
    public List<Column> Plan(IReadOnlyList<Column> pinned, IEnumerable<TopicField> fields)
    {
        var inference = new ColumnInference(Config.Sql, Config.Declared)
        {
            Pinned = pinned,
            Metadata = Config.Metadata,
            KeepsIntegers = name => Config.Key.Contains(name, StringComparer.OrdinalIgnoreCase),
            IsOpenEnded = true,
        };
        try
        {
            return QueryPlan.FindColumns(Config.Sql, [Config.Input], (_, uses) => ColumnsOf(uses), Limits)[Config.Input];
        }
        catch (QueryException error) when (error.MissingColumn is { } name)
        {
            throw new QueryException(
                $"no such column: {name}. {Column.Describe(Config.Input, ColumnsOf([]).Union(Column.AllMetadata).DistinctBy(column => column.Name))} If a field has had no value yet, declare it in columns."
            )
            {
                MissingColumn = name,
            };
        }

        List<Column> ColumnsOf(Dictionary<(string, string), Use>? uses) =>
            inference.ColumnsOf(fields, uses, addsDeclared: true) is { Count: > 0 } found ? found : [Column.Metadata(ColumnSource.Offset)];
    }
}

/// <summary>A query that consumes the records of one topic, and produces rows, bad records and offsets. It does not access Kafka. Not thread-safe.</summary>
internal abstract class ContinuousQuery(QueryContext context) : IDisposable
{
    /// <summary>The records for the next poll. The task removes them.</summary>
    public List<SourceRecord> Output { get; } = [];

    protected QueryContext Context => context;

    /// <summary>The offsets to read next.</summary>
    public abstract (long From, long To) RangeOf(int partition);

    /// <summary>Processes the partition's next record.</summary>
    public abstract void Add(in InputRecord record);

    /// <summary>Moves past offsets that have no records to read.</summary>
    public abstract void Advance(int partition, long position);

    /// <summary>Adds the offsets that cover <see cref="Output"/> to it. Unchanged offsets are omitted.</summary>
    public abstract void AddOffsets();

    public abstract void Dispose();

    protected static List<Column> FieldsOf(List<Column> columns) =>
        [
            .. columns.Where(column => column.Source == ColumnSource.Field).Select(column => new Column(column.Field, column.Type)),
            .. columns.SelectMany(column => column.NestedColumns.Select(nested => new Column(Column.NestedName(column.Field, nested.Name), nested.Type))),
        ];

    protected static bool AreEqual(IReadOnlyDictionary<string, object?>? stored, Dictionary<string, object?> offset) =>
        stored is not null && offset.All(field => Equals(stored.GetValueOrDefault(field.Key), field.Value));

    /// <summary>Counts a tombstone, which has no fields to query.</summary>
    protected void SkipTombstone() => context.Skip("The query reads fields, and a tombstone has none.");

    /// <summary>Reports a late or bad record. A reason that may quote it is left to the worker, which keeps it out of the status.</summary>
    protected void Reject(in InputRecord record, string reason, bool mayQuote)
    {
        var defect = $"Record {context.Config.Input}-{record.Partition}@{record.Offset}: {reason}.";
        if (!mayQuote && context.Discard is { } discard)
        {
            discard($"{defect} To keep such records, set {SqlConfig.DeadLetterKey}.");
            return;
        }
        List<ConnectHeader> headers = [];
        if (record.Headers is { } all)
        {
            foreach (var header in all)
                headers.Add(new(header.Key, Schema.OptionalBytes, header.Value?.ToArray()));
        }
        Output.Add(
            new()
            {
                Topic = context.Config.Output,
                Key = record.Key?.ToArray(),
                Value = record.Value?.ToArray(),
                Headers = new(headers),
                Timestamp = record.Timestamp,
                Defect = defect,
            }
        );
    }

    protected void AddOffset(int partition, Dictionary<string, object?> offset, bool isUrgent) =>
        Output.Add(
            new()
            {
                Topic = context.Config.Output,
                SourcePartition = StoredOffset.PartitionOf(context.Config, partition),
                SourceOffset = offset,
                IsOffsetOnly = true,
                IsStartOffset = isUrgent,
            }
        );
}
