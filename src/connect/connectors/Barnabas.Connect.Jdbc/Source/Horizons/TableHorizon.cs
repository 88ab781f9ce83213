using System.Data.Common;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>Bounds the queries of one table or of the query, so that no row can commit behind the offset. Not thread-safe.</summary>
/// <param name="config">The source's configuration.</param>
/// <param name="dialect">The database dialect.</param>
/// <param name="time">The clock.</param>
/// <param name="warn">Receives the reason why rows can still be missed, or null.</param>
internal sealed class TableHorizon(JdbcSourceConfig config, IDatabaseDialect dialect, TimeProvider time, Action<string?> warn)
{
    private const string DelayKey = "timestamp.delay.interval.ms";

    private readonly IHorizon? _horizon = dialect.Source switch
    {
        PostgreSqlSource => new PostgreSqlHorizon(),
        MySqlSource source => new MySqlHorizon(dialect, source, time),
        SqliteSource => new SqliteHorizon(),
        _ => null,
    };

    private readonly PostgreSqlClock? _clock = dialect.Source is PostgreSqlSource && !config.Values.IsGiven("db.timezone") ? new() : null;
    private ReadBound? _unfinished;

    public HorizonWait Wait { get; } = new(TimeSpan.FromMilliseconds(config.Values.GetInt("poll.interval.ms")), time);

    /// <summary>Returns the bound of the next query, or null if it would have no rows. The bound stays the same until <see cref="Finish"/>.</summary>
    public async Task<ReadBound?> FindAsync(
        DbConnection connection,
        IncrementalQueryCriteria criteria,
        Subquery? query,
        TablePosition position,
        CancellationToken cancellationToken
    )
    {
        var delay = config.Values.GetMilliseconds(DelayKey);
        var end = criteria.HasTime ? await dialect.Source.DelayedNowAsync(connection, delay, cancellationToken) : default;
        if (_unfinished is not null)
            return _unfinished;
        if (_horizon is null || query is null)
        {
            Warn(criteria, _horizon is null ? "the dialect does not show open transactions" : "the query changes data or has several statements");
            return new ReadBound(end);
        }

        var rows = new NewRows(criteria, query, position, await OnColumnClockAsync(connection, criteria, query, end, delay, cancellationToken), delay);
        var horizon = await _horizon.FindAsync(connection, rows, cancellationToken);
        if (horizon != Horizon.NoRows)
            Warn(criteria, horizon.IsIncomplete ? "a read-only server does not show all transactions of its primary" : null);
        Wait.Update(horizon.Blocker);
        return _unfinished = horizon.Bound;
    }

    /// <summary>Records that the bound is no longer needed, because all rows up to it were read or the columns have changed.</summary>
    public void Finish() => _unfinished = null;

    /// <summary>Converts the time of <paramref name="delay"/> ago to the clock of the timestamp column.</summary>
    public async Task<DateTime> OnColumnClockAsync(
        DbConnection connection,
        IncrementalQueryCriteria criteria,
        Subquery? query,
        DateTime instant,
        TimeSpan delay,
        CancellationToken cancellationToken
    ) =>
        _clock is null || query is null || !criteria.HasTime
            ? instant
            : instant + await _clock.ReadOffsetAsync(connection, new NewRows(criteria, query, TablePosition.Start, instant, delay), cancellationToken);

    private void Warn(IncrementalQueryCriteria criteria, string? cause) =>
        warn(
            cause is null || (criteria.HasTime && config.Values.IsGiven(DelayKey))
                ? null
                : $"can miss a row that commits late, because {cause}. Poll by a timestamp, and set {DelayKey} to the duration of the longest transaction"
        );
}
