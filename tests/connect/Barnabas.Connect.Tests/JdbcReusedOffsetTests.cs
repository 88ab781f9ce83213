using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;
using Microsoft.Data.Sqlite;

namespace Barnabas.Connect.Tests;

/// <summary>With <c>pk.mode=kafka</c>, a replay changes nothing, and a record that reuses an offset replaces no row.</summary>
public sealed class JdbcReusedOffsetTests(PostgreSql server) : IDisposable
{
    private readonly string _file = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());

    public void Dispose() => System.IO.File.Delete(_file);

    [Theory]
    [InlineData("insert", false, true)]
    [InlineData("upsert", false, true)]
    [InlineData("upsert", false, false)]
    [InlineData("insert", true, false)]
    [InlineData("upsert", true, true)]
    public async Task A_reused_offset_waits_with_a_statement_that_keeps_both_rows(string mode, bool isSqlite, bool restarts)
    {
        var (url, database) = isSqlite ? ($"jdbc:sqlite:{_file}", "") : await server.CreateDatabaseAsync();
        (string, string)[] settings = [("auto.create", "true"), ("pk.mode", "kafka"), ("insert.mode", mode)];
        await using var first = await JdbcSink.StartAsync(url, isTolerant: true, settings);
        await using var second = await JdbcSink.StartAsync(url, isTolerant: true, settings);
        await first.PutAsync(Records("abc"));
        var sink = restarts ? second : first;
        await sink.PutAsync(Records("abcd"));

        var error = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(Records("aBCDE")));
        Assert.Equal("a,b,c,d", await QueryAsync("select string_agg(v, ',' order by __connect_offset) from t"));

        await QueryAsync(error.Message.Split("topic name: ")[1]);
        await sink.PutAsync(Records("aBCDE"));
        Assert.Equal("a,B,C,D,E,b,c,d", await QueryAsync("select string_agg(v, ',' order by length(__connect_topic), __connect_offset) from t"));
        Assert.Empty(sink.Rejected);

        List<SinkRecord> Records(string values) =>
            [
                .. values.Select(
                    (value, offset) =>
                        first.Record(
                            "t",
                            JdbcSink.Row(("v", Schema.String, $"{value}"), ("b", Schema.Bytes, new byte[1]), ("n", Schema.OptionalFloat64, null))
                        ) with
                        {
                            Offset = offset * 2,
                        }
                ),
            ];

        async Task<object?> QueryAsync(string query)
        {
            if (!isSqlite)
                return await PostgreSql.QueryAsync(database, query);
            await using var connection = new SqliteConnection($"Data Source={_file};Pooling=false");
            await connection.OpenAsync();
            await using var command = new SqliteCommand(query, connection);
            return await command.ExecuteScalarAsync();
        }
    }
}
