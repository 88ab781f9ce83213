using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;
using Barnabas.Tests.Support;
using Microsoft.Data.Sqlite;

namespace Barnabas.Connect.Tests;

/// <summary>The JDBC sink's rounding, overflow column, epoch units and absent fields.</summary>
public sealed class JdbcPlainJsonTests(PostgreSql server) : IDisposable
{
    private static readonly (string, string) Overflow = ("overflow.column.name", "extra");
    private static readonly Schema Position = SchemaBuilder.Struct().Field("lat", Schema.Int32).Optional().Build();
    private static readonly Schema Reading = SchemaBuilder.Struct().Field("id", Schema.Int32).Field("gps", Position).Build();

    private readonly string _file = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());

    public void Dispose() => System.IO.File.Delete(_file);

    [Theory]
    [InlineData("timestamptz", "\"2026-05-04T12:00:00.1234567Z\"", "2026-05-04 12:00:00.123457+00", 1)]
    [InlineData("timestamptz", "\"2026-05-04T21:00:00.123456789+09:00\"", "2026-05-04 12:00:00.123457+00", 1)]
    [InlineData("timestamptz", "\"9999-12-31T23:59:59.9999999Z\"", "9999-12-31 23:59:59.999999+00", 1)]
    [InlineData("timestamptz", "\"2026-05-04T12:00:00.1230000Z\"", "2026-05-04 12:00:00.123+00", 0)]
    [InlineData("timestamptz", "\"infinity\"", "infinity", 0)]
    [InlineData("timestamptz", "\"1713763500123\"", "2024-04-22 05:25:00.123+00", 0)]
    [InlineData("timestamp(0)", "\"2026-05-04 23:59:59.5\"", "2026-05-05 00:00:00", 1)]
    [InlineData("timestamp(0)", "1713763500600", "2024-04-22 05:25:01", 1)]
    [InlineData("time(0)", "\"12:00:00.6\"", "12:00:01", 1)]
    [InlineData("numeric(6,2)", "21.700000000000003", "21.70", 1)]
    [InlineData("numeric(6,2)", "\"-021.705\"", "-21.71", 1)]
    [InlineData("numeric(5,2)[]", "[null,1.255]", "{NULL,1.26}", 1)]
    [InlineData("real", "23.456789123", "23.456789", 1)]
    [InlineData("real", "21.7", "21.7", 0)]
    [InlineData("real", "1e-60", "0", 1)]
    [InlineData("float8", "9007199254740994", "9.007199254740994e+15", 0)]
    [InlineData("float8", "\"NaN\"", "NaN", 0)]
    [InlineData("int", "24.0", "24", 0)]
    [InlineData("bool", "\"yes\"", "true", 0)]
    [InlineData("jsonb", "\"offline\"", "\"offline\"", 0)]
    [InlineData("jsonb", "\"7\"", "\"7\"", 0)]
    [InlineData("jsonb", "\"{\\\"a\\\":1}\"", "{\"a\": 1}", 0)]
    [InlineData("jsonb", "\"[broken\"", "\"[broken\"", 0)]
    public async Task A_value_is_converted_and_rounding_is_logged_once(string type, string json, string expected, int warnings)
    {
        var (url, database) = await CreateAsync($"create table t(v {type})");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false);
        await PutAsync(sink, $$"""{"v":{{json}}}""");
        await PutAsync(sink, $$"""{"v":{{json}},"other":null}""");
        Assert.Equal($"{expected};{expected}", await RowsAsync(database, "v::text"));
        Assert.Equal(warnings, sink.Log.Warnings.Count(line => line.Contains("column v of t rounds", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("int", "24.5")]
    [InlineData("smallint", "40000")]
    [InlineData("numeric(4,2)", "99.999")]
    [InlineData("real", "1e300")]
    [InlineData("real", "16777217")]
    [InlineData("float8", "9007199254740993")]
    [InlineData("float8", "1234567890123456800")]
    [InlineData("float8", "\"18446744073709551617\"")]
    [InlineData("numeric(2,-3)", "12345")]
    [InlineData("bool", "\"maybe\"")]
    [InlineData("float8", "\"offline\"")]
    [InlineData("float8", "\"\"")]
    [InlineData("float8", "\"12 V\"")]
    [InlineData("float8", "{\"a\": 1}")]
    [InlineData("varchar(3)", "\"abcd\"")]
    [InlineData("\"char\"", "\"ab\"")]
    [InlineData("date", "\"2026-05-04T12:00:00Z\"")]
    [InlineData("timestamptz", "\"n/a\"")]
    [InlineData("uuid", "\"x\"")]
    [InlineData("int[]", "[1, \"x\"]")]
    public async Task A_value_that_does_not_fit_is_a_bad_record_unless_it_can_overflow(string type, string json)
    {
        var (url, database) = await CreateAsync($"create table t(id int, note text, v {type}, extra jsonb)");
        string[] records = ["""{"id":1}""", $$"""{"id":2,"note":"kept","v":{{json}}}""", """{"id":3}"""];
        await using (var strict = await JdbcSink.StartAsync(url, isTolerant: true))
        {
            await PutAsync(strict, records);
            Assert.Contains("overflow.column.name", Assert.Single(strict.Rejected).Reason);
        }

        await PostgreSql.ExecuteAsync(database, "truncate t");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, Overflow);
        await PutAsync(sink, records);
        Assert.Equal("1;2 kept t;3", await RowsAsync(database, $$"""concat_ws(' ', id, note, v, extra = '{"v":{{json}}}')"""));
    }

    [Fact]
    public async Task A_value_that_only_the_database_can_judge_is_a_bad_record_despite_an_overflow_column()
    {
        var (url, database) = await CreateAsync("create type mood as enum ('ok'); create table t(v mood, extra jsonb)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, Overflow);
        await PutAsync(sink, """{"v":"other"}""", """{"v":"ok"}""");
        Assert.Contains("22P02", Assert.Single(sink.Rejected).Reason);
        Assert.Equal("ok", await RowsAsync(database, "concat(v, extra)"));
    }

    [Fact]
    public async Task A_value_with_a_schema_is_not_rounded_except_below_milliseconds()
    {
        var (url, database) = await CreateAsync("create table t(f float8, r real, n numeric(4,2), s timestamp(0), ms timestamp(3))");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true);
        await sink.PutAsync(
            "t",
            JdbcSink.Row(("f", Schema.Int64, 9007199254740993L)),
            JdbcSink.Row(("r", Schema.Float64, 0.123456789)),
            JdbcSink.Row(("n", Schema.Float64, 1.255)),
            JdbcSink.Row(("s", LogicalTypes.TimestampSchema, DateTime.UnixEpoch.AddMilliseconds(1))),
            JdbcSink.Row(("n", Schema.Float64, 1.25), ("ms", Schema.String, "2024-01-01 00:00:00.1231"))
        );
        Assert.Equal([0L, 1, 2, 3], sink.Rejected.Select(row => row.Offset));
        Assert.Equal("1.25 2024-01-01 00:00:00.123", await RowsAsync(database, "concat_ws(' ', n, ms)"));
    }

    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    public async Task A_key_is_neither_rounded_nor_moved(string mode)
    {
        var (url, database) = await CreateAsync("create table t(at timestamptz primary key, v int not null, extra jsonb)");
        await using var sink = await JdbcSink.StartAsync(url, true, ("insert.mode", mode), ("pk.mode", "record_value"), ("pk.fields", "at"), Overflow);
        await PutAsync(
            sink,
            """{"at":"2026-05-04T12:00:00.1234560Z","v":1}""",
            """{"at":"2026-05-04T12:00:00.1234561Z","v":2}""",
            """{"at":"soon","v":3}""",
            """{"v":4}""",
            """{"at":"2026-05-05T12:00:00Z","v":"x"}""",
            """{"at":"2026-05-06T12:00:00Z","v":6}"""
        );
        Assert.Equal([1L, 2, 3, 4], sink.Rejected.Select(row => row.Offset));
        Assert.Equal("1;6", await RowsAsync(database, "v::text"));
    }

    [Fact]
    public async Task A_field_without_a_column_is_never_skipped()
    {
        var (url, database) = await CreateAsync("create table t(id int)");
        string[] records = ["""{"id":1}""", """{"id":2,"firmware":"2.0"}"""];
        await using var failing = await JdbcSink.StartAsync(url, isTolerant: false);
        Assert.Contains("auto.evolve", (await Assert.ThrowsAsync<ConnectException>(() => PutAsync(failing, records))).Message);

        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("errors.tolerance", "all"));
        var error = await Assert.ThrowsAsync<RetriableException>(() => PutAsync(sink, records));
        Assert.Contains("overflow.column.name", error.Message);
        await PostgreSql.ExecuteAsync(database, error.Message[error.Message.IndexOf("ALTER TABLE", StringComparison.Ordinal)..]);
        await PutAsync(sink, records);
        Assert.Empty(sink.Rejected);
        Assert.Equal("1;2 2.0", await RowsAsync(database, "concat_ws(' ', id, firmware)"));

        await using var lettering = await JdbcSink.StartAsync(url, true, ("errors.tolerance", "all"), ("errors.deadletterqueue.topic.name", "dead"));
        await PutAsync(lettering, """{"id":3,"rssi":1}""");
        Assert.Contains("auto.evolve", Assert.Single(lettering.Rejected).Reason);
    }

    [Fact]
    public async Task The_overflow_column_is_created_and_keeps_unknown_fields_until_they_get_a_column()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", "true"), Overflow);
        await PutAsync(sink, """{"id":1,"t":20}""", """{"id":2,"t":"n/a","fw":[2],"extra":1,"none":null}""", """{"id":3,"t":1,"T":2}""");
        await PostgreSql.ExecuteAsync(database, "alter table t add fw text");
        await PutAsync(sink, """{"id":4,"fw":"3"}""");
        await sink.PutAsync(
            "t",
            JdbcSink.Row(("id", Schema.Int32, 5), ("t", Schema.String, "n/a"), ("day", LogicalTypes.DateBuilder().Build(), DateTime.UnixEpoch))
        );
        Assert.Equal(
            """1 20;2 {"t": "n/a", "fw": [2], "extra": 1};3 1 {"T": 2};4 3;5 {"t": "n/a", "day": "1970-01-01"}""",
            await RowsAsync(database, "concat_ws(' ', id, t.t, fw, extra)")
        );
    }

    [Fact]
    public async Task With_auto_evolve_only_fields_that_cannot_get_a_column_overflow()
    {
        var (url, database) = await CreateAsync("create table t(id int)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.evolve", "true"), Overflow);
        await PutAsync(sink, """{"id":1}""", """{"id":2,"fw":"2","":3}""");
        Assert.Equal("""1;2 2 {"": 3}""", await RowsAsync(database, "concat_ws(' ', id, fw, extra)"));
    }

    [Theory]
    [InlineData("auto.evolve", "create table t(id int)")]
    [InlineData("auto.create", "select")]
    public async Task A_field_whose_column_cannot_be_created_overflows(string setting, string statement)
    {
        var (url, database) = await CreateAsync(statement);
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, (setting, "true"), Overflow);
        await PutAsync(sink, """{"id":1,"xmin":1,"fw":"a"}""", """{"id":2,"xmin":2,"fw":"b\u0000\\u0000"}""");
        await sink.PutAsync("t", WithPosition(3, 1), WithPosition(4, null));
        Assert.Equal(
            """1 a {"xmin": 1};2 {"fw": "b\\u0000\\u0000", "xmin": 2};3 {"gps": {"lat": 1}};4""",
            await RowsAsync(database, "concat_ws(' ', id, fw, extra)")
        );
        Assert.Single(sink.Log.Warnings, line => line.Contains("field xmin goes to the overflow column", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_null_struct_needs_no_column()
    {
        var (url, database) = await CreateAsync("create table t(id int)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("auto.evolve", "true"));
        await sink.PutAsync("t", WithPosition(1, null), WithPosition(2, 1), WithPosition(3, null));
        Assert.Equal("1;3", await RowsAsync(database, "id::text"));
        Assert.Contains("overflow.column.name", Assert.Single(sink.Rejected).Reason);
    }

    [Theory]
    [InlineData("timestamp", "2024-04-22T05:00:00+09:00", "2024-04-21 22:00:00")]
    [InlineData("timestamp", "4/22/2024 5:00:00 AM +09:00", "2024-04-21 22:00:00")]
    [InlineData("timestamp", "Mon, 22 Apr 2024 05:00:00 +0900", "2024-04-21 22:00:00")]
    [InlineData("timestamp", "2024/04/21 15:00:00-05:00", "2024-04-21 22:00:00")]
    [InlineData("timestamp", "20240422T050000+0900", "2024-04-21 22:00:00")]
    [InlineData("timestamp", "2024-04-22 05:00:00 Asia/Seoul", "2024-04-21 22:00:00")]
    [InlineData("timestamp", "2024-04-22 05:00:00 GMT+09:00", "2024-04-21 22:00:00")]
    [InlineData("timestamp", "Sun Apr 21 20:00:00 UTC 2024", "2024-04-21 22:00:00")]
    [InlineData("timestamp", "Monday, April 22, 2024 5:00 PM", "2024-04-22 17:00:00")]
    [InlineData("timestamp", "22-Apr-2024 05:00", "2024-04-22 05:00:00")]
    [InlineData("timestamp", "0044-03-15 12:00:00+01 BC", "0044-03-15 11:00:00 BC")]
    [InlineData("timestamptz", "2024-04-22 05:00:00 GMT+09:00", "2024-04-21 20:00:00+00")]
    [InlineData("time", "05:00:00+09:00", "21:00:00")]
    [InlineData("timetz", "5:00 PM", "17:00:00+01")]
    [InlineData("timetz", "05:00:00 GMT-3", "05:00:00-03")]
    [InlineData("date", "4/22/2024 12:00:00 AM +09:00", "2024-04-22")]
    public async Task A_time_keeps_its_offset_in_any_notation(string type, string text, string expected)
    {
        var (url, database) = await CreateAsync($"create table t(v {type})");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("db.timezone", "Europe/Berlin"));
        await PutAsync(sink, $$"""{"v":"{{text}}"}""");
        await sink.PutAsync("t", JdbcSink.Row(("v", Schema.String, text)));
        Assert.Equal($"{expected};{expected}", await RowsAsync(database, "v::text"));
    }

    [Fact]
    public async Task An_insert_rounds_the_primary_key_of_the_table_and_reports_a_collision()
    {
        var (url, database) = await CreateAsync("create table t(at timestamptz primary key, v int)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true);
        await PutAsync(sink, """{"at":"2024-01-01T00:00:00.1234567Z","v":1}""", """{"at":"2024-01-01T00:00:00.1234568Z","v":2}""");
        await sink.PutAsync("t", JdbcSink.Row(("at", Schema.String, "2024-01-01T00:00:01.1234567Z"), ("v", Schema.Int32, 3)));
        Assert.Contains("duplicate key", Assert.Single(sink.Rejected).Reason);
        Assert.Equal("1;3", await RowsAsync(database, "v::text"));
        Assert.Single(sink.Log.Warnings, line => line.Contains("round", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_key_field_with_seven_digits_is_rejected_and_the_advised_transform_makes_it_fit()
    {
        var (url, database) = await CreateAsync("create table t(at timestamptz primary key)");
        await using var sink = await JdbcSink.StartAsync(url, true, ("insert.mode", "upsert"), ("pk.mode", "record_value"), ("pk.fields", "at"));
        var record = sink.Record("t", null) with { Value = new Dictionary<object, object?> { ["at"] = "2024-01-01T09:00:00.1234567+09:00" } };
        await sink.PutAsync([record]);
        Assert.Contains("TimestampConverter", Assert.Single(sink.Rejected).Reason);

        var transform = new Transforms.TimestampConverter(Transforms.RecordPart.Value);
        transform.Configure(new Dictionary<string, string> { ["field"] = "at", ["target.type"] = "Timestamp" });
        await sink.PutAsync([(SinkRecord)transform.Apply(record)!]);
        Assert.Equal("2024-01-01 00:00:00.123+00", await RowsAsync(database, "at::text"));
    }

    [Theory]
    [InlineData("auto.create", "select", true)]
    [InlineData("auto.evolve", "create table t(id int)", true)]
    [InlineData("auto.create", "create table t(id int, extra jsonb)", true)]
    [InlineData("auto.create", "create table t(id int, extra jsonb)", false)]
    public async Task A_change_event_does_not_overflow(string setting, string statement, bool hasSchema)
    {
        var (url, _) = await CreateAsync(statement);
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, (setting, "true"), Overflow);
        var envelope = JdbcSink.Row(("after", Reading, WithPosition(1, 1)), ("source", Position, null), ("op", Schema.String, "c"));
        var error = await Assert.ThrowsAnyAsync<ConnectException>(() =>
            hasSchema ? sink.PutAsync("t", envelope) : PutAsync(sink, """{"after":{"id":1},"source":{},"op":"c"}""")
        );
        Assert.Contains("transforms=unwrap", error.Message);
    }

    [Theory]
    [InlineData("UTC", 0)]
    [InlineData("Asia/Seoul", 9)]
    public async Task Time_text_has_its_own_zone_or_that_of_the_setting_in_every_column_type(string zone, int hours)
    {
        var (url, database) = await CreateAsync(
            """
            create table t(id int, a timestamp, b timestamptz, c time, d timetz, e timestamptz[], f tstzrange, extra jsonb);
            do $$ begin execute format('alter database %I set timezone = %L', current_database(), 'America/Denver'); end $$
            """
        );
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("db.timezone", zone), Overflow);
        foreach (var (id, (text, utc)) in TimeTexts.In(hours, isYearFirst: false).Index())
        {
            var quoted = $"\\\"{text}\\\"";
            await PutAsync(
                sink,
                $$"""{"id":{{id}},"a":"{{text}}","b":"{{text}}","c":"{{text}}","d":"{{text}}","e":"{{"{" + quoted + "}"}}","f":"[{{quoted}},)"}"""
            );
            await sink.PutAsync("t", JdbcSink.Row(("id", Schema.Int32, id), ("a", Schema.String, text), ("b", Schema.String, text)));
            var local = utc?.AddHours(hours);
            var expected = utc is null ? "" : $"{local:s} {utc:s} {local:HH:mm:ss} {utc:HH:mm:ss}+00 {utc:s} {utc:s};{local:s} {utc:s}";
            var rows = await PostgreSql.QueryAsync(
                database,
                $"""
                set timezone = 'UTC';
                select string_agg(nullif(concat_ws(' ', to_json(a) #>> '{"{}"}', to_json(b::timestamp) #>> '{"{}"}', c, d at time zone 'UTC',
                    to_json(e[1]::timestamp) #>> '{"{}"}', to_json(lower(f)::timestamp) #>> '{"{}"}'), ''), ';' order by c) from t where id = {id}
                """
            );
            Assert.Equal($"{text}: {expected}", $"{text}: {rows}");
        }
    }

    [Fact]
    public async Task A_key_field_matches_in_any_case_and_the_error_for_an_array_asks_for_an_object()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(
            url,
            true,
            ("auto.create", "true"),
            ("insert.mode", "upsert"),
            ("pk.mode", "record_value"),
            ("pk.fields", "id")
        );
        await PutAsync(sink, """{"ID":1,"v":1}""", """{"id":2,"v":2}""", """{"Id":2,"v":3}""", "[1]");
        Assert.Equal("1 1;2 3", await RowsAsync(database, "concat_ws(' ', id, v)"));
        Assert.Contains("whose value is a JSON object", Assert.Single(sink.Rejected).Reason);
    }

    [Theory]
    [InlineData("", "1713763500", null)]
    [InlineData("", "1713763500.25", null)]
    [InlineData("", "\"1713763500\"", null)]
    [InlineData("", "1713763500000000", null)]
    [InlineData("", "5000", "5.000000")]
    [InlineData("epoch.time.unit=milliseconds", "1713763500", null)]
    [InlineData("epoch.time.unit=microseconds", "1713763500123", null)]
    [InlineData("", "-157766400", null)]
    [InlineData("", "253402214400000", "253402214400.000000")]
    [InlineData("timestamp.fields.list=v|timestamp.precision.mode=milliseconds", "1713763500", "1713763.500000")]
    [InlineData("epoch.time.unit=seconds", "1713763500", "1713763500.000000")]
    [InlineData("epoch.time.unit=seconds", "1713763500.1234567", "1713763500.123457")]
    [InlineData("epoch.time.unit=nanoseconds", "1713763500123456789", "1713763500.123457")]
    [InlineData("epoch.time.unit=seconds", "\"1713763500\"", "1713763500.000000")]
    [InlineData("epoch.time.unit=seconds", "20240422", "20240422.000000")]
    [InlineData("epoch.time.unit=seconds", "\"20240422\"", "1713744000.000000")]
    [InlineData("epoch.time.unit=seconds", "\"99991231\"", "253402214400.000000")]
    [InlineData("epoch.time.unit=milliseconds", "\"202404220525\"", "1713763500.000000")]
    [InlineData("", "\"20240422052500123\"", "1713763500.123000")]
    [InlineData("timestamp.fields.list=v", "\"20240422052500\"", "1713763500.000000")]
    [InlineData("timestamp.fields.list=v", "1713763500000001", "1713763500.000001")]
    [InlineData("timestamp.fields.list=v|timestamp.precision.mode=seconds", "1713763500.5", "1713763500.500000")]
    public async Task An_epoch_time_needs_its_unit_if_it_is_implausible(string settings, string json, string? expected)
    {
        var (url, database) = await CreateAsync("create table t(v timestamptz, extra jsonb)");
        var configs = settings.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(setting => (setting.Split('=')[0], setting.Split('=')[1]));
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, [.. configs, Overflow]);
        await PutAsync(sink, $$"""{"v":{{json}}}""");
        Assert.Equal(expected, await RowsAsync(database, "extract(epoch from v)::text"));
        Assert.Equal(expected is null ? 1 : 0, sink.Rejected.Count(row => row.Reason.Contains("epoch.time.unit", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_explicit_unit_applies_to_an_integer_whose_schema_has_none()
    {
        var (url, database) = await CreateAsync("create table t(v timestamptz, micros timestamptz)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("epoch.time.unit", "seconds"));
        var micros = SchemaBuilder.OfType(SchemaType.Int64).Parameter("logicalType", "timestamp-micros").Build();
        await sink.PutAsync("t", JdbcSink.Row(("v", Schema.Int64, 5L), ("micros", micros, 5L)));
        Assert.Equal("5.000000 0.000005", await RowsAsync(database, "extract(epoch from v) || ' ' || extract(epoch from micros)"));
    }

    [Theory]
    [InlineData("auto.create", "true", "")]
    [InlineData("auto.create", "false", "create table t(id int)")]
    [InlineData("auto.evolve", "true", "create table t(id int)")]
    [InlineData("pk.mode", "record_value", "create table t(id int)")]
    public async Task An_error_about_a_change_event_names_the_transform(string key, string value, string table)
    {
        var (url, _) = await CreateAsync($"select; {table}");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, (key, value), ("pk.fields", "id"));
        var row = JdbcSink.Row(("id", Schema.Int32, 1));
        var envelope = JdbcSink.Row(("after", row.Schema, row), ("source", row.Schema, row), ("op", Schema.String, "c"));
        Assert.Contains("ExtractNewRecordState", (await Assert.ThrowsAnyAsync<ConnectException>(() => sink.PutAsync("t", envelope))).Message);
    }

    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    [InlineData("update")]
    public async Task Rows_whose_fields_vary_have_the_same_result_as_one_statement_per_row(string mode)
    {
        var (url, database) = await CreateAsync("create domain nine as int default 9; create function seven() returns int language sql as 'select 7'");
        await using var sqlite = new SqliteConnection($"Data Source={_file};Pooling=false");
        await sqlite.OpenAsync(TestContext.Current.CancellationToken);
        foreach (var seed in TestSeeds.SlowRange(6))
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"Seed {seed}");
            var (b, d) = seed % 3 == 0 ? ("seven()", "nine") : ("7", "int default (4 + 5)");
            var rows = mode == "update" ? "insert into t(id) values (0), (1), (2), (3), (4)" : "";
            await PostgreSql.ExecuteAsync(
                database,
                $"drop table if exists t; create table t(id int primary key, a int, b int default {b}, c int, d {d}); {rows}"
            );
            await ExecuteAsync($"drop table if exists t; create table t(id int primary key, a int, b int default 7, c int, d int default (4 + 5)); {rows}");
            (string, string)[] configs = [("insert.mode", mode), ("pk.mode", "record_value"), ("pk.fields", "id")];
            await using var first = await JdbcSink.StartAsync(url, isTolerant: false, configs);
            await using var second = await JdbcSink.StartAsync($"jdbc:sqlite:{_file}", isTolerant: false, configs);
            var random = new Random(seed);
            var model = new SparseRows(random, mode);
            for (var put = 0; put < 8; put++)
            {
                string[] records = [.. Enumerable.Range(0, random.Next(1, 25)).Select(_ => model.Next())];
                await PutAsync(first, records);
                await PutAsync(second, records);
                var expected = string.Join(';', model.Expected);
                Assert.Equal(
                    expected,
                    await PostgreSql.QueryAsync(database, $"select string_agg(concat_ws('|', {SparseRows.Columns}), ';' order by id) from t")
                );
                Assert.Equal(expected, await ExecuteAsync($"select group_concat(concat_ws('|', {SparseRows.Columns}), ';' order by id) from t"));
            }
        }

        async Task<object?> ExecuteAsync(string statement)
        {
            await using var command = new SqliteCommand(statement, sqlite);
            return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    public async Task Rows_whose_fields_vary_share_a_statement_and_get_the_current_default()
    {
        var (url, database) = await CreateAsync("create table t(id int, a int default 1, b int, statement int default 0)");
        await PostgreSql.ExecuteAsync(
            database,
            """
            create table statements(n serial);
            create function tally() returns trigger language plpgsql as 'begin insert into statements default values; return null; end';
            create trigger count after insert on t execute function tally()
            """
        );
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false);
        await PutAsync(sink, """{"id":1,"a":5,"b":5}""", """{"id":2}""", """{"id":3,"b":5}""", """{"id":4,"a":null}""");
        Assert.Equal(1L, await PostgreSql.QueryAsync(database, "select count(*) from statements"));
        await PostgreSql.ExecuteAsync(database, "alter table t alter a set default 2");
        await PutAsync(sink, """{"id":5}""", """{"id":6,"a":5}""");
        Assert.Equal("1 5;2 1;3 1;4;5 2;6 5", await RowsAsync(database, "concat_ws(' ', id, a)"));
    }

    [Fact]
    public async Task An_upsert_keeps_an_absent_column_if_a_trigger_changes_the_key()
    {
        var (url, database) = await CreateAsync(
            """
            create table t(id text primary key, a int); insert into t values ('x', 1);
            create function fold() returns trigger language plpgsql as 'begin new.id = lower(new.id); return new; end';
            create trigger fold before insert on t for each row execute function fold()
            """
        );
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("insert.mode", "upsert"), ("pk.mode", "record_value"), ("pk.fields", "id"));
        await PutAsync(sink, """{"id":"Y","a":2}""", """{"id":"X"}""");
        Assert.Equal("x 1;y 2", await RowsAsync(database, "concat_ws(' ', id, a)"));
    }

    private static Struct WithPosition(int id, int? latitude) =>
        new Struct(Reading).Put("id", id).Put("gps", latitude is null ? null : new Struct(Position).Put("lat", latitude));

    private static async Task<string?> RowsAsync(string database, string text) =>
        await PostgreSql.QueryAsync(database, $"set timezone = 'UTC'; select string_agg({text}, ';' order by {text}) from t") as string;

    private static Task PutAsync(JdbcSink sink, params string[] values) =>
        sink.PutAsync([
            .. values.Select(json =>
                sink.Record("t", null) with
                {
                    Value = JsonConverter.WithoutSchemas().ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(json)).Value,
                }
            ),
        ]);

    private async Task<(string Url, string Database)> CreateAsync(string statements)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, statements);
        return (url, database);
    }
}
