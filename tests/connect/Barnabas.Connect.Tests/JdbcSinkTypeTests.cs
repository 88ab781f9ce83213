using System.Globalization;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Tests how Connect values are converted to PostgreSQL column types, and which values are rejected.</summary>
public sealed class JdbcSinkTypeTests(PostgreSql server)
{
    private const string Refused = "refused";

    private static readonly DateTime Noon = new(2024, 7, 4, 12, 0, 0, 500, DateTimeKind.Utc);
    private static readonly Schema Texts = SchemaBuilder.Array(Schema.OptionalString).Build();
    private static readonly Schema Integers = SchemaBuilder.Array(Schema.OptionalInt32).Build();
    private static readonly Schema Map = SchemaBuilder.Map(Schema.String, Schema.OptionalString).Build();
    private static readonly Struct Address = JdbcSink.Row(
        ("city", Schema.String, "Zürich"),
        ("day", LogicalTypes.DateSchema, new DateTime(2024, 7, 4, 0, 0, 0, DateTimeKind.Utc)),
        ("amount", LogicalTypes.DecimalBuilder(2).Build(), new BigDecimal(150, 2))
    );

    private static readonly Schema Duration = SchemaBuilder.Struct().Named("Duration").Field("seconds", Schema.Int64).Field("nanos", Schema.Int32).Build();

    // db.timezone is America/New_York, four hours behind in July.
    private static readonly (string Type, Schema Schema, object Value, string Stored)[] Cases =
    [
        ("smallint", Schema.Int64, 32767L, "32767"),
        ("smallint", Schema.Int32, 32768, Refused),
        ("int", Schema.Int64, 1L << 31, Refused),
        ("int", Schema.Int8, (sbyte)-5, "-5"),
        ("int", Schema.Float64, 1.5, Refused),
        ("int", Schema.Float64, 3.0, "3"),
        ("int", Number("2.50"), BigDecimal.Parse("2.50"), Refused),
        ("int", Number("2.00"), BigDecimal.Parse("2.00"), "2"),
        ("smallint", Schema.Boolean, true, "1"),
        ("boolean", Schema.Int32, 0, "false"),
        ("boolean", Schema.Int32, 5, Refused),
        ("boolean", Schema.String, "yes", "true"),
        ("real", Schema.Float64, 1e300, Refused),
        ("real", Schema.Float64, 1e-300, Refused),
        ("real", Schema.Float64, 0.1, "0.1"),
        ("real", Schema.Float32, float.NaN, "NaN"),
        ("double precision", Schema.Float64, double.PositiveInfinity, "Infinity"),
        ("double precision", Number("0.1"), BigDecimal.Parse("0.1"), "0.1"),
        ("double precision", Schema.String, "1e400", Refused),
        (
            "numeric",
            Number("1234567890.123456789012345678901234567891"),
            BigDecimal.Parse("1234567890.123456789012345678901234567891"),
            "1234567890.123456789012345678901234567891"
        ),
        ("numeric", Schema.String, "NaN", "NaN"),
        ("numeric", Schema.String, "-0.00000000000000000000000000000000000012340", "-0.00000000000000000000000000000000000012340"),
        ("numeric(4,2)", Schema.Int32, 100, Refused),
        ("numeric", Schema.Float64, 0.1, "0.1"),
        ("money", Number("1234.56"), BigDecimal.Parse("1234.56"), "$1,234.56"),
        ("text", Schema.Int32, 5, "5"),
        ("text", Schema.Float64, 0.1, "0.1"),
        ("text", Schema.Boolean, true, "true"),
        ("text", Schema.Bytes, new byte[] { 0, 255 }, "\\x00FF"),
        ("text", Schema.String, "a\0b", Refused),
        ("text", LogicalTypes.TimestampSchema, Noon, "2024-07-04 08:00:00.5-04"),
        ("text", LogicalTypes.DateSchema, Noon.Date, "2024-07-04"),
        ("varchar(3)", Schema.String, "abcd", Refused),
        ("char(3)", Schema.String, "abcd", Refused),
        ("text", Map, new Dictionary<object, object?> { ["a"] = "1", ["b"] = null }, """{"a":"1","b":null}"""),
        ("text", Integers, List(1, null), "[1,null]"),
        ("text", Address.Schema, Address, """{"city":"Zürich","day":"2024-07-04","amount":1.50}"""),
        ("jsonb", Address.Schema, Address, """{"day": "2024-07-04", "city": "Zürich", "amount": 1.50}"""),
        ("json", Schema.Boolean, false, "false"),
        ("json", Schema.String, "{", Refused),
        ("jsonb", Schema.String, "\"x\"", "\"x\""),
        ("hstore", Map, new Dictionary<object, object?> { ["a\""] = "1, 2", ["b"] = null }, "\"b\"=>NULL, \"a\\\"\"=>\"1, 2\""),
        ("hstore", Schema.String, "a=>1", "\"a\"=>\"1\""),
        ("int[]", Integers, List(1, null, 3), "{1,NULL,3}"),
        ("int[]", SchemaBuilder.Array(Integers).Build(), List(List(1, 2), List(3, 4)), "{{1,2},{3,4}}"),
        ("text[]", Texts, List("a,b", "\"\\", null, "NULL", ""), """{"a,b","\"\\",NULL,"NULL",""}"""),
        ("bytea[]", SchemaBuilder.Array(Schema.Bytes).Build(), List(new byte[] { 1 }), """{"\\x01"}"""),
        ("int", Integers, List(1), Refused),
        ("mood[]", Texts, List("happy"), "{happy}"),
        ("smallint[]", Integers, List(99999), Refused),
        ("mood", Schema.String, "happy", "happy"),
        ("mood", Schema.String, "bored", Refused),
        ("uuid", Schema.String, "{A0EEBC99-9c0b-4ef8-bb6d-6bb9bd380a11}", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"),
        ("uuid", Schema.String, "x", Refused),
        ("inet", Schema.String, "10.0.0.1/8", "10.0.0.1/8"),
        ("interval", Schema.String, "1 year 2 mons 3 days", "1 year 2 mons 3 days"),
        ("bit(3)", Schema.String, "101", "101"),
        ("bit(3)", Schema.String, "1010", Refused),
        ("citext", Schema.String, "aB", "aB"),
        ("tstzrange", Schema.String, "empty", "empty"),
        ("point", Schema.String, "(1,2)", "(1,2)"),
        ("xml", Schema.String, "<a/>", "<a/>"),
        ("positive", Schema.Int32, 5, "5"),
        ("positive", Schema.Int32, -5, Refused),
        ("short", Schema.String, "abcd", Refused),
        ("bytea", Schema.Bytes, new byte[] { 0, 255 }, "\\x00ff"),
        ("bytea", Schema.Bytes, Array.Empty<byte>(), "\\x"),
        ("date", LogicalTypes.DateSchema, Noon.Date, "2024-07-04"),
        ("date", LogicalTypes.TimestampSchema, Noon.AddHours(-10), "2024-07-03"),
        ("date", Schema.String, "infinity", "infinity"),
        ("time", LogicalTypes.TimeSchema, DateTime.UnixEpoch.AddDays(1), "24:00:00"),
        ("time", LogicalTypes.TimeSchema, DateTime.UnixEpoch.AddMilliseconds(1), "00:00:00.001"),
        ("time", LogicalTypes.TimestampSchema, Noon, "08:00:00.5"),
        ("timetz", LogicalTypes.TimeSchema, DateTime.UnixEpoch.AddHours(1), "01:00:00+00"),
        ("timestamp", LogicalTypes.TimestampSchema, Noon, "2024-07-04 08:00:00.5"),
        ("timestamp", LogicalTypes.DateSchema, Noon.Date, "2024-07-04 00:00:00"),
        ("timestamp", Schema.Int64, 1000L, "1969-12-31 19:00:01"),
        ("timestamp", Schema.String, "2024-07-04T12:00", "2024-07-04 12:00:00"),
        // Numbers without a logical type name, and Debezium's logical types.
        ("date", Schema.Int32, 19908, "2024-07-04"),
        ("time", Schema.Int32, 123456, "00:02:03.456"),
        ("time", Debezium("MicroTime"), 45_296_000_001L, "12:34:56.000001"),
        ("time", Debezium("MicroTime"), -1_800_000_000L, Refused),
        ("time", Debezium("MicroTime"), 360_062_000_000L, Refused),
        ("interval", Debezium("MicroTime"), -360_062_000_000L, "-100:01:02"),
        ("interval", Debezium("NanoTime"), 1_000_001_000L, "00:00:01.000001"),
        ("interval", SchemaBuilder.OfType(SchemaType.Int32).Named("io.debezium.time.Time").Build(), 1500, "00:00:01.5"),
        ("time", Debezium("NanoTime"), 45_296_000_001_000L, "12:34:56.000001"),
        ("timestamptz", Debezium("MicroTimestamp"), 1_720_094_400_000_001L, "2024-07-04 12:00:00.000001+00"),
        ("timestamp", Debezium("NanoTimestamp"), 1_720_094_400_000_001_000L, "2024-07-04 08:00:00.000001"),
        ("bigint", Debezium("MicroTimestamp"), 5L, "5"),
        ("interval", Debezium("MicroDuration"), 93_600_000_001L, "26:00:00.000001"),
        ("interval", Duration, new Struct(Duration).Put("seconds", 93_600L).Put("nanos", 1000), "26:00:00.000001"),
        ("interval", Duration, new Struct(Duration).Put("seconds", -1L).Put("nanos", -500_000_000), "-00:00:01.5"),
        ("timestamp", Debezium("MicroTimestamp"), 9223372036825200000, "infinity"),
        ("date", SchemaBuilder.OfType(SchemaType.Int32).Named("io.debezium.time.Date").Build(), int.MinValue, "-infinity"),
        ("bit(10)", SchemaBuilder.OfType(SchemaType.Bytes).Named("io.debezium.data.Bits").Parameter("length", "10").Build(), new byte[] { 2, 1 }, "0100000010"),
        ("time", Avro("time-micros"), 45_296_000_001L, "12:34:56.000001"),
        ("timestamptz", Avro("timestamp-micros"), 1_720_094_400_000_001L, "2024-07-04 12:00:00.000001+00"),
        ("timestamptz", Avro("local-timestamp-nanos"), 1_720_094_400_000_001_000L, "2024-07-04 12:00:00.000001+00"),
        ("bigint", Avro("timestamp-micros"), 5L, "5"),
        ("timestamptz", LogicalTypes.TimestampSchema, Noon, "2024-07-04 12:00:00.5+00"),
        ("timestamptz", LogicalTypes.DateSchema, Noon.Date, "2024-07-04 04:00:00+00"),
        ("timestamptz", Schema.String, "-infinity", "-infinity"),
    ];

    [Theory]
    [LongScenarioData("insert")]
    [InlineData("upsert")]
    [LongScenarioData("update")]
    public async Task Values_are_converted_to_the_column_type_or_rejected(string mode)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            database,
            """
            create extension hstore; create extension citext; create schema hidden; create type hidden.mood as enum ('sad', 'happy');
            create domain positive as int check (value > 0); create domain inner_short as varchar(3); create domain short as inner_short
            """
        );
        await using var sink = await JdbcSink.StartAsync(
            url,
            isTolerant: true,
            ("insert.mode", mode),
            ("pk.mode", "record_value"),
            ("pk.fields", "id"),
            ("db.timezone", "America/New_York")
        );
        var wrong = new List<string>();
        for (var i = 0; i < Cases.Length; i++)
        {
            var (type, schema, value, stored) = Cases[i];
            var table = string.Create(CultureInfo.InvariantCulture, $"t{i}");
            await PostgreSql.ExecuteAsync(
                database,
                $"create table {table}(id int primary key, v "
                    + $"{type.Replace("mood", "hidden.mood", StringComparison.Ordinal)}){(mode == "update" ? $"; insert into {table}(id) values(1)" : "")}"
            );
            sink.Rejected.Clear();
            await sink.PutAsync(table, JdbcSink.Row(("id", Schema.Int32, 1), ("v", schema, value)));
            var found = sink.Rejected.Count > 0 ? Refused : await PostgreSql.QueryAsync(database, $"set timezone = 'UTC'; select v::text from {table}");
            if (found as string != stored)
                wrong.Add($"{schema} into {type}: '{found}' instead of '{stored}' {(sink.Rejected.Count > 0 ? sink.Rejected[0].Reason : "")}");
        }

        Assert.Empty(wrong);
    }

    [Theory]
    [InlineData(-1L)]
    [InlineData(86_400_000_001L)]
    public void Sqlite_rejects_a_time_outside_a_day_unless_the_column_is_an_integer(long micros)
    {
        Assert.Throws<DataException>(() => SqliteColumnTypes.Stored(micros, Debezium("MicroTime"), "TIME", TimeZoneInfo.Utc));
        Assert.Equal(micros, SqliteColumnTypes.Stored(micros, Debezium("MicroTime"), "INTEGER", TimeZoneInfo.Utc));
    }

    [Fact]
    public void New_columns_have_the_documented_types() => Assert.All(JdbcSourceTypesTests.Rows("new columns"), row =>
        {
            var name = row.Type.Split('`')[1];
            var schema = name switch
            {
                "Decimal" => Number("1.5"),
                "Date" => LogicalTypes.DateSchema,
                "Time" => LogicalTypes.TimeSchema,
                "Timestamp" => LogicalTypes.TimestampSchema,
                "array" => Integers,
                _ => SchemaBuilder.OfType(Enum.Parse<SchemaType>(name, ignoreCase: true)).Build(),
            };
            Assert.Equal((row.ComesAs.Trim('`'), row.Example), (PostgreSqlColumnTypes.TypeFor(schema), SqliteColumnTypes.TypeFor(schema) ?? "none"));
        });

    [Theory]
    [InlineData("microseconds", 1_720_094_400_123_456L)]
    [InlineData("nanoseconds", 1_720_094_400_123_456_789L)]
    public async Task Epoch_values_in_timestamp_fields_list_are_stored_as_timestamps(string precision, long count)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(
            url,
            isTolerant: false,
            ("auto.create", "true"),
            ("auto.evolve", "true"),
            ("timestamp.fields.list", "a,b,c,e,f,g,h"),
            ("timestamp.precision.mode", precision)
        );
        await sink.PutAsync(
            "t",
            JdbcSink.Row(
                ("a", Schema.Int64, count),
                ("b", Schema.OptionalString, count.ToString(CultureInfo.InvariantCulture)),
                ("c", Schema.OptionalInt64, null),
                ("d", Schema.Int64, 1L),
                ("e", Avro("local-timestamp-millis"), 1000L)
            )
        );
        Assert.Equal(
            "(\"2024-07-04 12:00:00.123456\",\"2024-07-04 12:00:00.123456\",,1,\"1970-01-01 00:00:01\")",
            await PostgreSql.QueryAsync(database, "select t::text from t")
        );

        await sink.PutAsync(
            "t",
            JdbcSink.Row(
                ("a", Schema.Int64, count),
                ("b", Schema.OptionalString, count.ToString(CultureInfo.InvariantCulture)),
                ("c", Schema.OptionalInt64, null),
                ("d", Schema.Int64, 1L),
                ("e", Avro("local-timestamp-millis"), 1000L),
                ("f", SchemaBuilder.Like(Avro("timestamp-micros")).Default(1L).Build(), 2L),
                ("g", SchemaBuilder.Like(Schema.OptionalInt64).Default(long.MaxValue).Build(), 0L),
                ("h", SchemaBuilder.Like(Schema.OptionalString).Default("").Build(), "0")
            )
        );
        Assert.Equal(
            "00:00:00.000001 00:00:00 00:00:00",
            await PostgreSql.QueryAsync(database, "select concat_ws(' ', min(f)::time, min(g)::time, min(h)::time) from t")
        );
    }

    [Fact]
    public async Task Writes_continue_after_a_column_type_changes()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(v bigint)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false);
        await sink.PutAsync("t", JdbcSink.Row(("v", Schema.Int64, 1L)));
        await PostgreSql.ExecuteAsync(database, "alter table t alter v type double precision");
        await sink.PutAsync("t", JdbcSink.Row(("v", Schema.Int64, 2L)));
        await sink.PutAsync("t", JdbcSink.Row(("v", Schema.Int64, 3L)));
        Assert.Equal("1,2,3", await PostgreSql.QueryAsync(database, "select string_agg(v::text, ',' order by v) from t"));
    }

    [Fact]
    public async Task A_string_value_is_stored_in_the_record_value_column()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", "true"), ("pk.mode", "kafka"), ("insert.mode", "upsert"));
        await sink.PutAsync([sink.Record("lines", "first"), sink.Record("lines", "second")]);
        Assert.Equal("first,second", await PostgreSql.QueryAsync(database, "select string_agg(record_value, ',' order by __connect_offset) from lines"));
    }

    [Theory]
    [InlineData("GMT+9", "2024-07-04 21:00:00.5")]
    [InlineData("-03:30", "2024-07-04 08:30:00.5")]
    [InlineData("Europe/Berlin", "2024-07-04 14:00:00.5")]
    public void Timestamps_use_the_configured_Java_time_zone_ID(string zone, string shown)
    {
        var config = new JdbcSinkConfig(new Dictionary<string, string> { ["connection.url"] = "jdbc:postgresql://db/shop", ["db.timezone"] = zone });
        Assert.Equal($"'{shown}'", DialectCatalog.Create(config.Values).Sink.Literal(Noon, LogicalTypes.TimestampSchema));
    }

    private static Schema Avro(string logicalType) => SchemaBuilder.OfType(SchemaType.Int64).Parameter("logicalType", logicalType).Build();

    private static Schema Debezium(string type) => SchemaBuilder.OfType(SchemaType.Int64).Named("io.debezium.time." + type).Build();

    private static Schema Number(string text) => LogicalTypes.DecimalBuilder(BigDecimal.Parse(text).Scale).Build();

    private static IReadOnlyList<object?> List(params object?[] values) => values;
}
