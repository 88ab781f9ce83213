using System.Globalization;
using Npgsql;
using NpgsqlTypes;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Writes a batch of rows with one statement. Inserts of simple types use COPY. Other writes send one text array per column, which PostgreSQL casts to the
/// column's type, so it accepts any value that it can parse and rejects the rest.
/// </summary>
internal sealed class PostgreSqlWriter(NpgsqlTransaction transaction, TableWrite write, TimeZoneInfo zone)
{
    public async Task WriteAsync(IReadOnlyList<object?[]> rows, CancellationToken cancellationToken)
    {
        if (write.Mode == WriteMode.Insert && write.Table.TakesBulk && Encoders() is { } encoders)
            await CopyAsync(rows, encoders, cancellationToken);
        else if (Statement() is { } statement)
            await ExecuteAsync(rows, statement, cancellationToken);
    }

    // Returns null if a column has no binary COPY encoder.
    private List<(int At, CopyEncoder Encode)>? Encoders()
    {
        var encoders = new List<(int, CopyEncoder)>(write.Columns.Count);
        for (var i = 0; i < write.Columns.Count; i++)
        {
            var column = write.Columns[i];
            if (column.Target.IsGenerated)
                continue;
            if (CopyEncoders.For(column.Target, column.Schema) is not { } encode)
                return null;
            encoders.Add((i, encode));
        }

        return encoders.Count == 0 ? null : encoders;
    }

    private async Task CopyAsync(IReadOnlyList<object?[]> rows, List<(int At, CopyEncoder Encode)> columns, CancellationToken cancellationToken)
    {
        var names = string.Join(", ", columns.Select(column => Name(write.Columns[column.At])));
        await using var stream = await transaction.Connection!.BeginRawBinaryCopyAsync(
            $"COPY {write.Table.Name} ({names}) FROM STDIN (FORMAT BINARY)",
            cancellationToken
        );
        try
        {
            using var copy = new CopyRows();
            foreach (var row in rows)
            {
                copy.BeginRow(columns.Count);
                foreach (var (at, encode) in columns)
                {
                    if (row[at] is { } value)
                        copy.Field(encode, value, zone);
                    else
                        copy.Null();
                }

                if (copy.IsFull)
                    await copy.WriteAsync(stream, cancellationToken);
            }

            copy.End();
            await copy.WriteAsync(stream, cancellationToken);
        }
        catch
        {
            // Disposing the stream would complete the partial COPY.
            await stream.CancelAsync();
            throw;
        }
    }

    private async Task ExecuteAsync(IReadOnlyList<object?[]> rows, string statement, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(statement, transaction.Connection, transaction);
        for (var i = 0; i < write.Columns.Count; i++)
        {
            var (target, schema) = write.Columns[i];
            var texts = new string?[rows.Count];
            for (var row = 0; row < texts.Length; row++)
                texts[row] = rows[row][i] is { } value ? PostgreSqlValues.Text(value, schema, target, zone) : null;
            command.Parameters.Add(new NpgsqlParameter { Value = texts, NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.Text });
        }

        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    // Returns null if there is nothing to write.
    private string? Statement()
    {
        var table = write.Table.Name;
        var all = Enumerable.Range(0, write.Columns.Count).ToList();
        var keys = all[..write.Keys.Count];
        var changed = all.Skip(keys.Count).Where(i => write.Columns[i].Target is { IsGenerated: false, IsIdentity: false }).ToList();
        var source = $"unnest({string.Join(", ", all.Select(i => $"${i + 1}"))}) with ordinality as r({string.Join(", ", all.Select(i => $"c{i}"))}, n)";
        switch (write.Mode)
        {
            case WriteMode.Delete:
                return $"delete from {table} t using {source} where {string.Join(" and ", keys.Select(i => $"t.{Name(write.Columns[i])} = {Value(i)}"))}";
            case WriteMode.Update:
                // If the database considers several keys equal, the last row wins.
                List<int> read = [.. keys, .. changed];
                var places = string.Join(", ", keys.Select(i => i + 1));
                var rows =
                    $"select distinct on ({places}) {string.Join(", ", read.Select(i => $"{Value(i)} as v{i}"))} from {source} order by {places}, r.n desc";
                return changed.Count == 0
                    ? null
                    : $"update {table} t set {string.Join(", ", changed.Select(i => $"{Name(write.Columns[i])} = r.v{i}"))} from ({rows}) r where "
                        + $"{string.Join(" and ", keys.Select(i => $"t.{Name(write.Columns[i])} = r.v{i}"))}";
            default:
                var written = all.Where(i => !write.Columns[i].Target.IsGenerated).ToList();
                var numbers = written.Exists(i => write.Columns[i].Target.IsIdentity) ? "overriding system value " : "";
                var insert =
                    $"insert into {table} ({string.Join(", ", written.Select(i => Name(write.Columns[i])))}) {numbers}select "
                    + $"{string.Join(", ", written.Select(Value))} from {source}";
                if (write.Mode == WriteMode.Insert)
                    return insert;
                var change =
                    changed.Count == 0
                        ? "nothing"
                        : $"update set {string.Join(", ", changed.Select(i => $"{Name(write.Columns[i])} = excluded.{Name(write.Columns[i])}"))}";
                return $"{insert} on conflict ({string.Join(", ", keys.Select(i => Name(write.Columns[i])))}) do {change}";
        }
    }

    private string Value(int at) => string.Create(CultureInfo.InvariantCulture, $"r.c{at}{write.Columns[at].Target.Cast}");

    private static string Name(WriteColumn column) => PostgreSqlSink.Quoted(column.Target.Name);
}
