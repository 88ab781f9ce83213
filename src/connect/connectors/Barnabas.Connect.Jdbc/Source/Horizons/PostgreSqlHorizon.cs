using System.Data;
using System.Data.Common;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>
/// Samples the highest committed value, and then the open transactions. Only those can still commit a lower value, so the rows up to a sample are complete
/// once its transactions have ended. A sample waits for no later transaction, so a table whose writers always overlap makes progress.
/// </summary>
internal sealed class PostgreSqlHorizon : IHorizon
{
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

        var open = await PostgreSqlTransactions.ReadAsync(connection, rows.Criteria.HasTime, cancellationToken);
        return Advance(new ReadBound(rows.End, highest, IsInclusive: true), open, rows) with { IsIncomplete = open.IsStandby && rows.Criteria.HasTime };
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
        var end = start - rows.Delay - (PostgreSqlClock.HasZone(rows.Criteria.TimeType) ? TimeSpan.Zero : TimeSpan.FromDays(1));
        return end < sample.End ? sample with { End = end } : sample;
    }
}
