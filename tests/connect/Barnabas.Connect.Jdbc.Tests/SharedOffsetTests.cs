using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Source;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>Rows that share an offset, as the lines of one order in a join do.</summary>
public sealed class SharedOffsetTests(MySqlServer server)
{
    private const string Table = "create table t (id int, n int not null, at datetime not null)";
    private const string Rows =
        Table
        + "; insert into t values (1, 1, 0), (2, 1, 0), (3, 2, 0), (4, 2, 0), (5, 2, 0), (6, 2, 0), (7, 3, 0), (8, 4, 0); "
        + "update t set at = '2024-01-01' + interval n day";

    [Theory]
    [InlineData("incrementing")]
    [InlineData("timestamp+incrementing")]
    [InlineData("timestamp")]
    public async Task Resuming_from_any_record_offset_loses_no_rows_and_resuming_at_a_poll_boundary_causes_no_duplicates(string mode)
    {
        var database = await server.CreateDatabaseAsync(Rows);
        await using var source = await TestSource.StartAsync(database, Settings(mode, "batch.max.rows=3"));
        await source.PollAsync();
        Assert.Equal(6, source.Records.Count);
        int[] firstUnread = [1, 3, 3, 3, 3, 7];
        foreach (var (record, first) in source.Records.Zip(firstUnread))
        {
            await using var resumed = await TestSource.ResumeAsync(database, record.SourceOffset!.ToDictionary(), Settings(mode));
            await resumed.PollAsync();
            Assert.Equal(Enumerable.Range(first, 9 - first), resumed.Records.Select(Id).Order());
        }
    }

    [Theory]
    [InlineData("incrementing", "LIMIT 1")]
    [InlineData("timestamp+incrementing", "limit 3")]
    [InlineData("timestamp", "LIMIT 8")]
    [InlineData("incrementing", "LIMIT 0, 3")]
    [InlineData("incrementing", "/* limit 100 */ LIMIT /* rows */ 03 OFFSET 0 -- offset 5")]
    public async Task A_LIMIT_in_the_query_suffix_does_not_skip_rows_that_share_an_offset(string mode, string suffix)
    {
        await using var source = await TestSource.StartAsync(await server.CreateDatabaseAsync(Rows), Settings(mode, $"query.suffix={suffix}"));
        await source.ReadAsync(8);
        await source.PollAsync();
        Assert.Equal(Enumerable.Range(1, 8), source.Records.Select(Id).Order());
    }

    [Theory]
    [InlineData("LIMIT 0,10", "LIMIT 0,11")]
    [InlineData("# limit 5\nlimit 10 for update", "# limit 5\nlimit 11 for update")]
    [InlineData("OFFSET 0 ROWS FETCH NEXT 10 ROWS ONLY;", "OFFSET 0 ROWS FETCH NEXT 11 ROWS ONLY;")]
    [InlineData("FETCH FIRST ROW ONLY", "FETCH FIRST 2 ROW ONLY")]
    [InlineData(", `limit` LIMIT ALL", ", `limit` LIMIT ALL")]
    [InlineData("LIMIT 18446744073709551615", "LIMIT 18446744073709551615")]
    public void The_row_limit_in_a_query_suffix_is_increased_by_one(string suffix, string expected)
    {
        var limit = new RowLimit(new JdbcSourceConfig(SuffixConfig("incrementing", suffix)));
        Assert.Equal(expected.Split(' '), limit.Suffix.Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    [Theory]
    [InlineData("LIMIT 5, 10")]
    [InlineData("LIMIT 10 OFFSET 5")]
    [InlineData("OFFSET 1 ROW FETCH FIRST 10 ROWS ONLY")]
    [InlineData("LIMIT 5 * 2")]
    [InlineData("LIMIT (10)")]
    [InlineData("LIMIT 10 ROWS EXAMINED 100")]
    [InlineData("/*! LIMIT 10 */")]
    [InlineData("FOR UPDATE SKIP LOCKED")]
    public void A_suffix_that_would_skip_rows_is_rejected_except_in_bulk_mode(string suffix)
    {
        Assert.Contains("would skip rows", new JdbcSourceConnector().ValidateTogether(SuffixConfig("incrementing", suffix))["query.suffix"]);
        Assert.Empty(new JdbcSourceConnector().ValidateTogether(SuffixConfig("bulk", suffix)));
    }

    [Theory]
    [InlineData("requested", 10_000, null)]
    [InlineData("required", 10_201, 1L)]
    public async Task Many_rows_that_share_an_offset_are_split_across_polls_unless_exactly_once_is_required(string support, int polled, long? offset)
    {
        var database = await server.CreateDatabaseAsync(
            $"{Table}; insert into t with recursive s(i) as (select 0 union all select i + 1 from s where i < 100) select 0, 1, '2024-01-01' from s a, s b"
        );
        var settings = Settings("incrementing", $"exactly.once.support={support}");
        Assert.True(new JdbcSourceConnector().SupportsExactlyOnce(database.Config(settings)));
        Assert.False(new JdbcSourceConnector().SupportsExactlyOnce(database.Config("mode=bulk")));
        await using var source = await TestSource.StartAsync(database, settings);
        await source.PollAsync();
        Assert.Equal((polled, offset), (source.Records.Count, (long?)source.Records[^1].SourceOffset!.GetValueOrDefault("incrementing")));
        Assert.Equal(10_201, (await source.ReadAsync(10_201)).Count);
        Assert.Equal(1L, source.Records[^1].SourceOffset!["incrementing"]);
    }

    [Fact]
    public async Task A_LIMIT_causes_no_duplicates_when_rows_that_share_an_offset_span_several_polls()
    {
        var database = await server.CreateDatabaseAsync(
            $"{Table}; insert into t with recursive s(i) as (select 0 union all select i + 1 from s where i < 110) select 0, 1, '2024-01-01' from s a, s b"
        );
        await using var source = await TestSource.StartAsync(database, Settings("incrementing", "query.suffix=LIMIT 5500"));
        await source.ReadAsync(12_321);
        Assert.Equal((12_321, 1L), (source.Records.Count, (long?)source.Records[^1].SourceOffset!.GetValueOrDefault("incrementing")));
    }

    private static string[] Settings(string mode, params string[] others) =>
        [$"mode={mode}", "incrementing.column.name=n", "timestamp.column.name=at", .. others];

    private static Dictionary<string, string> SuffixConfig(string mode, string suffix) =>
        new()
        {
            ["connection.url"] = "jdbc:sqlite:shop.db",
            ["topic.prefix"] = "p",
            ["mode"] = mode,
            ["query.suffix"] = suffix,
        };

    private static int Id(SourceRecord record) => (int)((Struct)record.Value!).Get("id")!;
}
