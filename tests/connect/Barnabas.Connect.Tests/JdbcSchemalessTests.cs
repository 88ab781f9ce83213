using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>The JDBC sink with plain JSON, and the types of the columns that it creates.</summary>
public sealed class JdbcSchemalessTests(PostgreSql server)
{
    [Fact]
    public async Task An_existing_table_decides_the_types_and_no_value_is_dropped()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(id int, price numeric(5,1), at timestamptz, big numeric, tags jsonb)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true);
        await PutAsync(
            sink,
            """{"id":1,"price":24.5,"at":"2024-04-22T05:25:00+09:00","big":18446744073709551616,"tags":{"a":[1]}}""",
            """{"id":2.5}""",
            """{"id":3,"price":24.55}""",
            """{"id":4,"unknown":1}""",
            """{"id":5,"unknown":null}"""
        );
        Assert.Equal([1L, 3], sink.Rejected.Select(row => row.Offset));
        Assert.Equal(
            """1 24.5 1713731100 18446744073709551616 {"a": [1]};3 24.6;5""",
            await PostgreSql.QueryAsync(
                database,
                "select string_agg(concat_ws(' ', id, price, extract(epoch from at)::bigint, big, tags), ';' order by id) from t"
            )
        );
    }

    [Fact]
    public async Task A_decimal_column_gets_every_digit_and_text_times_use_the_time_zone()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(price numeric, instant timestamptz, local timestamp)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("db.timezone", "Asia/Seoul"));
        await PutAsync(sink, """{"price":99999999999999.99,"instant":"2024-05-04 12:00:00","local":"2024-05-04 03:00:00 UTC"}""");
        Assert.Equal(
            "99999999999999.99 2024-05-04 03:00:00 2024-05-04 12:00:00",
            await PostgreSql.QueryAsync(database, "select concat_ws(' ', price, instant at time zone 'UTC', local) from t")
        );
    }

    [Theory]
    [InlineData("create table t(id int) partition by range(id)", "no partition")]
    [InlineData("create table t(id int, n smallserial); select setval('t_n_seq', 32767)", "maximum value")]
    [InlineData("create table t(id int) partition by list(id)", "PARTITION OF public.t DEFAULT")]
    [InlineData("create materialized view t as select 1 id", "materialized view")]
    [InlineData("create table t(id int, dropped int not null)", "ALTER COLUMN \"dropped\" DROP NOT NULL")]
    [InlineData(
        "create table t(id int); create function f() returns trigger language plpgsql as 'begin perform gone(); end'; create trigger f before insert on t for each row execute function f()",
        "gone()"
    )]
    public async Task A_table_that_rejects_every_row_is_retried_and_no_record_is_skipped(string table, string reason)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, table);
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true);
        Assert.Contains(reason, (await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync("t", JdbcSink.Row(("id", Schema.Int32, 1))))).Message);
        Assert.Empty(sink.Rejected);
    }

    [Fact]
    public async Task A_new_table_gets_types_that_do_not_depend_on_the_first_value()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", "true"), ("auto.evolve", "true"));
        await PutAsync(sink, """{"sensor_id":"sensor_1","temperature":24,"ok":null}""");
        await PutAsync(sink, """{"sensor_id":"sensor_2","temperature":24.5,"ok":true}""");
        Assert.Equal("sensor_id text,temperature double precision,ok boolean", await ColumnsAsync(database));
        Assert.Equal(48.5, await PostgreSql.QueryAsync(database, "select sum(temperature) from t"));
    }

    [Fact]
    public async Task Times_keep_their_unit_decimals_their_precision_and_a_required_field_can_be_added()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", "true"), ("auto.evolve", "true"));
        (string, Schema, object?)[] fields =
        [
            ("at", SchemaBuilder.OfType(SchemaType.Int64).Parameter("logicalType", "timestamp-micros").Build(), 1_000_002L),
            ("day", SchemaBuilder.OfType(SchemaType.Int32).Named("io.debezium.time.Date").Build(), 1),
            ("price", LogicalTypes.DecimalBuilder(2).Parameter("connect.decimal.precision", "7").Build(), new BigDecimal(150, 2)),
        ];
        await sink.PutAsync("t", JdbcSink.Row(fields));
        await sink.PutAsync("t", JdbcSink.Row([.. fields, ("added", Schema.Int32, 1)]));
        Assert.Matches(@"^at timestamp.*,day date,price numeric\(7,2\),added integer$", await ColumnsAsync(database));
        Assert.Equal("1.000002 1970-01-02", await PostgreSql.QueryAsync(database, "select extract(epoch from at) || ' ' || day from t where added = 1"));
    }

    private static async Task<string?> ColumnsAsync(string database) =>
        (string?)
            await PostgreSql.QueryAsync(
                database,
                "select string_agg(attname || ' ' || format_type(atttypid, atttypmod), ',' order by attnum) from pg_attribute where attrelid = 't'::regclass and attnum > 0"
            );

    private static Task PutAsync(JdbcSink sink, params string[] values) =>
        sink.PutAsync([
            .. values.Select(json =>
                sink.Record("t", null) with
                {
                    Value = JsonConverter.WithoutSchemas().ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(json)).Value,
                }
            ),
        ]);
}
