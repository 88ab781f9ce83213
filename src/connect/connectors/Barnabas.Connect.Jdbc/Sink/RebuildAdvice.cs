using Barnabas.Configuration;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>The remedies for a table that cannot suit all records of a backlog, because their key or a field's type has changed. Does no I/O.</summary>
internal static class RebuildAdvice
{
    public const string ChangeKey = "If the source's key has changed, give the table that key, or drop it and copy all of its source tables again";

    private const int MaxNames = 10;

    /// <summary>Continues a sentence that advises skipping the backlog of one topic, with the procedure and the data that must be copied again.</summary>
    /// <param name="group">The sink's consumer group.</param>
    /// <param name="record">The record that does not suit its table.</param>
    /// <param name="batch">The records of the put, which can show that the topic or the table is shared.</param>
    /// <param name="names">Maps records to tables.</param>
    public static string DescribeSkip(string group, SinkRecord record, IReadOnlyList<SinkRecord> batch, TableNames names)
    {
        var (topic, table) = (record.OriginalTopic, names.TableOf(record.Topic));
        var routes = batch.Select(other => (Topic: other.OriginalTopic, Table: names.TableOf(other.Topic))).Distinct().ToList();
        var tables = routes.Where(route => route.Topic == topic && route.Table != table).Select(route => route.Table.ToString());
        var topics = routes.Where(route => route.Topic != topic && route.Table == table).Select(route => route.Topic);
        return $"That discards all unwritten records of {topic}, including deletes and the records of other tables in that topic. "
            + "Other topics keep their offsets. "
            + $"Continue only if you can copy every source table again that writes to {topic}, or through any topic to the table {table}. "
            + List($"The topic {topic} also has records for these tables", tables)
            + List($"The table {table} also has rows from these topics", topics)
            + "When the source has caught up with its database, stop the sink, preview the new offsets, and then replace --dry-run with --execute: "
            + $"kafka-consumer-groups.sh --bootstrap-server HOST:PORT --group {ShellText.Quote(group)} --topic {topic} --reset-offsets --to-latest --dry-run\n"
            + $"Then drop {table}, empty any other table that {topic} writes to, resume the sink, and copy all source tables of those tables again. "
            + "Without auto.create, first create the table with the source's present definition. To copy a captured table, "
            + "list it in its connector's rebuild.tables.";
    }

    private static string List(string label, IEnumerable<string> names) =>
        names.Take(MaxNames + 1).ToList() is { Count: > 0 } found
            ? $"{label}: {string.Join(", ", found.Take(MaxNames))}{(found.Count > MaxNames ? " and others" : "")}. "
            : "";
}
