using System.Globalization;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Tests;

public sealed class DaylightSavingTests(MySqlServer server)
{
    // 2024-10-27T01:00:00Z, when clocks in Berlin were set back from 03:00 to 02:00.
    private const int Transition = 1729990800;

    // 2024-03-31T01:00:00Z, when they advanced from 02:00 to 03:00.
    private const int SpringTransition = 1711846800;

    private static readonly string Berlin = $"""
        replace into mysql.time_zone values (1, 'N'); replace into mysql.time_zone_name values ('Test/Berlin', 1);
        replace into mysql.time_zone_transition_type values (1, 0, 3600, 0, 'CET'), (1, 1, 7200, 1, 'CEST');
        replace into mysql.time_zone_transition values (1, {SpringTransition}, 1), (1, {Transition}, 0)
        """;

    [Theory]
    [InlineData("batch.max.rows=10")]
    [InlineData("db.timezone=Europe/Berlin")]
    public async Task No_DATETIME_row_is_lost_when_an_hour_is_repeated(string setting)
    {
        var database = await server.CreateDatabaseAsync($"{Berlin}; create table t (id int primary key, at datetime not null)");
        IReadOnlyDictionary<string, object?>? offset = null;
        Assert.Equal("1", await WriteAndPollAsync(1, minutes: -70));
        Assert.Equal("", await WriteAndPollAsync(2, minutes: -30));
        Assert.Equal("3", await WriteAndPollAsync(3, minutes: 10));
        Assert.Equal("2,4", await WriteAndPollAsync(4, minutes: 40));

        async Task<string> WriteAndPollAsync(int id, int minutes)
        {
            var now = Transition + (minutes * 60);
            await database.QueryAsync($"set time_zone = 'Test/Berlin'; insert into t values ({id}, from_unixtime({now - 5}))");
            var clock = $"connection.sessionVariables=timestamp={now},time_zone='Test/Berlin'";
            await using var source = await TestSource.ResumeAsync(database, offset, "mode=timestamp", "timestamp.column.name=at", setting, clock);
            await source.PollAsync();
            offset = source.Records.Count > 0 ? source.Records[^1].SourceOffset : offset;
            return await source.ReadColumnAsync("id", 0);
        }
    }

    [Theory]
    [InlineData("batch.max.rows=10")]
    [InlineData("db.timezone=Europe/Berlin")]
    public async Task The_timestamp_delay_interval_still_applies_when_daylight_saving_time_skips_an_hour(string setting)
    {
        var database = await server.CreateDatabaseAsync(
            $"""
            {Berlin}; create table t (id int primary key, at datetime not null);
            insert into t values (1, '2024-03-31 01:58:00'), (2, '2024-03-31 01:59:58'), (3, '2024-03-31 03:00:01')
            """
        );
        foreach (var (seconds, expected) in new[] { (5, "1"), (62, "1,2,3") })
        {
            var clock = $"connection.sessionVariables=timestamp={SpringTransition + seconds},time_zone='Test/Berlin'";
            await using var source = await TestSource.StartAsync(
                database,
                "mode=timestamp",
                "timestamp.column.name=at",
                "timestamp.delay.interval.ms=60000",
                setting,
                clock
            );
            await source.PollAsync();
            Assert.Equal(expected, await source.ReadColumnAsync("id", 0));
        }
    }

    // In the named zone, the server would send both rows as 02:30 and compare them as equal.
    [Fact]
    public async Task TIMESTAMP_rows_in_a_repeated_hour_keep_their_instants_and_order()
    {
        var database = await server.CreateDatabaseAsync(
            $"""
            {Berlin}; create table t (id int primary key, at timestamp not null);
            insert into t values (2, from_unixtime({Transition - 1800})), (1, from_unixtime({Transition + 1800}))
            """
        );
        string[] settings = ["mode=timestamp", "timestamp.column.name=at", "connection.sessionVariables=time_zone='Test/Berlin'"];
        await using var source = await TestSource.StartAsync(database, settings);
        var transition = DateTime.UnixEpoch.AddSeconds(Transition);
        Assert.Equal([transition.AddMinutes(-30), transition.AddMinutes(30)], (await source.ReadAsync(2)).Select(row => (DateTime)row.Get("at")!));
        await using var resumed = await TestSource.ResumeAsync(database, source.Records[0].SourceOffset, settings);
        await resumed.PollAsync();
        await resumed.PollAsync();
        Assert.Equal("1", await resumed.ReadColumnAsync("id", 0));
    }

    [Fact]
    public async Task The_documented_CONVERT_TZ_expression_gives_a_view_the_local_time_in_both_seasons()
    {
        var database = await server.CreateDatabaseAsync(
            $"""
            {Berlin}; create table events (ts timestamp not null);
            insert into events values (from_unixtime({Transition - 9000})), (from_unixtime({Transition + 77400}));
            create view t as
            select date_format(CONVERT_TZ('1970-01-01' + INTERVAL UNIX_TIMESTAMP(ts) SECOND, '+00:00', 'Test/Berlin'), '%d %H:%i') as at from events
            """
        );
        await using var source = await TestSource.StartAsync(database, "query.suffix=order by at", "connection.sessionVariables=time_zone='Test/Berlin'");
        Assert.Equal("27 00:30,27 23:30", await source.ReadColumnAsync("at", 2));
    }

    [Theory]
    [InlineData("Test/Berlin", 1, "tables=", "query=select date(ts) as day from t")]
    [InlineData("Test/Berlin", 1, "table.types=table,view")]
    [InlineData("Test/Berlin", 0)]
    [InlineData("+09:00", 0, "tables=", "query=select date(ts) as day from t")]
    public async Task A_source_that_reads_a_query_or_views_warns_once_if_the_zone_has_daylight_saving_time(string zone, int warnings, params string[] settings)
    {
        var database = await server.CreateDatabaseAsync(
            $"{Berlin}; create table t (ts timestamp not null); insert into t values (now()); create view v as select date(ts) as day from t"
        );
        await using var source = await TestSource.StartAsync(
            database,
            [$"tables={database.Name}.t,{database.Name}.v", .. settings, $"connection.sessionVariables=timestamp={Transition},time_zone='{zone}'"]
        );
        await source.ReadAsync(2);
        Assert.Equal(warnings, source.Log.Warnings.Count(message => message.Contains($"SECOND, '+00:00', '{zone}')", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Europe/Berlin", "2024-03-31 02:30", "2024-03-31 01:30")]
    [InlineData("Europe/Berlin", "2024-10-27 02:30", "2024-10-27 01:30")]
    [InlineData("Europe/Berlin", "2024-10-27 01:30", "2024-10-26 23:30")]
    [InlineData("Europe/Dublin", "2024-03-31 01:30", "2024-03-31 01:30")]
    [InlineData("Europe/Dublin", "2024-10-27 01:30", "2024-10-27 01:30")]
    [InlineData("Europe/Moscow", "2011-03-27 02:30", "2011-03-26 23:30")]
    [InlineData("America/Santiago", "2030-04-06 12:00", "2030-04-06 15:00")]
    public void InstantOf_shifts_a_time_in_a_DST_gap_forward_and_picks_the_later_instant_in_a_DST_overlap(string zone, string local, string utc) =>
        Assert.Equal(
            DateTime.Parse(utc, CultureInfo.InvariantCulture),
            WallClock.InstantOf(DateTime.Parse(local, CultureInfo.InvariantCulture), TimeZoneInfo.FindSystemTimeZoneById(zone))
        );
}
