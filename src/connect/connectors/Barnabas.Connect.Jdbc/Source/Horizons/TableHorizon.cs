using System.Data.Common;
using Barnabas.Connect.Config;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>Bounds the queries of one table or of the query, so that no row can commit behind the offset. Not thread-safe.</summary>
/// <param name="config">The source's configuration.</param>
/// <param name="dialect">The database dialect.</param>
/// <param name="early">The witness of the stored offset, or null.</param>
/// <param name="time">The clock.</param>
/// <param name="warn">Receives a kind of problem, and its description or null.</param>
internal sealed class TableHorizon(JdbcSourceConfig config, IDatabaseDialect dialect, EarlyRows? early, TimeProvider time, Action<string, string?> warn)
{
    private const string DelayKey = "timestamp.delay.interval.ms";
    private const string ZoneKey = "db.timezone";

    // Counting the early rows of a large table gets a tenth of the task's time.
    private const int IntervalPerDuration = 10;
    private static readonly TimeSpan SlowVerification = TimeSpan.FromMilliseconds(200);

    private readonly IHorizon? _horizon = dialect.Source switch
    {
        PostgreSqlSource => new PostgreSqlHorizon(),
        MySqlSource source => new MySqlHorizon(dialect, source, time, config.Values.IsGiven(DelayKey)),
        SqliteSource => new SqliteHorizon(),
        _ => null,
    };

    private readonly ColumnClock _clock = new(early);
    private (long At, TimeSpan Duration) _verified;
    private ReadBound? _unfinished;

    public HorizonWait Wait { get; } = new(TimeSpan.FromMilliseconds(config.Values.GetInt("poll.interval.ms")), time);

    private bool IsVerificationDue =>
        _clock.Early is null || _verified.Duration < SlowVerification || time.GetElapsedTime(_verified.At) >= _verified.Duration * IntervalPerDuration;

    /// <summary>
    /// Returns the position and the bound of the next query. The bound is null if the query would have no rows, and otherwise stays the same until
    /// <see cref="Finish"/>. The position goes back if rows have appeared behind it.
    /// </summary>
    public async Task<(TablePosition Position, ReadBound? Bound)> FindAsync(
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
            return (position, _unfinished);
        var column = ColumnOf(connection, criteria, query, cancellationToken);
        var now = column is null ? new(end, end) : await column.ReadClocksAsync(end);
        if (_horizon is null || query is null)
        {
            WarnOfLateRows(criteria, _horizon is null ? "the dialect does not show open transactions" : "the query changes data or has several statements");
            return (position, new ReadBound(now.Behind));
        }

        var rows = new NewRows(criteria, query, position, column is null ? end : await _clock.ChooseEndAsync(now, column), delay);
        var horizon = await _horizon.FindAsync(connection, rows, cancellationToken);
        Wait.Update(horizon.Blocker);

        var bound = horizon.Bound;
        if (column is null && _clock.Early is not null && ZonelessColumn.IsUsedBy(criteria))
        {
            // The user has set db.timezone since the offset was stored. New rows are safe on that clock, but the offset can be ahead of it.
            var local = WallClock.LowerBound(end, JavaTimeZones.Parse(ZoneKey, config.Values.GetString(ZoneKey))).DateTime;
            (column, now, bound) = (new(connection, criteria, query, cancellationToken), new(local, local), null);
        }

        if (column is not null && IsVerificationDue && await VerifyAsync(now, position, bound, column) is { } from)
            return (new TablePosition(null, EarlyRows.Format(from.AddMicroseconds(-1)), null), null);
        return (position with { Early = _clock.Early }, _unfinished = horizon.Bound);
    }

    /// <summary>Records that the bound is no longer needed, because all rows up to it were read or the columns have changed.</summary>
    public void Finish() => _unfinished = null;

    /// <summary>Moves a position to the instant that the dialect has just returned, on the clock of the timestamp column.</summary>
    public async Task<TablePosition> StartAtAsync(
        DbConnection connection,
        IncrementalQueryCriteria criteria,
        Subquery? query,
        TablePosition position,
        DateTime instant,
        CancellationToken cancellationToken
    )
    {
        if (ColumnOf(connection, criteria, query, cancellationToken) is { } column)
        {
            var now = await column.ReadClocksAsync(instant);
            instant = query is null ? now.Behind : await _clock.ChooseEndAsync(now, column);
            await _clock.VerifyAsync(now, null, new ReadBound(instant), column);
        }

        return position with
        {
            Time = criteria.StartOf(instant),
            Early = _clock.Early,
        };
    }

    // Without a subquery, only the clocks can be read.
    private ZonelessColumn? ColumnOf(DbConnection connection, IncrementalQueryCriteria criteria, Subquery? query, CancellationToken cancellationToken) =>
        ZonelessColumn.IsUsedBy(criteria) && !config.Values.IsGiven(ZoneKey) ? new(connection, criteria, query!, cancellationToken) : null;

    private async Task<DateTime?> VerifyAsync(ClockTimes now, TablePosition position, ReadBound? bound, ZonelessColumn column)
    {
        var start = time.GetTimestamp();
        var from = await _clock.VerifyAsync(now, EarlyRows.ParseTime(position.Time), bound, column);
        _verified = (time.GetTimestamp(), time.GetElapsedTime(start));
        warn(
            "clock",
            _clock.RecentRewind is { } rewind && !config.Values.IsGiven(ZoneKey)
                ? $"has found rows behind its offset, and reads again from {EarlyRows.Format(rewind)}. Rows can repeat, or wait until their time has passed "
                    + "both in UTC and in the server's zone. Set db.timezone to the zone in which the times are written"
                : null
        );
        return from;
    }

    private void WarnOfLateRows(IncrementalQueryCriteria criteria, string cause) =>
        warn(
            "horizon",
            criteria.HasTime && config.Values.IsGiven(DelayKey)
                ? null
                : $"can miss a row that commits late, because {cause}. Poll by a timestamp, and set {DelayKey} to the duration of the longest transaction"
        );
}
