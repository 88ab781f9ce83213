using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for key handling in the JDBC sink, including keys that differ in .NET but are equal in the database.</summary>
public sealed class JdbcSinkKeyTests(PostgreSql server)
{
    private static readonly DateTime Second = new(2024, 7, 4, 12, 0, 0, DateTimeKind.Utc);

    private static readonly (string Type, Schema Schema, object First, object Second)[] Equal =
    [
        ("citext", Schema.String, "A", "a"),
        ("char(3)", Schema.String, "a", "a  "),
        ("numeric", Schema.String, "1.0", "1"),
        ("numeric(5,1)", Schema.String, "1.10", "1.1"),
        ("text collate hidden.plain", Schema.String, "A", "a"),
        ("double precision", Schema.Float64, 0.0, -0.0),
        ("inet", Schema.String, "::1", "0::1"),
    ];

    [Theory]
    [InlineData("upsert")]
    [InlineData("update")]
    public async Task The_last_row_wins_if_the_database_considers_the_keys_equal(string mode)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            database,
            "create extension citext; create schema hidden; create collation hidden.plain (provider = icu, locale = 'und-u-ks-level2', deterministic = false)"
        );
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("insert.mode", mode), ("pk.mode", "record_value"), ("pk.fields", "k"));
        for (var i = 0; i < Equal.Length; i++)
        {
            var (type, schema, first, second) = Equal[i];
            await PostgreSql.ExecuteAsync(database, $"create table t{i}(k {type} primary key, n int)");
            if (mode == "update")
                await PostgreSql.ExecuteAsync(database, $"insert into t{i} values('{first}', 0)");
            await sink.PutAsync($"t{i}", Row(schema, first, 1), Row(schema, second, 2), Row(schema, first, 3));
            Assert.Equal($"{type}: 3", await PostgreSql.QueryAsync(database, $"select '{type}: ' || n from t{i}"));
            Assert.Equal(1L, await PostgreSql.QueryAsync(database, $"select count(*) from t{i}"));
        }

        Assert.Empty(sink.Rejected);
    }

    [Fact]
    public async Task A_key_that_its_column_would_round_is_rejected_instead_of_replacing_another_row()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(k timestamptz(0) primary key, n int); create table d(k numeric(5,1) primary key, n int)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("insert.mode", "upsert"), ("pk.mode", "record_value"), ("pk.fields", "k"));
        await sink.PutAsync("t", Row(LogicalTypes.TimestampSchema, Second, 1), Row(LogicalTypes.TimestampSchema, Second.AddMilliseconds(200), 2));
        await sink.PutAsync("d", Row(Schema.String, "1.0", 1), Row(Schema.String, "1.02", 2));
        Assert.Equal("1,1", await PostgreSql.QueryAsync(database, "select t.n || ',' || d.n from t, d"));
        Assert.Equal([1L, 3], sink.Rejected.Select(row => row.Offset));
    }

    [Fact]
    public async Task Rows_with_null_keys_are_not_deduplicated()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(k text unique, n int)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("insert.mode", "upsert"), ("pk.mode", "record_value"), ("pk.fields", "k"));
        await sink.PutAsync(
            "t",
            Row(Schema.OptionalString, null, 1),
            Row(Schema.OptionalString, null, 2),
            Row(Schema.OptionalString, "a", 3),
            Row(Schema.OptionalString, "a", 4)
        );
        Assert.Equal("1,2,4", await PostgreSql.QueryAsync(database, "select string_agg(n::text, ',' order by n) from t"));
    }

    [Fact]
    public async Task A_tombstone_deletes_the_row_with_its_key()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create extension citext; create table t(k citext primary key, n int)");
        await using var sink = await JdbcSink.StartAsync(
            url,
            isTolerant: true,
            ("insert.mode", "upsert"),
            ("pk.mode", "record_key"),
            ("pk.fields", "k"),
            ("delete.enabled", "true")
        );
        var row = JdbcSink.Row(("n", Schema.Int32, 1));
        await sink.PutAsync([
            sink.Record("t", row, Schema.String, "a"),
            sink.Record("t", row, Schema.String, "b"),
            sink.Record("t", null, Schema.String, "A"),
            sink.Record("t", null),
            sink.Record("t", row),
        ]);
        Assert.Equal("b", await PostgreSql.QueryAsync(database, "select string_agg(k::text, ',') from t"));
        Assert.Equal([3L, 4], sink.Rejected.Select(refused => refused.Offset));
        Assert.Contains("requires records with a non-null key", sink.Rejected[0].Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Upsert_without_a_unique_index_waits_with_an_explanation()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(k text, n int)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("insert.mode", "upsert"), ("pk.mode", "record_value"), ("pk.fields", "k"));
        var error = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync("t", Row(Schema.String, "a", 1)));
        Assert.Contains("needs a primary key or a unique index", error.Message, StringComparison.Ordinal);
    }

    private static Struct Row(Schema schema, object? key, int number) => JdbcSink.Row(("k", schema, key), ("n", Schema.Int32, number));
}
