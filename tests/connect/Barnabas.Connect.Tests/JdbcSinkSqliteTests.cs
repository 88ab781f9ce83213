using System.Globalization;
using Barnabas.Connect.Data;
using Barnabas.Connect.Tests.Support;
using Microsoft.Data.Sqlite;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for value conversion and row rejection in the JDBC sink on SQLite.</summary>
public sealed class JdbcSinkSqliteTests : IDisposable
{
    private static readonly DateTime Noon = new(2024, 7, 4, 12, 0, 0, 500, DateTimeKind.Utc);

    private static readonly (string Type, Schema Schema, object Value, string Stored)[] Cases =
    [
        ("integer", Schema.Int64, long.MaxValue, "9223372036854775807"),
        ("numeric", Number("123.450"), BigDecimal.Parse("123.450"), "123.45"),
        ("numeric", Number("12.3456789012345678901"), BigDecimal.Parse("12.3456789012345678901"), "refused"),
        ("text", Number("12.3456789012345678901"), BigDecimal.Parse("12.3456789012345678901"), "12.3456789012345678901"),
        ("numeric", Schema.String, "123456789012345678901", "refused"),
        ("numeric", Number("0.00"), BigDecimal.Parse("9007199254740993.00"), "9007199254740993"),
        ("integer", Schema.String, "-9007199254740993.0", "-9007199254740993"),
        ("uuid", Schema.String, "12e45678", "refused"),
        ("uuid", Schema.String, "1e-999", "refused"),
        ("numeric", Schema.String, "1.5e-3", "0.0015"),
        ("numeric", Number("0"), BigDecimal.Parse("1e400"), "refused"),
        ("boolean", Schema.Boolean, true, "1"),
        ("date", LogicalTypes.DateSchema, Noon.Date, "2024-07-04"),
        ("date", LogicalTypes.TimestampSchema, Noon.AddHours(-10), "2024-07-03"),
        ("timestamp", LogicalTypes.TimestampSchema, Noon, "2024-07-04 08:00:00.500"),
        ("timestamp", LogicalTypes.DateSchema, Noon.Date, "2024-07-04 00:00:00.000"),
        ("time", LogicalTypes.TimeSchema, DateTime.UnixEpoch.AddMilliseconds(1), "00:00:00.001"),
        ("text", Schema.Bytes, new byte[] { 65 }, "A"),
        ("text", SchemaBuilder.Array(Schema.Int32).Build(), new List<object?> { 1, 2 }, "[1,2]"),
        ("text", Schema.String, "Grüße", "Grüße"),
        ("int check (v > 0)", Schema.Int32, -1, "refused"),
    ];

    private readonly string _file = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());

    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    public async Task Values_are_converted_to_the_column_type_or_rejected(string mode)
    {
        await using var sink = await JdbcSink.StartAsync(
            "jdbc:sqlite:" + _file,
            isTolerant: true,
            ("insert.mode", mode),
            ("pk.mode", "record_value"),
            ("pk.fields", "ID"),
            ("db.timezone", "America/New_York")
        );
        for (var i = 0; i < Cases.Length; i++)
        {
            var (type, schema, value, stored) = Cases[i];
            var table = string.Create(CultureInfo.InvariantCulture, $"t{i}");
            await QueryAsync($"create table {table}(id integer primary key, v {type}, twice text generated always as (v || v))");
            sink.Rejected.Clear();
            await sink.PutAsync(table, JdbcSink.Row(("ID", Schema.Int32, 1), ("v", schema, value), ("twice", Schema.OptionalString, null)));
            Assert.Equal($"{type}: {stored}", $"{type}: {(sink.Rejected.Count > 0 ? "refused" : await QueryAsync($"select cast(v as text) from {table}"))}");
        }
    }

    [Fact]
    public async Task Valid_rows_are_written_and_rejected_rows_are_reported()
    {
        await QueryAsync("create table t(id integer primary key, name text not null)");
        await using var sink = await JdbcSink.StartAsync("jdbc:sqlite:" + _file, isTolerant: true);
        await sink.PutAsync(
            "t",
            [.. Enumerable.Range(0, 9).Select(i => JdbcSink.Row(("id", Schema.Int32, i == 5 ? 1 : i), ("name", Schema.OptionalString, i == 3 ? null : "a")))]
        );
        Assert.Equal(7L, await QueryAsync("select count(*) from t"));
        Assert.Equal([3L, 5], sink.Rejected.Select(row => row.Offset));
    }

    [Fact]
    public async Task A_new_table_has_the_defaults_of_its_fields()
    {
        await using var sink = await JdbcSink.StartAsync("jdbc:sqlite:" + _file, isTolerant: false, ("auto.create", "true"), ("auto.evolve", "true"));
        await sink.PutAsync("Orders", JdbcSink.Row(("id", Schema.Int32, 1)));
        await sink.PutAsync(
            "orders",
            JdbcSink.Row(
                ("Id", Schema.Int32, 2),
                ("at", LogicalTypes.TimestampBuilder().Default(Noon).Build(), Noon),
                ("word", SchemaBuilder.OfType(SchemaType.String).Default("it's").Build(), "a")
            )
        );
        Assert.Equal("2024-07-04 12:00:00.500 it's", await QueryAsync("select at || ' ' || word from orders where id = 1"));
    }

    [Fact]
    public async Task A_table_name_may_contain_dots()
    {
        await using var sink = await JdbcSink.StartAsync("jdbc:sqlite:" + _file, isTolerant: false, ("auto.create", "true"));
        await sink.PutAsync("plant.line1.state", JdbcSink.Row(("id", Schema.Int32, 1)));
        await sink.PutAsync("main.orders", JdbcSink.Row(("id", Schema.Int32, 1)));
        Assert.Equal("orders,plant.line1.state", await QueryAsync("select group_concat(name) from (select name from sqlite_master order by name)"));
    }

    [Fact]
    public async Task A_new_task_writes_to_a_recreated_database_file()
    {
        await using (var sink = await JdbcSink.StartAsync("jdbc:sqlite:" + _file, isTolerant: false, ("auto.create", "true")))
            await sink.PutAsync("t", JdbcSink.Row(("id", Schema.Int32, 1)));
        System.IO.File.Delete(_file);
        await using (var sink = await JdbcSink.StartAsync("jdbc:sqlite:" + _file, isTolerant: false, ("auto.create", "true")))
            await sink.PutAsync("t", JdbcSink.Row(("id", Schema.Int32, 2)));
        Assert.Equal(2L, await QueryAsync("select id from t"));
    }

    [Fact]
    public async Task URL_parameters_are_applied_as_pragmas()
    {
        await using (var sink = await JdbcSink.StartAsync($"jdbc:sqlite:{_file}?journal_mode=WAL&synchronous=off", isTolerant: false, ("auto.create", "true")))
            await sink.PutAsync("t", JdbcSink.Row(("id", Schema.Int32, 1)));
        Assert.Equal("wal", await QueryAsync("pragma journal_mode"));
    }

    [Fact]
    public async Task The_sink_waits_while_another_connection_holds_the_write_lock()
    {
        await QueryAsync("create table t(id integer)");
        await using var other = new SqliteConnection($"Data Source={_file};Pooling=false");
        await other.OpenAsync(TestContext.Current.CancellationToken);
        await using var sink = await JdbcSink.StartAsync("jdbc:sqlite:" + _file, isTolerant: true);
        Task put;
        await using (var transaction = await other.BeginTransactionAsync(TestContext.Current.CancellationToken))
        {
            put = Task.Run(() => sink.PutAsync("t", JdbcSink.Row(("id", Schema.Int32, 1))), TestContext.Current.CancellationToken);
            Assert.Equal(0L, await QueryAsync("select count(*) from t"));
        }

        await put;
        Assert.Equal(1L, await QueryAsync("select count(*) from t"));
    }

    public void Dispose()
    {
        foreach (var file in new[] { _file, _file + "-wal", _file + "-shm" })
            System.IO.File.Delete(file);
    }

    private static Schema Number(string text) => LogicalTypes.DecimalBuilder(BigDecimal.Parse(text).Scale).Build();

    private async Task<object?> QueryAsync(string statement)
    {
        await using var connection = new SqliteConnection($"Data Source={_file};Pooling=false");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = statement;
        return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
    }
}
