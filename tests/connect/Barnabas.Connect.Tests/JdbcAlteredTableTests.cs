using Barnabas.Connect.Data;
using Barnabas.Connect.Tests.Support;
using Microsoft.Data.Sqlite;

namespace Barnabas.Connect.Tests;

/// <summary>The JDBC sink when a table is altered between two batches.</summary>
public sealed class JdbcAlteredTableTests(PostgreSql server)
{
    [Theory]
    [LongScenarioData("insert")]
    [InlineData("upsert")]
    [LongScenarioData("update")]
    public async Task Sink_converts_values_to_the_new_column_type(string mode)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(
            url,
            isTolerant: true,
            ("insert.mode", mode),
            ("pk.mode", "record_value"),
            ("pk.fields", "id"),
            ("max.retries", "0")
        );
        (string Old, string New, string Value)[] changes =
        [
            ("numeric(10,2)", "numeric(12,4)", "1.2345"),
            ("real", "double precision", "1234567.891"),
            ("date", "timestamp", "2026-01-02 03:04:05"),
            ("timestamp(0)", "timestamp(3)", "2026-01-02 03:04:05.678"),
        ];
        foreach (var (index, change) in changes.Index())
        {
            var table = $"t{index}";
            await PostgreSql.ExecuteAsync(database, $"create table {table}(id int primary key, v {change.Old})");
            if (mode == "update")
                await PostgreSql.ExecuteAsync(database, $"insert into {table} values (1)");
            await sink.PutAsync(table, Row(1, change.Value));
            await PostgreSql.ExecuteAsync(database, $"alter table {table} alter v type {change.New}");
            await sink.PutAsync(table, Row(mode == "insert" ? 2 : 1, change.Value));
            Assert.Equal(change.Value, await PostgreSql.QueryAsync(database, $"select v::text from {table} order by id desc"));
        }

        // Only the old types would have rounded the values.
        Assert.Equal([0L, 2, 4, 6], sink.Rejected.Select(row => row.Offset));
    }

    [Fact]
    public async Task Sink_keeps_the_time_after_a_SQLite_date_column_becomes_a_timestamp()
    {
        var directory = Directory.CreateTempSubdirectory("barnabas-sqlite-");
        try
        {
            var file = Path.Combine(directory.FullName, "test.db");
            await using var connection = new SqliteConnection($"Data Source={file};Pooling=false");
            await connection.OpenAsync(TestContext.Current.CancellationToken);
            await using var sink = await JdbcSink.StartAsync("jdbc:sqlite:" + file, isTolerant: false, ("max.retries", "0"));
            var row = JdbcSink.Row(("v", LogicalTypes.TimestampSchema, new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc)));
            await QueryAsync("create table t(v date)");
            await sink.PutAsync("t", row);
            await QueryAsync("drop table t; create table t(v timestamp)");
            await sink.PutAsync("t", row);
            Assert.Equal("2026-01-02 03:04:05.000", await QueryAsync("select group_concat(v) from t"));

            async Task<object?> QueryAsync(string statement)
            {
                await using var command = new SqliteCommand(statement, connection);
                return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
            }
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static Struct Row(int id, string value) => JdbcSink.Row(("id", Schema.Int32, id), ("v", Schema.String, value));
}
