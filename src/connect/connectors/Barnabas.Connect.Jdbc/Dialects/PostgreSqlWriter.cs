using System.Globalization;
using Npgsql;
using NpgsqlTypes;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Writes a batch of rows with one statement. Inserts of simple types use COPY. Other writes send one array per column, which PostgreSQL casts to the
/// column's type, so it accepts any value that it can parse and rejects the rest. If rows lack some columns, one more array has a flag for each row and
/// column.
/// </summary>
internal sealed class PostgreSqlWriter(NpgsqlTransaction transaction, TableWrite write, TimeZoneInfo zone)
{
    // The columns for which an absent value differs from a null.
    private readonly List<int> _flagged =
    [
        .. Enumerable
            .Range(0, write.Columns.Count)
            .Where(at => write.Columns[at].IsSometimesAbsent && (write.Mode != WriteMode.Insert || write.Columns[at].Target.DefaultSql != "NULL")),
    ];

    public async Task WriteAsync(IReadOnlyList<object?[]> rows, CancellationToken cancellationToken)
    {
        if (write.Mode == WriteMode.Insert && write.Table.TakesBulk && _flagged.Count == 0 && Encoders() is { } encoders)
            await CopyAsync(rows, encoders, cancellationToken);
        else if (Statement(rows.Count) is { } statement)
            await ExecuteAsync(rows, statement, cancellationToken);
    }

    public void AddTo(NpgsqlBatch batch, IReadOnlyList<object?[]> rows)
    {
        if (Statement(rows.Count) is not { } statement)
            return;
        var command = new NpgsqlBatchCommand(statement);
        Bind(command.Parameters, rows);
        batch.BatchCommands.Add(command);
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
                    if (row[at] is { } value and not Absent)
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
        Bind(command.Parameters, rows);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private void Bind(NpgsqlParameterCollection parameters, IReadOnlyList<object?[]> rows)
    {
        for (var i = 0; i < write.Columns.Count; i++)
            parameters.Add(PostgreSqlColumnArrays.Of(rows, i, write.Columns[i], zone));
        if (_flagged.Count > 0)
            parameters.Add(new NpgsqlParameter { Value = rows.Select(FlagsOf).ToArray(), NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.Text });
    }

    private string FlagsOf(object?[] row) => string.Create(_flagged.Count, (row, _flagged), static (flags, state) =>
        {
            for (var i = 0; i < flags.Length; i++)
                flags[i] = state.row[state._flagged[i]] is Absent ? '0' : '1';
        });

    // Returns null if there is nothing to write.
    private string? Statement(int rowCount)
    {
        var table = write.Table.Name;
        var all = Enumerable.Range(0, write.Columns.Count).ToList();
        var keys = all[..write.Keys.Count];
        var changed = all.Skip(keys.Count).Where(i => write.Columns[i].Target is { IsGenerated: false, IsIdentity: false }).ToList();
        var source = Source(all);
        switch (write.Mode)
        {
            // Planning the join would take longer than the delete.
            case WriteMode.Delete when rowCount == 1:
                var conditions = keys.Select(i => $"t.{Name(write.Columns[i])} = (${i + 1}[1]){write.Columns[i].Target.Cast}");
                return $"delete from {table} t where {string.Join(" and ", conditions)}";
            case WriteMode.Delete:
                return $"delete from {table} t using {source} where {string.Join(" and ", keys.Select(i => $"t.{Name(write.Columns[i])} = {Value(i)}"))}";
            case WriteMode.Update:
                var rows = _flagged.Count == 0 ? LastRows(keys, changed, source) : MergedRows(keys, changed, source);
                return changed.Count == 0
                    ? null
                    : $"update {table} t set {string.Join(", ", changed.Select(UpdateAssignment))} from ({rows}) r where "
                        + $"{string.Join(" and ", keys.Select(i => $"t.{Name(write.Columns[i])} = r.v{i}"))}";
            default:
                var written = all.Where(i => !write.Columns[i].Target.IsGenerated).ToList();
                var numbers = written.Exists(i => write.Columns[i].Target.IsIdentity) ? "overriding system value " : "";
                var insert =
                    $"insert into {table} as t ({string.Join(", ", written.Select(i => Name(write.Columns[i])))}) {numbers}select "
                    + $"{string.Join(", ", written.Select(InsertedValue))} from {source}";
                if (write.Mode == WriteMode.Insert)
                    return insert;
                var change = changed.Count == 0 ? "nothing" : $"update set {string.Join(", ", changed.Select(i => UpsertAssignment(i, keys)))}";
                return $"{insert} on conflict ({string.Join(", ", keys.Select(i => Name(write.Columns[i])))}) do {change}";
        }
    }

    // The flags are the parameter after the columns.
    private string Source(List<int> columns)
    {
        List<int> read = _flagged.Count == 0 ? columns : [.. columns, write.Columns.Count];
        return $"unnest({string.Join(", ", read.Select(i => $"${i + 1}"))}) with ordinality as r({string.Join(", ", read.Select(i => $"c{i}"))}, n)";
    }

    // If the database considers several keys equal, the last row wins.
    private string LastRows(List<int> keys, List<int> changed, string source)
    {
        var places = string.Join(", ", keys.Select(i => i + 1));
        return $"select distinct on ({places}) {string.Join(", ", keys.Concat(changed).Select(i => $"{Value(i)} as v{i}"))} from {source} order by {places}, r.n desc";
    }

    // Likewise, but the last row that has a column wins.
    private string MergedRows(List<int> keys, List<int> changed, string source)
    {
        var values = changed.Select(i =>
            $"((array_agg(r.c{i} order by r.n desc) filter (where {IsPresent(i)}))[1]){write.Columns[i].Target.Cast} as v{i}, bool_or({IsPresent(i)}) as p{i}"
        );
        var columns = keys.Select(i => $"{Value(i)} as v{i}").Concat(values);
        return $"select {string.Join(", ", columns)} from {source} group by {string.Join(", ", keys.Select(i => i + 1))}";
    }

    private string UpdateAssignment(int at) =>
        $"{Name(write.Columns[at])} = " + (_flagged.Contains(at) ? $"case when r.p{at} then r.v{at} else t.{Name(write.Columns[at])} end" : $"r.v{at}");

    private string InsertedValue(int at) =>
        _flagged.Contains(at) && write.Columns[at].Target is { DefaultSql: not "NULL" } target
            ? $"case when {IsPresent(at)} then {Value(at)} else ({target.DefaultSql}){target.Cast} end"
            : Value(at);

    // ON CONFLICT cannot see the source row, so its flag is found by key. PostgreSQL builds one hash table for each subquery.
    private string UpsertAssignment(int at, List<int> keys)
    {
        var name = Name(write.Columns[at]);
        if (!_flagged.Contains(at))
            return $"{name} = excluded.{name}";
        var key = string.Join(", ", keys.Select(i => $"excluded.{Name(write.Columns[i])}"));
        var lacking = $"select {string.Join(", ", keys.Select(Value))} from {Source(keys)} where not {IsPresent(at)}";
        return $"{name} = case when ({key}) in ({lacking}) then t.{name} else excluded.{name} end";
    }

    private string IsPresent(int at) => _flagged.IndexOf(at) is >= 0 and var flag ? $"substr(r.c{write.Columns.Count}, {flag + 1}, 1) = '1'" : "true";

    private string Value(int at) => string.Create(CultureInfo.InvariantCulture, $"r.c{at}{write.Columns[at].Target.Cast}");

    private static string Name(WriteColumn column) => PostgreSqlSink.Quoted(column.Target.Name);
}
