using System.Data.Common;
using System.Globalization;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The state of a session, and the statements that make it independent of the server's defaults.</summary>
/// <param name="UtcNow">The server's current time.</param>
/// <param name="Offset">The fixed UTC offset at which the session reads and writes TIMESTAMP values.</param>
/// <param name="MaxPacketBytes">The value of <c>max_allowed_packet</c>.</param>
/// <param name="Setback">
/// The amount by which the server's local time will be set back if the current local time will be repeated, or by which it advanced during the source's
/// delay; otherwise zero.
/// </param>
internal sealed record MySqlSession(DateTime UtcNow, TimeSpan Offset, long MaxPacketBytes, TimeSpan Setback)
{
    /// <summary>Lifts <c>sql_select_limit</c>, which would silently truncate a result.</summary>
    public const string LiftSelectLimit = "SET sql_select_limit = 18446744073709551615";

    // A zone with daylight saving time shows two instants as the same TIMESTAMP text, so the session uses the zone's current offset instead.
    // NOW(), column defaults and triggers then still see the same local time as in any other session.
    // The first SET of the setback finds its size within the next three hours. The second keeps it if the transition is at most that far away, plus a minute.
    private const string FixOffset = """
        SET @barnabas_setback = GREATEST(0, 10800 - TIMESTAMPDIFF(SECOND, NOW(), FROM_UNIXTIME(UNIX_TIMESTAMP() + 10800))) + 60;
        SET @barnabas_setback = GREATEST(0, @barnabas_setback - TIMESTAMPDIFF(SECOND, NOW(), FROM_UNIXTIME(UNIX_TIMESTAMP() + @barnabas_setback))),
            time_zone = CONCAT(IF(NOW() < UTC_TIMESTAMP(), '-', '+'), TIME_FORMAT(SEC_TO_TIME(ABS(TIMESTAMPDIFF(SECOND, UTC_TIMESTAMP(), NOW()))), '%H:%i'));
        SELECT UTC_TIMESTAMP(6), TIMESTAMPDIFF(SECOND, UTC_TIMESTAMP(), NOW()), @@max_allowed_packet,
            CAST(GREATEST(COALESCE(@barnabas_setback, 0), COALESCE(@barnabas_advance, 0)) AS SIGNED)
        """;

    // Without autocommit, every poll would see the first snapshot. A task that waits for Kafka stops reading in the middle of a result.
    // ORDER BY must compare whole keys, as WHERE does.
    private const string Defaults = $"""
        SET NAMES utf8mb4;
        {LiftSelectLimit};
        SET autocommit = 1, @barnabas_time_zone = @@time_zone,
            net_write_timeout = CAST(GREATEST(@@net_write_timeout, 3600) AS UNSIGNED), max_sort_length = CAST(GREATEST(@@max_sort_length, 8192) AS UNSIGNED);
        SELECT @@sql_mode
        """;

    // A source's offset can be a zero date, which these modes reject in a comparison.
    private static readonly string[] ZeroDateModes = ["NO_ZERO_DATE", "NO_ZERO_IN_DATE", "TRADITIONAL"];

    /// <summary>Prepares a new connection.</summary>
    public static async Task InitializeAsync(DbConnection connection, MySqlOptions options, bool isReadOnly, CancellationToken cancellationToken)
    {
        if (options.SessionVariables is { } variables)
            await ExecuteAsync(connection, "SET " + variables, cancellationToken);
        if (options.SessionTimeZone is { } zone)
            await ExecuteAsync(connection, "SET time_zone = " + MySqlText.Literal(zone), cancellationToken);
        if (isReadOnly)
            await ExecuteAsync(connection, "SET SESSION TRANSACTION READ ONLY", cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = Defaults;
        var modes = ((string)(await command.ExecuteScalarAsync(cancellationToken))!).Split(',').Except(ZeroDateModes);
        await ExecuteAsync(connection, "SET sql_mode = " + MySqlText.Literal(string.Join(',', modes)), cancellationToken);
    }

    /// <summary>Sets <c>sql_mode</c>, fixes the session's UTC offset until the next refresh, and returns the session's state. Takes one round trip.</summary>
    public static Task<MySqlSession> RefreshForWriteAsync(DbConnection connection, string sqlMode, CancellationToken cancellationToken) =>
        RefreshAsync(connection, $"SET sql_mode = '{sqlMode}', time_zone = @barnabas_time_zone; {FixOffset}", cancellationToken);

    /// <summary>
    /// Pins the session's UTC offset until the next refresh. Returns the session state for a query that reads only rows older than the given delay.
    /// </summary>
    public static Task<MySqlSession> RefreshForReadAsync(DbConnection connection, TimeSpan delay, CancellationToken cancellationToken)
    {
        // Clocks may have advanced during the delay, so that the delayed instant had a smaller offset.
        var seconds = (long)Math.Ceiling(Math.Max(0, delay.TotalSeconds));
        var advance = string.Create(
            CultureInfo.InvariantCulture,
            $"SET @barnabas_advance = TIMESTAMPDIFF(SECOND, FROM_UNIXTIME(UNIX_TIMESTAMP() - {seconds}), NOW()) - {seconds}"
        );
        return RefreshAsync(connection, $"SET time_zone = @barnabas_time_zone; {advance}; {FixOffset}", cancellationToken);
    }

    /// <summary>Returns the name of the session's original time zone if its UTC offset has changed within the last year; otherwise null.</summary>
    public static async Task<string?> FindChangingZoneAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = """
            SELECT IF(COUNT(DISTINCT TIMESTAMPDIFF(SECOND, instant, CONVERT_TZ(instant, '+00:00', @barnabas_time_zone))) > 1,
                CAST(@barnabas_time_zone AS CHAR), NULL)
            FROM (SELECT UTC_TIMESTAMP() AS instant UNION SELECT UTC_TIMESTAMP() - INTERVAL 4 MONTH UNION SELECT UTC_TIMESTAMP() - INTERVAL 8 MONTH) samples
            """;
        return await command.ExecuteScalarAsync(cancellationToken) as string;
    }

    public static async Task ExecuteAsync(DbConnection connection, string statement, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = statement;
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private static async Task<MySqlSession> RefreshAsync(DbConnection connection, string statements, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = statements;
        await using var reader = (MySqlDataReader)await command.ExecuteReaderAsync(cancellationToken);
        while (!await reader.ReadAsync(cancellationToken))
            if (!await reader.NextResultAsync(cancellationToken))
                throw new IOException("The server did not return the session's state.");
        var now = DateTime.SpecifyKind(reader.GetDateTime(0), DateTimeKind.Utc);
        return new(now, TimeSpan.FromSeconds(reader.GetInt64(1)), reader.GetInt64(2), TimeSpan.FromSeconds(reader.GetInt64(3)));
    }
}
