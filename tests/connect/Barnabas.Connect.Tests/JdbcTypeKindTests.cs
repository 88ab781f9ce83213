using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;
using static Barnabas.Connect.Tests.Support.JdbcSink;

namespace Barnabas.Connect.Tests;

/// <summary>Change events whose field has another kind of type than its PostgreSQL column.</summary>
public sealed class JdbcTypeKindTests(PostgreSql server)
{
    private static readonly Schema Micros = SchemaBuilder.OfType(SchemaType.Int64).Named("io.debezium.time.MicroTimestamp").Build();

    [Fact]
    public async Task Every_pair_of_column_type_and_field_type_keeps_the_value_or_has_a_remedy_that_works()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create type mood as enum ('a')");
        await using var sink = await StartAsync(
            url,
            isTolerant: true,
            ("auto.evolve", "true"),
            ("delete.enabled", "true"),
            ("pk.mode", "record_key"),
            ("pk.fields", "id"),
            ("max.retries", "100")
        );
        var pairs = new TypePairs(
            statements => PostgreSql.ExecuteAsync(database, statements),
            async names =>
                (string[])
                    (await PostgreSql.QueryAsync(database, $"set timezone = 'UTC'; select array[{string.Join("::text, ", names)}::text] from t where id = 2"))!,
            async row =>
            {
                sink.Rejected.Clear();
                await sink.PutAsync([sink.Record("t", row, Schema.Int32, 2)]);
                return sink.Rejected.Select(rejected => rejected.Reason).FirstOrDefault();
            },
            "alter table t alter v0 type text"
        );
        await pairs.CheckAsync([
            ("bool", "true"),
            ("smallint", "1"),
            ("int", "1"),
            ("bigint", "1"),
            ("numeric(10,2)", "1"),
            ("real", "1"),
            ("uuid", "gen_random_uuid()"),
            ("date", "now()"),
            ("time", "now()"),
            ("timestamp", "now()"),
            ("timestamptz", "now()"),
            ("varchar(3)", "'a'"),
            ("char(3)", "'a'"),
            ("text", "'a'"),
            ("bytea", "'a'"),
            ("jsonb", "'1'"),
            ("int[]", "'{1}'"),
            ("text[]", "'{a}'"),
            ("date[]", "'{2024-01-01}'"),
        ]);
        foreach (var column in new[] { ("interval", "'1 day'"), ("inet", "'10.0.0.1'"), ("mood", "'a'") })
            await pairs.CheckAsync([column], mayReject: true);
    }

    [Theory]
    [InlineData("")]
    [InlineData("primary key")]
    public async Task A_field_that_changes_from_number_to_time_waits_after_the_earlier_records_are_committed(string key)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, $"create table t (v bigint {key} default 0)");
        await using var sink = await StartAsync(url, isTolerant: true, ("auto.evolve", "true"));
        List<SinkRecord> records = [sink.Record("t", CapturedRow(("v", Schema.Int64, 7L))), sink.Record("t", CapturedRow(("v", Micros, 1_000_000L)))];
        var error = await Assert.ThrowsAnyAsync<RetriableException>(() => sink.PutAsync(records));
        Assert.Equal(7L, await PostgreSql.QueryAsync(database, "select v from t"));

        await PostgreSql.ExecuteAsync(database, error.Message.Split("again: ")[1]);
        await sink.PutAsync(records);
        Assert.Equal("1970-01-01 00:00:01", await PostgreSql.QueryAsync(database, "select string_agg(v::text, ',') from t"));
    }

    [Fact]
    public async Task A_mismatch_that_a_new_task_finds_is_in_its_status_until_the_column_is_replaced()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t (v bigint)");
        await using var sink = await StartAsync(url, isTolerant: false, ("auto.evolve", "true"));
        await sink.PutAsync("t", CapturedRow(("v", Micros, 1_000_000L)));

        await PostgreSql.ExecuteAsync(database, sink.Warning!.Split("again: ")[1]);
        await sink.PutAsync("t", CapturedRow(("v", Micros, 1_000_000L)));

        Assert.Equal("1970-01-01 00:00:01", await PostgreSql.QueryAsync(database, "select string_agg(v::text, ',') from t"));
        Assert.Null(sink.Warning);
    }

    [Theory]
    [InlineData("timestamp", "auto.evolve", "1970-01-01 00:00:01")]
    [InlineData("timestamp", "delete.enabled", "1970-01-01 00:00:01")]
    [InlineData("bigint", "auto.evolve", "1000")]
    public async Task A_column_that_differs_from_its_field_on_purpose_keeps_its_epoch_times(string type, string setting, string expected)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, $"create table t (id int, v {type})");
        (string, string)[] unit = setting == "delete.enabled" ? [("epoch.time.unit", "milliseconds")] : [];
        await using var sink = await StartAsync(url, isTolerant: false, [(setting, "true"), ("pk.mode", "record_key"), ("pk.fields", "id"), .. unit]);
        await sink.PutAsync([sink.Record("t", CapturedRow(("v", type == "bigint" ? Micros : Schema.Int64, 1000L)), Schema.Int32, 1)]);
        Assert.Equal(expected, await PostgreSql.QueryAsync(database, "select v::text from t"));
    }
}
