using System.Data.Common;
using System.Globalization;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Writes rows with one prepared statement, which is fast inside a transaction.</summary>
internal sealed class SqliteWriter(DbTransaction transaction, TableWrite write, TimeZoneInfo zone)
{
    // A parameter with one character per column, which is 0 if the row lacks the column.
    private const string Flags = "$flags";

    public async Task WriteAsync(IReadOnlyList<object?[]> rows, CancellationToken cancellationToken)
    {
        if (Statement() is not { } statement)
            return;
        await using var command = transaction.Connection!.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = statement;
        for (var i = 0; i < write.Columns.Count; i++)
            SqliteSink.Add(command, Place(i), DBNull.Value);
        var flags = new char[write.Columns.Count];
        var hasFlags = statement.Contains(Flags, StringComparison.Ordinal);
        if (hasFlags)
            SqliteSink.Add(command, Flags, DBNull.Value);
        await command.PrepareAsync(cancellationToken);
        foreach (var row in rows)
        {
            for (var i = 0; i < write.Columns.Count; i++)
            {
                var (target, schema) = write.Columns[i];
                command.Parameters[i].Value = row[i] is { } value and not Absent
                    ? SqliteColumnTypes.Stored(value, schema, target.TypeName, zone)
                    : DBNull.Value;
                flags[i] = row[i] is Absent ? '0' : '1';
            }

            if (hasFlags)
                command.Parameters[flags.Length].Value = new string(flags);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
    }

    // Returns null if there is nothing to write.
    private string? Statement()
    {
        var table = write.Table.Name;
        var written = Enumerable.Range(0, write.Columns.Count).Where(i => !write.Columns[i].Target.IsGenerated).ToList();
        var keys = Enumerable.Range(0, write.Keys.Count).ToList();
        var changed = written.Where(i => i >= keys.Count).ToList();
        var insert = $"insert into {table} ({string.Join(", ", written.Select(Name))}) values ({string.Join(", ", written.Select(Inserted))})";
        var matches = string.Join(" and ", keys.Select(i => $"{Name(i)} = {Place(i)}"));
        return write.Mode switch
        {
            WriteMode.Upsert => $"{insert} on conflict ({string.Join(", ", keys.Select(Name))}) do "
                + (
                    changed.Count == 0
                        ? "nothing"
                        : $"update set {string.Join(", ", changed.Select(i => $"{Name(i)} = {IfPresent(i, $"excluded.{Name(i)}", Name(i))}"))}"
                ),
            WriteMode.Update when changed.Count == 0 => null,
            WriteMode.Update =>
                $"update {table} set {string.Join(", ", changed.Select(i => $"{Name(i)} = {IfPresent(i, Place(i), Name(i))}"))} where {matches}",
            WriteMode.Delete => $"delete from {table} where {matches}",
            _ => insert,
        };
    }

    private string Inserted(int at) => write.Columns[at].Target.DefaultSql is { } standard and not "NULL" ? IfPresent(at, Place(at), standard) : Place(at);

    private string IfPresent(int at, string value, string otherwise) =>
        write.Columns[at].IsSometimesAbsent ? $"case substr({Flags}, {at + 1}, 1) when '1' then {value} else {otherwise} end" : value;

    private string Name(int at) => SqliteSink.Quoted(write.Columns[at].Target.Name);

    private static string Place(int index) => "$" + (index + 1).ToString(CultureInfo.InvariantCulture);
}
