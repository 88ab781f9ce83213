using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Records;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>The sink's rounding, overflow column and absent fields in MariaDB.</summary>
public sealed class MySqlPlainJsonTests(MySqlServer server)
{
    [Fact]
    public async Task Times_and_numbers_are_rounded_and_a_JSON_column_keeps_strings()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int, at datetime, fine datetime(6), price decimal(6,2), f float, j json)");
        await using var sink = await TestSink.StartAsync(database, "epoch.time.unit=seconds");
        await PutAsync(
            sink,
            """{"id":1,"at":"2026-05-04T12:00:00.123Z","fine":"2026-05-04T21:00:00.1234567+09:00","price":21.700000000000003,"f":23.456789123,"j":"offline"}""",
            """{"id":2,"at":"2026-05-04 12:00:00.6","fine":1713763500.25,"price":"1.005","f":1,"j":"7"}"""
        );
        Assert.Empty(sink.Rejected);
        Assert.Equal(
            ["2026-05-04 12:00:00 2026-05-04 12:00:00.123457 21.70 23.4568 \"offline\"", "2026-05-04 12:00:01 2024-04-22 05:25:00.250000 1.01 1 \"7\""],
            await database.QueryAsync("select concat_ws(' ', at, fine, price, f, j) from t order by id")
        );
    }

    [Fact]
    public async Task Compact_dates_are_not_epoch_times()
    {
        var database = await server.CreateDatabaseAsync("create table t (at datetime)");
        await using var sink = await TestSink.StartAsync(database, "epoch.time.unit=seconds");
        await PutAsync(sink, """{"at":"20260504120000"}""", """{"at":"202605041200"}""", """{"at":"260504120000"}""");
        Assert.Equal(Enumerable.Repeat("2026-05-04 12:00:00", 3), await database.QueryAsync("select concat(at) from t"));
    }

    [Fact]
    public async Task Quoted_booleans_and_offsets_are_converted_and_an_invalid_name_overflows()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int, b boolean, at datetime, extra json)");
        await using var sink = await TestSink.StartAsync(database, "overflow.column.name=extra", "auto.evolve=true");
        await PutAsync(sink, """{"id":1,"b":"true","at":"2024/04/22 05:00+09:00"}""", """{"id":2,"b":"false","at":"soon"}""", """{"id":3,"😀":1,"fw":"2"}""");
        Assert.Equal(
            ["1 2024-04-21 20:00:00", "0 soon", "2"],
            await database.QueryAsync("select concat_ws(' ', b, at, fw, json_value(extra, '$.at')) from t order by id")
        );
        Assert.Equal(["2", "3"], await database.QueryAsync("select concat(id) from t where extra is not null order by id"));
    }

    [Theory]
    [InlineData("UTC", 0)]
    [InlineData("Asia/Seoul", 9)]
    public async Task Time_text_has_its_own_zone_or_that_of_the_setting_in_every_column_type(string zone, int hours)
    {
        var database = await server.CreateDatabaseAsync("create table t (id int, a datetime, b timestamp null, c time, d date, extra json)");
        await using var sink = await TestSink.StartAsync(
            database,
            $"db.timezone={zone}",
            "overflow.column.name=extra",
            "connection.sessionVariables=time_zone='-07:00'"
        );
        foreach (var (id, (text, utc)) in TimeTexts.In(hours, isYearFirst: true).Index())
        {
            await PutAsync(sink, $$"""{"id":{{id}},"a":"{{text}}","b":"{{text}}","c":"05:00:00+09:00","d":"2024/04/22 00:00+12:00"}""");
            var times = utc is { } instant ? $"{instant.AddHours(hours):s} {new DateTimeOffset(instant).ToUnixTimeSeconds()} " : "";
            var rows = await database.QueryAsync($"select concat_ws(' ', replace(a, ' ', 'T'), unix_timestamp(b), c, d) from t where id = {id}");
            if (utc is null && sink.Rejected.Exists(rejected => rejected.Offset == id))
                Assert.Empty(rows);
            else
                Assert.Equal($"{text}: {times}{(20 + hours) % 24:00}:00:00 2024-04-22", $"{text}: {Assert.Single(rows)}");
        }
    }

    [Theory]
    [InlineData("double", "\"offline\"")]
    [InlineData("double", "\"NaN\"")]
    [InlineData("int", "24.5")]
    [InlineData("tinyint unsigned", "-1")]
    [InlineData("varchar(3)", "\"abcd\"")]
    [InlineData("char(3)", "\"abcd\"")]
    [InlineData("double", "9007199254740993")]
    [InlineData("datetime", "\"n/a\"")]
    public async Task A_value_that_does_not_fit_is_a_bad_record_unless_it_can_overflow(string type, string json)
    {
        var database = await server.CreateDatabaseAsync($"create table t (id int not null, note text, v {type}, extra json)");
        var record = $$"""{"id":1,"note":"kept","v":{{json}}}""";
        await using var strict = await TestSink.StartAsync(database);
        await PutAsync(strict, record);
        Assert.Contains("overflow.column.name", Assert.Single(strict.Rejected).Reason);

        await using var sink = await TestSink.StartAsync(database, "overflow.column.name=extra");
        await PutAsync(sink, record, """{"id":2,"fw":"2"}""");
        Assert.Equal([$$"""kept {"v":{{json}}}""", """{"fw":"2"}"""], await database.QueryAsync("select concat_ws(' ', note, v, extra) from t order by id"));
    }

    [Theory]
    [LongScenarioData("insert")]
    [InlineData("upsert")]
    [LongScenarioData("update")]
    public async Task Rows_whose_fields_vary_have_the_same_result_as_one_statement_per_row(string mode)
    {
        foreach (var seed in TestSeeds.SlowRange(4))
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"Seed {seed}");
            var database = await server.CreateDatabaseAsync(
                "create table t (id int primary key, a int, b int default 7, c int, d int default (4 + 5))"
                    + (mode == "update" ? "; insert into t (id) values (0), (1), (2), (3), (4)" : "")
            );
            await using var sink = await TestSink.StartAsync(database, $"insert.mode={mode}", "pk.mode=record_value", "pk.fields=id");
            var random = new Random(seed);
            var model = new SparseRows(random, mode);
            for (var put = 0; put < 8; put++)
            {
                await PutAsync(sink, [.. Enumerable.Range(0, random.Next(1, 25)).Select(_ => model.Next())]);
                Assert.Equal(model.Expected, await database.QueryAsync($"select {SparseRows.Columns} from t order by id"));
            }
        }
    }

    [Fact]
    public async Task An_upsert_keeps_an_absent_column_that_a_trigger_fills()
    {
        var database = await server.CreateDatabaseAsync(
            """
            create table t (id int primary key, unit text); insert into t values (1, 'F');
            create trigger fill before insert on t for each row set new.unit = coalesce(new.unit, 'C')
            """
        );
        await using var sink = await TestSink.StartAsync(database, "insert.mode=upsert", "pk.mode=record_value", "pk.fields=id");
        await PutAsync(sink, """{"id":2,"unit":"K"}""", """{"id":1}""", """{"id":3}""");
        Assert.Equal(["1|F", "2|K", "3|C"], await database.QueryAsync("select * from t order by id"));
    }

    [Theory]
    [InlineData("varchar(9)", "\"한'글\"", "\"b\"")]
    [InlineData("bigint unsigned", "18446744073709551615", "18446744073709551614")]
    [InlineData("datetime(3)", "\"2026-05-04T12:00:00.123Z\"", "1713763500123")]
    [InlineData("enum('2','1')", "\"1\"", "\"2\"")]
    public async Task An_upsert_of_varying_fields_keeps_keys_of_any_type_and_automatic_update_times(string type, string first, string second)
    {
        var database = await server.CreateDatabaseAsync(
            $"create table t (id {type} primary key, a int default 7, seen datetime default '2001-01-01' on update now()) charset utf8mb4"
        );
        await using var sink = await TestSink.StartAsync(database, "insert.mode=upsert", "pk.mode=record_value", "pk.fields=id");
        await PutAsync(sink, $$"""{"id":{{first}},"a":1,"seen":"2002-01-01"}""");
        await PutAsync(sink, $$"""{"id":{{second}}}""", $$"""{"id":{{first}},"a":2}""", $$"""{"id":{{first}}}""");
        Assert.Equal(["2|1", "7|0"], await database.QueryAsync("select a, year(seen) > 2002 from t order by a"));
    }

    private static Task PutAsync(TestSink sink, params string[] values) =>
        sink.PutRecordsAsync([
            .. values.Select(json =>
                sink.Record(null) with
                {
                    Value = JsonConverter.WithoutSchemas().ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(json)).Value,
                }
            ),
        ]);
}
