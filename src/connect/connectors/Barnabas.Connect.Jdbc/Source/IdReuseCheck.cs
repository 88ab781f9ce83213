using System.Data.Common;
using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>
/// Notices that an auto-increment column gives new rows IDs at or below the offset, as after <c>TRUNCATE</c> or a restore. No poll would return those rows.
/// Not thread-safe.
/// </summary>
internal sealed partial class IdReuseCheck(IDatabaseDialect dialect, TableId table, string connector)
{
    private const string SequenceQuery = """
        select case when has_sequence_privilege(seqrelid, 'select, usage') then pg_sequence_last_value(seqrelid) end, seqcache,
          pg_relation_filenode(seqrelid)::int8, pg_relation_filenode($1::regclass)::int8
        from pg_sequence where seqrelid = pg_get_serial_sequence($1, $2)::regclass
        """;

    private (long Offset, long? Top)? _previous;
    private Counter? _counter;
    private DbConnection? _connection;

    private string Remedy => $"To read the table again, stop the connector and reset its offsets with DELETE /connectors/{connector}/offsets";

    /// <summary>Returns the reason why rows may be missed, or null.</summary>
    /// <exception cref="ConnectException">IDs are reused.</exception>
    public async Task<string?> CheckAsync(DbConnection connection, string column, long? position, CancellationToken cancellationToken)
    {
        // Another server has other files.
        if (connection != _connection)
            (_connection, _counter) = (connection, null);
        var counter = dialect.Source is PostgreSqlSource ? await ReadSequenceAsync(connection, column, cancellationToken) : null;
        var warning = position is { } offset ? await CompareAsync(connection, column, offset, counter, cancellationToken) : null;
        if (position is null)
            _counter = counter;
        return counter is { Cache: > 1 }
            ? $"can miss rows, because the sequence of {column} gives each session {counter.Cache} IDs in advance. Alter it to CACHE 1, or poll by a timestamp"
            : warning;
    }

    [GeneratedRegex(@"^\).*? AUTO_INCREMENT=(\d{1,18})\b", RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex NextAutoIncrement();

    private async Task<string?> CompareAsync(DbConnection connection, string column, long offset, Counter? counter, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        var quoted = dialect.Quote(column);
        command.CommandText = $"SELECT MAX({quoted}) FROM {dialect.Quote(table)} WHERE {quoted} <= {dialect.AddParameter(command, offset)}";
        if (await command.ExecuteScalarAsync(cancellationToken) is not ({ } value and not DBNull))
        {
            _previous = (offset, null);
            return null;
        }

        var top = Convert.ToInt64(value, CultureInfo.InvariantCulture);
        var last = top < offset && dialect.Source is MySqlSource ? await ReadAutoIncrementAsync(connection, cancellationToken) : counter?.Last;
        var isBehind = top < offset && last >= top && last < offset;
        var hasAppeared =
            _previous is var (previousOffset, previousTop) && previousOffset == offset && !(previousTop >= top) && !(top < offset && last >= offset);
        var reason = $"New rows of {table} reuse IDs at or below the offset {offset}, so the source cannot find them. {Remedy}.";
        if (isBehind || hasAppeared)
            throw new ConnectException(reason);
        if (_counter is not null && counter?.IsRestartOf(_counter) == true)
            throw new ConnectException($"{reason} If the table and its sequence were only rewritten, restart the task instead.");
        (_previous, _counter) = ((offset, top), counter);
        return top < offset && last is null
            ? $"has the offset {offset}, but the table no longer has that ID. If its IDs were reset, new rows up to the offset are missed. {Remedy}"
            : null;
    }

    private async Task<Counter?> ReadSequenceAsync(DbConnection connection, string column, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = SequenceQuery;
        dialect.AddParameter(command, dialect.Quote(table));
        dialect.AddParameter(command, column);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        return await reader.ReadAsync(cancellationToken) ? new(reader[0] as long?, reader.GetInt64(1), reader[2] as long?, reader[3] as long?) : null;
    }

    // MySQL caches the value in information_schema for a day.
    private async Task<long?> ReadAutoIncrementAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = $"SHOW CREATE TABLE {dialect.Quote(table)}";
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        return await reader.ReadAsync(cancellationToken) && NextAutoIncrement().Match(MySqlText.Read(reader, 1)) is { Success: true } next
            ? long.Parse(next.Groups[1].ValueSpan, CultureInfo.InvariantCulture) - 1
            : null;
    }

    // The last ID is null without a privilege on the sequence. A partitioned table has no file.
    private sealed record Counter(long? Last, long Cache, long? SequenceFile, long? TableFile)
    {
        // TRUNCATE with RESTART IDENTITY, and re-creating the table, replace both files.
        public bool IsRestartOf(Counter earlier) => SequenceFile != earlier.SequenceFile && TableFile != earlier.TableFile;
    }
}
