using System.Globalization;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;
using Microsoft.Data.Sqlite;
using static Barnabas.Connect.Tests.Support.JdbcSink;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for the changes that <c>auto.evolve</c> makes to existing columns, and for the types of change events.</summary>
public sealed class JdbcEvolutionTests(PostgreSql server)
{
    private const string Column =
        "select format_type(atttypid, atttypmod) || case when attnotnull then '!' else '' end from pg_attribute "
        + "where attrelid = 't'::regclass and attname = 'v'";

    private static readonly (string, string) Evolve = ("auto.evolve", "true");

    private static readonly Schema AnyScale = SchemaBuilder
        .Struct()
        .Named("io.debezium.data.VariableScaleDecimal")
        .Optional()
        .Field("scale", Schema.Int32)
        .Field("value", Schema.Bytes)
        .Build();

    [Fact]
    public async Task A_column_is_widened_only_if_a_value_of_its_declared_type_needs_it()
    {
        var micros = SchemaBuilder.OfType(SchemaType.Int64).Named("io.debezium.time.MicroTimestamp").Build();
        var zoned = SchemaBuilder.OfType(SchemaType.String).Named("io.debezium.time.ZonedTimestamp").Build();
        (string Type, Schema Schema, object Value, string Expected)[] cases =
        [
            ("int", Schema.Int64, 7L, "integer 7"),
            ("smallint not null", Schema.Int32, 70_000, "integer! 70000"),
            ("int", Schema.Int64, 3_000_000_000L, "bigint 3000000000"),
            ("int", Schema.Float64, 20.5, "double precision 20.5"),
            ("bigint", Schema.Float64, 20.5, "numeric 20.5"),
            ("int", Number(6, 2), BigDecimal.Parse("1.25"), "numeric(12,2) 1.25"),
            ("int[]", SchemaBuilder.Array(Schema.OptionalInt64).Build(), new List<object?> { null, 3_000_000_000L }, "bigint[] {NULL,3000000000}"),
            ("real", Schema.Float64, 0.1, "real 0.1"),
            ("real", Schema.Float64, 0.123456789012, "double precision 0.123456789012"),
            ("numeric(10,2)", Number(8, 4), BigDecimal.Parse("1.5000"), "numeric(12,4) 1.5000"),
            ("numeric(4,2)", Number(12, 2), BigDecimal.Parse("100.00"), "numeric(12,2) 100.00"),
            ("numeric(4,2)", Number(12, 2), BigDecimal.Parse("99.99"), "numeric(4,2) 99.99"),
            ("numeric(4,2)", AnyScale, new Struct(AnyScale).Put("scale", 3).Put("value", new byte[] { 1 }), "numeric 0.001"),
            ("varchar(2)", Schema.String, "😀😀", "character varying(2) 😀😀"),
            ("varchar(2)", Schema.String, "abc", "character varying abc"),
            ("char(2)", Schema.String, "abc", "bpchar abc"),
            ("timestamp(0)", micros, 1L, "timestamp(6) without time zone 1970-01-01 00:00:00.000001"),
            ("date", micros, 0L, "date 1970-01-01"),
            ("date", micros, 1_000_000L, "timestamp without time zone 1970-01-01 00:00:01"),
            ("timestamptz(0)", zoned, "1970-01-01T00:00:00.000Z", "timestamp(0) with time zone"),
            ("timestamptz(0)", zoned, "1970-01-01T00:00:00.5Z", "timestamp(6) with time zone"),
            ("int", Schema.String, "N/A", "integer rejected"),
            ("int", Schema.String, "06236", "integer rejected"),
            ("bigint", Schema.String, "+8210", "bigint rejected"),
            ("int", Schema.String, "-6236", "integer -6236"),
            ("int", Schema.String, "3000000000", "bigint 3000000000"),
            ("int", Schema.String, "__debezium_unavailable_value", "integer rejected"),
            ("int[]", SchemaBuilder.Array(Schema.String).Build(), new List<object?> { "1", "01" }, "integer[] rejected"),
            ("int[]", Schema.String, "{1}", "integer[] {1}"),
            ("numeric(4,2)", Schema.String, "1.500", "numeric(4,2) 1.50"),
            ("numeric(4,2)", Schema.String, "NaN", "numeric(4,2) NaN"),
            ("numeric(4,2)", Schema.String, "1.255", "numeric 1.255"),
            ("numeric(4,2)", Schema.Float64, 1.25, "numeric(4,2) 1.25"),
            ("float8", Number(6, 2), BigDecimal.Parse("0.10"), "double precision 0.1"),
            ("boolean", Schema.Int16, (short)1, "boolean true"),
            ("boolean not null default true", Schema.Int32, 2, "boolean! rejected"),
            ("boolean", Schema.String, "yes", "boolean true"),
            ("uuid", Schema.String, "A0EEBC99-9c0b-4ef8-bb6d-6bb9bd380a11", "uuid a0eebc99"),
            ("uuid", Schema.String, "user-1", "uuid rejected"),
            ("timestamp", Schema.String, "May 4, 2024", "timestamp without time zone 2024-05-04"),
            ("date", Schema.String, "A-1", "date rejected"),
            ("jsonb", Schema.String, "[1]", "jsonb [1]"),
            ("jsonb", Schema.String, "{a}", "jsonb rejected"),
            ("bytea", Schema.String, @"\x61", @"bytea \x61"),
            ("varchar(2)", Schema.Int32, 123, "character varying 123"),
            ("float8", Schema.Int64, 1234567890123456800L, "numeric 1234567890123456800"),
            ("short", Schema.String, "abc", "short rejected"),
        ];
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create domain short as varchar(2)");
        foreach (var (type, schema, value, expected) in cases)
        {
            await PostgreSql.ExecuteAsync(database, $"drop table if exists t; create table t(v {type})");
            await using var sink = await StartAsync(url, isTolerant: true, Evolve);
            await sink.PutAsync("t", CapturedRow(("v", schema, value)));
            Assert.StartsWith(
                expected,
                (string)(await PostgreSql.QueryAsync(database, $"select ({Column}) || ' ' || coalesce((select v::text from t), 'rejected')"))!
            );
        }
    }

    [Fact]
    public async Task A_task_with_an_outdated_definition_keeps_the_digits_that_another_task_added()
    {
        var (url, database) = await CreateAsync("create table t(v numeric(4,2))");
        await using var first = await StartAsync(url, isTolerant: false, Evolve);
        await using var second = await StartAsync(url, isTolerant: false, Evolve);
        await second.PutAsync("t", Row(("v", Number(10, 2), BigDecimal.Parse("1.00"))));
        await first.PutAsync("t", Row(("v", Number(6, 4), BigDecimal.Parse("2.0001"))));
        await second.PutAsync("t", Row(("v", Number(10, 2), BigDecimal.Parse("300.00"))));
        Assert.Equal("1.0000 2.0001 300.0000", await PostgreSql.QueryAsync(database, "select string_agg(v::text, ' ' order by v) from t"));
    }

    [Fact]
    public async Task A_column_that_cannot_be_widened_neither_rounds_nor_rejects_a_record()
    {
        var (url, database) = await CreateAsync("create table t(v numeric(4,2)); create view report as table t");
        await using var sink = await StartAsync(url, isTolerant: true, Evolve, ("max.retries", "100"));
        await Assert.ThrowsAnyAsync<RetriableException>(() => sink.PutAsync("t", Row(("v", Number(10, 3), BigDecimal.Parse("1.001")))));
        List<SinkRecord> records = [sink.Record("t", Row(("v", Number(10, 3), BigDecimal.Parse("100.001"))))];
        Assert.Contains("TYPE DECIMAL(10,3)", (await Assert.ThrowsAnyAsync<RetriableException>(() => sink.PutAsync(records))).Message);
        await PostgreSql.ExecuteAsync(database, "drop view report");
        await sink.PutAsync(records);
        Assert.Equal("100.001", await PostgreSql.QueryAsync(database, "select string_agg(v::text, ' ' order by v) from t"));
        Assert.Empty(sink.Rejected);
    }

    [Fact]
    public async Task A_type_change_keeps_the_stored_values_of_both_schemas_in_any_order()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        foreach (var batches in TypeChanges.Deliveries())
        {
            await PostgreSql.ExecuteAsync(database, "drop table if exists t");
            await using var sink = await StartAsync(
                url,
                false,
                Evolve,
                ("auto.create", "true"),
                ("insert.mode", "upsert"),
                ("pk.mode", "record_value"),
                ("pk.fields", "id")
            );
            foreach (var batch in batches)
                await sink.PutAsync("t", batch);
            var query = $"select string_agg(concat_ws('|', {TypeChanges.Columns}), '\n' order by id) from t";
            TypeChanges.AssertStored(((string)(await PostgreSql.QueryAsync(database, query))!).Split('\n'));
        }
    }

    [Fact]
    public async Task A_changed_column_keeps_its_default_and_its_days_in_the_database_time_zone()
    {
        var (url, database) = await CreateAsync("create table t(v bool default true, d date); insert into t values (false, '2024-01-01')");
        var zoned = SchemaBuilder.OfType(SchemaType.String).Named("io.debezium.time.ZonedTimestamp").Build();
        await using var sink = await StartAsync(url, isTolerant: false, Evolve, ("db.timezone", "Asia/Seoul"));
        var row = CapturedRow(("v", Schema.Int32, 2), ("d", zoned, "2024-01-01T01:00:00Z"));
        await PostgreSql.ExecuteAsync(
            database,
            (await Assert.ThrowsAnyAsync<RetriableException>(() => sink.PutAsync("t", row))).Message.Split("manually: ")[1]
        );
        await sink.PutAsync("t", row);
        await sink.PutAsync("t", CapturedRow(("d", SchemaBuilder.OfType(SchemaType.Int32).Named("io.debezium.time.Date").Build(), 19723)));
        Assert.Equal(
            "0 00:00:00,1 00:00:00,2 10:00:00",
            await PostgreSql.QueryAsync(database, "select string_agg(v || ' ' || (d at time zone 'Asia/Seoul')::time, ',' order by v) from t")
        );
    }

    [Theory]
    [InlineData(true, "06236")]
    [InlineData(true, "N/A")]
    [InlineData(false, "06236")]
    [InlineData(false, "N/A")]
    public async Task A_number_column_becomes_text_only_through_the_statement_in_the_status(bool isTolerant, string text)
    {
        const string Statement = "ALTER TABLE public.t ALTER COLUMN \"v\" TYPE TEXT";
        var (url, database) = await CreateAsync("create table t(v int)");
        await using var sink = await StartAsync(url, isTolerant, Evolve);
        var row = CapturedRow(("v", Schema.String, text));
        var error = await Record.ExceptionAsync(() => sink.PutAsync("t", row, CapturedRow(("v", Schema.String, "7"))));
        Assert.EndsWith(Statement, isTolerant ? sink.Warning : Assert.IsType<RetriableException>(error).Message);
        Assert.Equal(isTolerant ? [sink.Warning!] : [], sink.Rejected.Select(rejected => rejected.Reason));
        Assert.Equal(isTolerant ? 7L : 0L, await PostgreSql.QueryAsync(database, "select coalesce(sum(v), 0) from t"));

        await PostgreSql.ExecuteAsync(database, $"truncate t; {Statement}");
        await sink.PutAsync("t", row);
        Assert.Equal(text, await PostgreSql.QueryAsync(database, "select v from t"));
        Assert.Null(sink.Warning);
    }

    [Fact]
    public async Task An_invalid_string_that_is_not_from_a_change_event_is_rejected_and_converts_no_column()
    {
        var (url, database) = await CreateAsync("create table t(v float8)");
        await using var sink = await StartAsync(url, isTolerant: true, Evolve);
        await sink.PutAsync("t", Row(("v", Schema.String, "N/A")), Row(("v", Schema.String, "07.5")));
        Assert.Single(sink.Rejected);
        Assert.Equal(7.5, await PostgreSql.QueryAsync(database, "select v from t"));
    }

    [Fact]
    public async Task A_null_with_a_default_stays_null_in_nested_and_overflow_values()
    {
        var nested = Row(("v", SchemaBuilder.OfType(SchemaType.String).Optional().Default("new").Build(), null));
        var (url, database) = await CreateAsync("create extension hstore; create table t(j jsonb, h hstore, rest jsonb)");
        await using var sink = await StartAsync(url, isTolerant: false, ("overflow.column.name", "rest"));
        await sink.PutAsync("t", Row(("j", nested.Schema, nested), ("h", nested.Schema, nested), ("v", nested.Schema.Fields[0].Schema, null)));
        Assert.Equal("""{"v": null} "v"=>NULL""", await PostgreSql.QueryAsync(database, "select concat_ws(' ', j, h, rest) from t"));
    }

    [Theory]
    [InlineData("dropped", "integer")]
    [InlineData("null", "integer")]
    [InlineData("optional", "integer!")]
    [InlineData("schemaless null", "integer!")]
    [InlineData("schemaless absent", "integer!")]
    [InlineData("excluded", "integer!")]
    [InlineData("trigger", "integer!")]
    [InlineData("key", "integer!")]
    [InlineData("disabled", "integer!")]
    public async Task A_column_becomes_nullable_only_if_the_schema_has_dropped_its_field_or_made_it_optional(string kind, string expected)
    {
        var (url, database) = await CreateAsync($"create table t(id int, v int {(kind == "key" ? "primary key" : "not null")})");
        if (kind == "trigger")
        {
            await PostgreSql.ExecuteAsync(
                database,
                "create function fill() returns trigger language plpgsql as 'begin new.v = 1; return new; end';"
                    + "create trigger fill before insert on t for each row execute function fill()"
            );
        }
        await using var sink = await StartAsync(
            url,
            isTolerant: true,
            ("auto.evolve", $"{kind != "disabled"}"),
            ("fields.whitelist", kind == "excluded" ? "id" : "")
        );
        var record = kind switch
        {
            "dropped" or "trigger" => sink.Record("t", Row(("id", Schema.Int32, 1))),
            "schemaless null" => sink.Record("t", null) with
            {
                Value = new Dictionary<object, object?> { ["id"] = 1L, ["v"] = null },
            },
            "schemaless absent" => sink.Record("t", null) with { Value = new Dictionary<object, object?> { ["id"] = 1L } },
            _ => sink.Record("t", Row(("id", Schema.Int32, 1), ("v", Schema.OptionalInt32, kind is "optional" or "excluded" ? 1 : null))),
        };
        if (kind == "excluded")
            await Assert.ThrowsAnyAsync<RetriableException>(() => sink.PutAsync([record]));
        else
            await sink.PutAsync([record]);
        Assert.Equal(expected, await PostgreSql.QueryAsync(database, Column));
        Assert.Equal(kind is "dropped" or "null" or "optional" or "trigger" ? 1L : 0L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
        Assert.Equal(kind is "schemaless null" or "schemaless absent" or "key" or "disabled" ? 1 : 0, sink.Rejected.Count);
    }

    [Fact]
    public async Task The_records_before_a_change_of_the_key_are_committed_so_that_the_table_can_get_the_new_key()
    {
        var (url, database) = await CreateAsync("create table t(id int primary key, tenant int)");
        await using var sink = await StartAsync(url, isTolerant: false, Evolve, ("insert.mode", "upsert"), ("pk.mode", "record_key"));
        var (old, row) = (Row(("id", Schema.Int32, 1)), Row(("id", Schema.Int32, 1), ("tenant", Schema.Int32, 2)));
        List<SinkRecord> records = [sink.Record("t", Row(("tenant", Schema.Int32, 1)), old.Schema, old), sink.Record("t", row, row.Schema, row)];
        var error = await Assert.ThrowsAnyAsync<RetriableException>(() => sink.PutAsync(records));
        Assert.Matches("key has changed.*--group connect-sink --topic t --reset-offsets", error.Message);
        await PostgreSql.ExecuteAsync(database, "alter table t drop constraint t_pkey, add primary key (id, tenant)");
        await sink.PutAsync(records[1..]);
        Assert.Equal(2L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
    }

    [Fact]
    public async Task SQLite_keeps_the_other_constraints_of_a_column_that_becomes_nullable()
    {
        const string Table =
            "CREATE TABLE t(id int not null, -- it's, (\n [v, w] decimal(4,2) check (id is not null) NOT NULL unique, x text not null default ',')";
        var file = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        try
        {
            await using var connection = new SqliteConnection($"Data Source={file};Pooling=false");
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = Table;
            await command.ExecuteNonQueryAsync();
            await using var sink = await StartAsync("jdbc:sqlite:" + file, isTolerant: false, Evolve);
            await sink.PutAsync("t", Row(("id", Schema.Int32, 1)));
            command.CommandText = "select sql || (select count(*) from t) || (select * from pragma_integrity_check) from sqlite_master where name = 't'";
            Assert.Equal(Table.Replace("NOT NULL", " NULL", StringComparison.Ordinal) + "1ok", await command.ExecuteScalarAsync());
        }
        finally
        {
            System.IO.File.Delete(file);
        }
    }

    [Fact]
    public async Task The_values_of_change_events_are_written_to_columns_of_their_source_types()
    {
        var json = SchemaBuilder.OfType(SchemaType.String).Named("io.debezium.data.Json").Build();
        var point = SchemaBuilder.Struct().Named("io.debezium.data.geometry.Point").Field("x", Schema.Float64).Field("y", Schema.Float64).Build();
        var (at, number) = (new Struct(point).Put("x", 1d).Put("y", 2.5), new Struct(AnyScale).Put("scale", 1).Put("value", new byte[] { 15 }));
        var (url, database) = await CreateAsync("create extension hstore; create table t(h hstore, hs hstore[], p point)");
        await using var sink = await StartAsync(url, isTolerant: false, Evolve);
        await sink.PutAsync(
            "t",
            Row(
                ("h", json, """{"a":"q\"","b":null}"""),
                ("hs", SchemaBuilder.Array(json).Build(), new List<object?> { "{}" }),
                ("p", point, at),
                ("ps", SchemaBuilder.Array(point).Build(), new List<object?> { at }),
                ("ns", SchemaBuilder.Array(AnyScale).Build(), new List<object?> { number, null })
            )
        );
        Assert.Equal(
            """
            "a"=>"q\"", "b"=>NULL {""} (1,2.5) {"(1,2.5)"} {1.5,NULL}
            """,
            await PostgreSql.QueryAsync(database, "select concat_ws(' ', h, hs, p, ps, ns) from t")
        );
    }

    private static Schema Number(int precision, int scale) =>
        LogicalTypes.DecimalBuilder(scale).Parameter("connect.decimal.precision", precision.ToString(CultureInfo.InvariantCulture)).Build();

    private async Task<(string Url, string Database)> CreateAsync(string statements)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, statements);
        return (url, database);
    }
}
