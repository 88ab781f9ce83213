using System.Collections;
using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>The rows of one partition that a write may change, as they were before it.</summary>
/// <param name="Rows">The rows to be written.</param>
/// <param name="Query">Selects the offset and the written columns.</param>
/// <param name="Before">The result of the query, by offset.</param>
internal sealed record StoredRows(List<Row> Rows, string Query, Dictionary<long, object[]> Before);

/// <summary>
/// Keeps a record that reuses an offset from replacing another record's row with <c>pk.mode=kafka</c>. A restore of Kafka also restores the worker's state, so
/// only the table can show this: writing a redelivered record leaves its row as it is. Rows above the highest stored offset need no query. Used by one task.
/// </summary>
internal sealed class StoredOffsets(ISinkDialect dialect)
{
    private readonly Dictionary<(TableId Table, string Topic, int Partition), long> _highest = [];

    public void ClearCache() => _highest.Clear();

    /// <summary>Reads the stored rows at the offsets of a write, and replaces the inserts of those rows with updates.</summary>
    public async Task<List<StoredRows>> ReadAsync(DbTransaction transaction, List<Row> rows, CancellationToken cancellationToken)
    {
        List<int> repeated = [];
        for (var i = 0; i < rows.Count; i++)
        {
            if (rows[i].Plan.Write is not { Keys: [_, _, var offset] })
                continue;
            var source = SourceOf(rows[i]);
            if (!_highest.TryGetValue(source, out var highest))
            {
                var query = $"SELECT COALESCE(MAX({NameOf(offset)}), -1) FROM {rows[i].Plan.Write!.Table.Name} WHERE {ConditionOf(rows[i])}";
                highest = (await QueryAsync(transaction, query, cancellationToken)).Keys.Single();
            }
            if (rows[i].Record.Offset <= highest)
                repeated.Add(i);
            _highest[source] = Math.Max(highest, rows[i].Record.Offset);
        }

        List<StoredRows> stored = [];
        foreach (var partition in repeated.GroupBy(index => SourceOf(rows[index])).ToList())
        {
            List<Row> written = [.. partition.Select(index => rows[index])];
            var query = QueryOf(written);
            stored.Add(new(written, query, await QueryAsync(transaction, query, cancellationToken)));
            foreach (var index in partition.Where(index => rows[index].Plan.Write!.Mode == WriteMode.Insert))
            {
                if (stored[^1].Before.ContainsKey(rows[index].Record.Offset))
                    rows[index] = rows[index] with { Plan = rows[index].Plan.AsUpdate };
            }
        }
        return stored;
    }

    /// <exception cref="MissingTargetException">The write has changed a stored row, and must be rolled back.</exception>
    public async Task RequireUnchangedAsync(DbTransaction transaction, List<StoredRows> stored, CancellationToken cancellationToken)
    {
        List<Row> conflicts = [];
        foreach (var (rows, query, before) in stored.Where(partition => partition.Before.Count > 0))
        {
            var after = await QueryAsync(transaction, query, cancellationToken);
            conflicts.AddRange(rows.Where(IsChanged).Take(1));

            bool IsChanged(Row row) =>
                before.TryGetValue(row.Record.Offset, out var values)
                && !StructuralComparisons.StructuralEqualityComparer.Equals(values, after.GetValueOrDefault(row.Record.Offset));
        }
        if (conflicts is not [var first, ..])
            return;
        throw new MissingTargetException(
            $"The {RecordCheck.Place(first.Record)} differs from the row of {first.Plan.Table} with the same topic, partition and offset. To write records again "
                + "on purpose, delete their rows. If offsets were reused after a restore or the re-creation of the topic, keep the older rows under another "
                + $"topic name: {string.Join("; ", conflicts.Select(RenameOf))}"
        );
    }

    private static (TableId, string, int) SourceOf(Row row) => (row.Plan.Table, row.Record.OriginalTopic, row.Record.OriginalPartition);

    private static async Task<Dictionary<long, object[]>> QueryAsync(DbTransaction transaction, string query, CancellationToken cancellationToken)
    {
        await using var command = transaction.Connection!.CreateCommand();
        (command.Transaction, command.CommandText) = (transaction, query);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        Dictionary<long, object[]> rows = [];
        while (await reader.ReadAsync(cancellationToken))
        {
            var values = new object[reader.FieldCount];
            reader.GetValues(values);
            rows[Convert.ToInt64(values[0], CultureInfo.InvariantCulture)] = values;
        }
        return rows;
    }

    // The drivers cannot read every type.
    private string QueryOf(List<Row> rows)
    {
        var (write, offset) = (rows[0].Plan.Write!, NameOf(rows[0].Plan.Write!.Keys[2]));
        var names = rows.Select(row => row.Plan).Distinct().SelectMany(plan => plan.Write!.Values).Select(NameOf).Distinct();
        var columns = names.Select(name =>
            dialect switch
            {
                PostgreSqlSink => $", {name}::text",
                MySqlSink => $", CAST({name} AS BINARY)",
                _ => $", {name}",
            }
        );
        var range = FormattableString.Invariant($"{offset} BETWEEN {rows.Min(row => row.Record.Offset)} AND {rows.Max(row => row.Record.Offset)}");
        return $"SELECT {offset}{string.Concat(columns)} FROM {write.Table.Name} WHERE {ConditionOf(rows[0])} AND {range}";
    }

    // No topic has a # in its name. The timestamp separates the rows of several restores.
    private string RenameOf(Row row)
    {
        var (write, record) = (row.Plan.Write!, row.Record);
        var name = dialect.Literal(FormattableString.Invariant($"{record.OriginalTopic}#{record.Timestamp}"), Schema.String);
        return FormattableString.Invariant(
            $"UPDATE {write.Table.Name} SET {NameOf(write.Keys[0])} = {name} WHERE {ConditionOf(row)} AND {NameOf(write.Keys[2])} >= {record.Offset}"
        );
    }

    private string ConditionOf(Row row)
    {
        var (keys, topic) = (row.Plan.Write!.Keys, dialect.Literal(row.Record.OriginalTopic, Schema.String));
        return FormattableString.Invariant($"{NameOf(keys[0])} = {topic} AND {NameOf(keys[1])} = {row.Record.OriginalPartition}");
    }

    // PostgreSQL's Name folds the case if quote.sql.identifiers is never.
    private string NameOf(WriteColumn column) => dialect is PostgreSqlSink ? PostgreSqlSink.Quoted(column.Target.Name) : dialect.Name(column.Target.Name);
}
