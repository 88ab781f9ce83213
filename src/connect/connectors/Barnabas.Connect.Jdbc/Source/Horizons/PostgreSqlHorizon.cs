using System.Data;
using System.Data.Common;
using Barnabas.Connect.Errors;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>
/// Samples the highest committed value, and then the open transactions. Only those can still commit a lower value, so the rows up to a sample are complete
/// once its transactions have ended. A sample waits for no later transaction, so a table whose writers always overlap makes progress.
/// </summary>
internal sealed class PostgreSqlHorizon : IHorizon
{
    // The sequences that a column of that name owns or has in its default, in the tables that this transaction has read.
    private const string CachedSequenceQuery = """
        select seqrelid::regclass::text, seqcache from pg_sequence
        where seqcache > 1 and exists (
          select from pg_locks l join pg_attribute c on c.attrelid = l.relation and c.attname = $1
          where l.pid = pg_backend_pid() and (
            exists (
              select from pg_depend
              where classid = 'pg_class'::regclass and objid = seqrelid and refobjid = c.attrelid and refobjsubid = c.attnum)
            or exists (
              select from pg_attrdef a join pg_depend d on d.classid = 'pg_attrdef'::regclass and d.objid = a.oid
              where a.adrelid = c.attrelid and a.adnum = c.attnum and d.refclassid = 'pg_class'::regclass and d.refobjid = seqrelid)))
        """;

    private DbConnection? _connection;
    private (ReadBound Bound, PostgreSqlTransactions Open)? _waiting;

    public async Task<Horizon> FindAsync(DbConnection connection, NewRows rows, CancellationToken cancellationToken)
    {
        // Virtual transaction IDs do not survive a restart of the server.
        if (connection != _connection)
            (_connection, _waiting) = (connection, null);

        // The transaction keeps the locks of the first query, which show the second one the tables behind a view or query. It is rolled back.
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = $"SELECT max({rows.Column})::text {rows.From(command)}";
        if (await command.ExecuteScalarAsync(cancellationToken) is not string highest)
        {
            _waiting = null;
            return Horizon.NoRows;
        }

        if (!rows.Criteria.HasTime)
            await RequireOrderedIdsAsync(connection, rows.Criteria, cancellationToken);
        var open = await PostgreSqlTransactions.ReadAsync(connection, rows.Criteria.HasTime, cancellationToken);
        return Advance(new ReadBound(rows.End, highest, IsInclusive: true), open, rows);
    }

    private static async Task RequireOrderedIdsAsync(DbConnection connection, IncrementalQueryCriteria criteria, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = CachedSequenceQuery;
        criteria.Dialect.AddText(command, criteria.IncrementingColumn!);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        if (await reader.ReadAsync(cancellationToken))
        {
            throw new ConnectException(
                $"Polling by {criteria.IncrementingColumn} would miss rows, because each session takes {reader.GetInt64(1)} IDs in advance and can use them "
                    + $"at any time. Run ALTER SEQUENCE {reader.GetString(0)} CACHE 1."
            );
        }
    }

    private Horizon Advance(ReadBound sample, PostgreSqlTransactions open, NewRows rows)
    {
        if (open.FindBlocker(open) is not { } newBlocker)
        {
            _waiting = null;
            return new(sample);
        }

        var (waiting, earlier) = _waiting ??= (sample, open);
        if (open.FindBlocker(earlier) is { } blocker)
            return new(BeforeOldestStart(sample, open, rows), blocker);
        _waiting = (sample, open);
        return new(waiting, newBlocker);
    }

    // Rows that are older than every open transaction need not wait. A column without a time zone can be up to a day behind that time.
    private static ReadBound? BeforeOldestStart(ReadBound sample, PostgreSqlTransactions open, NewRows rows)
    {
        if (!rows.Criteria.HasTime || open.OldestStart is not { } start)
            return null;
        var hasZone = rows.Criteria.TimeType == "timestamptz" || rows.Criteria.TimeType.EndsWith("with time zone", StringComparison.Ordinal);
        var end = start - rows.Delay - (hasZone ? TimeSpan.Zero : TimeSpan.FromDays(1));
        return end < sample.End ? sample with { End = end } : sample;
    }
}
