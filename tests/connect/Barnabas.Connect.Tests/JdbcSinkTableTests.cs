using System.Globalization;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>The tables that the JDBC sink writes to: their names, kinds and columns.</summary>
public sealed class JdbcSinkTableTests(PostgreSql server)
{
    [Theory]
    [InlineData("orders", "${topic}", "public.orders")]
    [InlineData("shop.orders", "${topic}", "shop.orders")]
    [InlineData("größe-1", "${topic}", "public.\"größe-1\"")]
    public async Task The_table_name_follows_table_name_format(string topic, string format, string table)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create schema shop; create schema \"my.schema\"");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("table.name.format", format), ("auto.create", "true"));
        await sink.PutAsync(topic, Row(1, "a"));
        await sink.PutAsync(topic, Row(2, "b"));
        Assert.Equal(2L, await PostgreSql.QueryAsync(database, $"select count(*) from {table}"));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task The_error_for_a_dotted_table_name_explains_how_to_quote_it(string creates)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", creates));
        var error = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync("plant.line1", Row(1, "a")));
        Assert.Contains("set table.name.format to \"${topic}\" with the quotes", error.Message, StringComparison.Ordinal);
        await using var quoting = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", "true"), ("table.name.format", "\"${topic}\""));
        await quoting.PutAsync("plant.line1", Row(1, "a"));
        Assert.Equal(1L, await PostgreSql.QueryAsync(database, "select count(*) from \"plant.line1\""));
    }

    [Fact]
    public async Task Auto_create_fails_with_the_name_of_an_unsupported_field()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", "true"));
        var address = Row(1, "a");
        var row = JdbcSink.Row(("id", Schema.Int32, 1), ("address", address.Schema, address));
        var error = await Assert.ThrowsAsync<ConnectException>(() => sink.PutAsync("t", row));
        Assert.Contains("The field address is of type Struct", error.Message, StringComparison.Ordinal);
        await PostgreSql.ExecuteAsync(database, "create table t(id int, address jsonb)");
        await sink.PutAsync("t", row);
        Assert.Equal("a", await PostgreSql.QueryAsync(database, "select address ->> 'name' from t"));
    }

    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    public async Task Unquoted_identifiers_are_folded_to_lowercase(string mode)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table Orders(Id int primary key, Name text)");
        await using var sink = await JdbcSink.StartAsync(
            url,
            isTolerant: false,
            ("quote.sql.identifiers", "never"),
            ("auto.create", "true"),
            ("auto.evolve", "true"),
            ("insert.mode", mode),
            ("pk.mode", "record_value"),
            ("pk.fields", "ID")
        );
        foreach (var topic in new[] { "Orders", "New-Orders" })
        {
            await sink.PutAsync(topic, JdbcSink.Row(("ID", Schema.Int32, 1), ("Name", Schema.String, "a"), ("Order", Schema.OptionalString, "b")));
            Assert.Equal("1ab", await PostgreSql.QueryAsync(database, $"select id || name || \"order\" from \"{topic.ToLowerInvariant()}\""));
        }
    }

    [Theory]
    [InlineData("a\0", "text")]
    [InlineData("a", "\0")]
    public async Task Record_with_a_NUL_in_a_new_column_is_skipped(string name, string defaultValue)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("auto.create", "true"), ("auto.evolve", "true"));
        var text = SchemaBuilder.OfType(SchemaType.String).Optional().Default(defaultValue).Build();
        await sink.PutAsync("t", JdbcSink.Row(("id", Schema.Int32, 1)), JdbcSink.Row(("id", Schema.Int32, 2), (name, text, "x")));
        Assert.Equal("1", await PostgreSql.QueryAsync(database, "select string_agg(id::text, ',') from t"));
    }

    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    [InlineData("update")]
    public async Task Rows_are_written_to_every_kind_of_table_and_view(string mode)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        const string columns = "(id int primary key, name text)";
        await PostgreSql.ExecuteAsync(
            database,
            $"""
            create table plain{columns}; create view seen as select * from plain;
            create table parted{columns} partition by range (id); create table part1 partition of parted for values from (0) to (10);
            create table counted(id int generated always as identity primary key, name text, double text generated always as (name || name) stored);
            create table ruled{columns}; create table log(id int); create rule r as on insert to ruled do also insert into log values(new.id);
            create table guarded{columns}; alter table guarded enable row level security; create policy p on guarded using (true);
            do $$ begin create role app login; exception when others then null; end $$; grant all on all tables in schema public to app
            """
        );
        await using var sink = await JdbcSink.StartAsync(
            url,
            isTolerant: false,
            ("connection.user", "app"),
            ("insert.mode", mode),
            ("pk.mode", "record_value"),
            ("pk.fields", "id")
        );
        foreach (var table in new[] { "plain", "seen", "parted", "counted", "ruled", "guarded" })
        {
            var id = table == "seen" ? 2 : 1;
            if (mode == "update")
                await PostgreSql.ExecuteAsync(
                    database,
                    $"insert into {table}(id, name) {(table == "counted" ? "overriding system value" : "")} values({id}, 'old')"
                );
            if (mode == "upsert" && table == "ruled")
                continue; // PostgreSQL does not support ON CONFLICT on a table with rules
            await sink.PutAsync(
                table,
                table == "counted" ? JdbcSink.Row(("id", Schema.Int32, id), ("name", Schema.String, "a"), ("double", Schema.String, "no")) : Row(id, "a")
            );
            Assert.Equal(
                $"{table}: a",
                await PostgreSql.QueryAsync(database, string.Create(CultureInfo.InvariantCulture, $"select '{table}: ' || name from {table} where id = {id}"))
            );
        }

        Assert.Equal("aa", await PostgreSql.QueryAsync(database, "select double from counted"));
        if (mode == "insert")
            Assert.Equal(1L, await PostgreSql.QueryAsync(database, "select count(*) from log"));
    }

    [Fact]
    public async Task A_column_type_created_after_the_first_write_is_supported()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", "true"));
        await sink.PutAsync("t", Row(1, "a"));
        await PostgreSql.ExecuteAsync(database, "create type mood as enum ('happy'); alter table t alter name type mood using 'happy'");
        await sink.PutAsync("t", Row(2, "happy"));
        Assert.Equal(2L, await PostgreSql.QueryAsync(database, "select count(*) from t where name = 'happy'"));
    }

    [Fact]
    public async Task Auto_create_preserves_field_order_and_defaults()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(
            url,
            isTolerant: false,
            ("auto.create", "true"),
            ("auto.evolve", "true"),
            ("pk.mode", "record_value"),
            ("pk.fields", "id"),
            ("db.timezone", "America/New_York")
        );
        var noon = new DateTime(2024, 7, 4, 12, 0, 0, DateTimeKind.Utc);
        var word = SchemaBuilder.OfType(SchemaType.String).Optional().Default("it's").Build();
        var time = LogicalTypes.TimestampBuilder().Optional().Default(noon).Build();
        var list = SchemaBuilder.Array(Schema.Int32).Optional().Default(new List<object?> { 1, 2 }).Build();
        await sink.PutAsync("t", JdbcSink.Row(("name", word, null), ("id", Schema.Int32, 1)));
        await sink.PutAsync(
            "t",
            JdbcSink.Row(
                ("name", word, null),
                ("id", Schema.Int32, 2),
                ("at", time, noon),
                ("list", list, null),
                ("raw", SchemaBuilder.OfType(SchemaType.Bytes).Default(new byte[] { 1 }).Build(), new byte[] { 2 })
            )
        );
        Assert.Equal("(,1,\"2024-07-04 08:00:00\",\"{1,2}\",\"\\\\x01\")", await PostgreSql.QueryAsync(database, "select t::text from t where id = 1"));
        Assert.Equal("(,2,\"2024-07-04 08:00:00\",,\"\\\\x02\")", await PostgreSql.QueryAsync(database, "select t::text from t where id = 2"));
        await PostgreSql.ExecuteAsync(database, "insert into t(id) values(3)");
        Assert.Equal("it's", await PostgreSql.QueryAsync(database, "select name from t where id = 3"));
    }

    private static Struct Row(int id, string name) => JdbcSink.Row(("id", Schema.Int32, id), ("name", Schema.String, name));
}
