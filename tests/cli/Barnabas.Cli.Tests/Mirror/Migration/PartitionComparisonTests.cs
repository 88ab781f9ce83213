using System.IO.Hashing;
using System.Text;
using Barnabas.Client.Consumer;
using Barnabas.Mirror.Migration.Comparison;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Cli.Tests.Mirror.Migration;

/// <summary>
/// Logs are written as words, one per offset: <c>k=v</c> is a record, <c>k=</c> a tombstone, <c>_</c> an offset without a visible record (a marker, an aborted
/// record or a compacted one), and <c>~</c> an offset before the log start.
/// </summary>
public sealed class PartitionComparisonTests
{
    private const long Timestamp = 1000;
    private static readonly CleanupRules Keep = new(IsCompacted: false, null, null);
    private static readonly CleanupRules Expire = Keep with { ExpiredBefore = Timestamp + 1 };
    private static readonly CleanupRules Compact = Keep with { IsCompacted = true };

    [Theory]
    [InlineData("", "", "Equal")]
    [InlineData("a=1 _ _ b=2 _", "a=1 b=2 _", "Equal")]
    [InlineData("a=1 b=2", "", "Behind")]
    [InlineData("a=1 b=2", "a=1 _", "Behind")]
    [InlineData("a=1 b=2", "b=2", "Different")]
    [InlineData("a=1 b=2", "b=2 a=1", "Different")]
    [InlineData("a=1 b=2", "a=1 a=1 b=2", "Different")]
    [InlineData("a=1 b=2", "a=1 b=2 c=3", "Different")]
    [InlineData("a=1 b=2 c=3", "a=1 c=3", "Different")]
    [InlineData("", "a=1", "Different")]
    [InlineData("~ ~ c=3 d=4", "a=1 b=2 c=3 d=4", "Equal")]
    [InlineData("~ ~ c=3 d=4", "c=3 d=4", "Equal")]
    [InlineData("~ ~ c=3 d=4", "a=1 b=2 c=3", "Behind")]
    [InlineData("~ c=3 d=4", "a=1 b=2 c=3 d=4", "Different")]
    [InlineData("~ ~ c=3", "a=1 b=2 c=3 x=9", "Different")]
    [InlineData("~ ~", "a=1 b=2", "Equal")]
    [InlineData("~ ~ a=1 a=1", "a=1 a=1 a=1 a=1", "Equal")]
    [InlineData("~ ~ a=1 b=2 a=1 c=3", "a=1 b=2 a=1 b=2 a=1 c=3", "Equal")]
    [InlineData("a=1 b=2", "~ b=2", "Different")]
    [InlineData("a=1 b=2", "~ ~", "Behind")]
    public async Task Logs_without_expired_records_are_equal_only_if_the_target_has_every_source_record_once(string source, string target, string state) =>
        Assert.Equal(state, $"{(await CompareAsync(source, target, Keep)).State}");

    [Theory]
    [InlineData("a=1 b=2 c=3", "~ ~ c=3", "Equal")]
    [InlineData("a=1 b=2", "~ ~", "Equal")]
    [InlineData("a=1 b=2 c=3", "~ b=2", "Behind")]
    [InlineData("a=1 b=2 c=3", "~ c=3", "Different")]
    [InlineData("a=1 b=2 c=3", "c=3", "Different")]
    public async Task Expired_records_may_be_missing_only_below_the_start_of_the_target(string source, string target, string state) =>
        Assert.Equal(state, $"{(await CompareAsync(source, target, Expire)).State}");

    [Theory]
    [InlineData(100, "Equal")]
    [InlineData(10_000, "Different")]
    public async Task A_size_limit_explains_missing_records_only_if_the_target_has_reached_it(long limit, string state) =>
        Assert.Equal(state, $"{(await CompareAsync("a=1 b=2", "~ b=2", Keep with { RetentionBytes = limit })).State}");

    [Theory]
    [InlineData("a=1 b=2", false, false, true)]
    [InlineData("a=1 b=2", true, false, true)]
    [InlineData("a=1 b=2", false, true, false)]
    [InlineData("a=1 b=2", true, true, false)]
    [InlineData("~ a=1 b=2", false, false, true)]
    [InlineData("~ a=1 b=2", true, false, true)]
    public async Task Unexpired_records_that_a_size_limit_deleted_only_from_the_target_are_noticed(
        string source,
        bool isCompacted,
        bool isExpired,
        bool isOversized
    )
    {
        var rules = (isExpired ? Expire : Keep) with { IsCompacted = isCompacted, RetentionBytes = 100 };
        var result = await CompareAsync(source, "~ b=2", rules);
        Assert.Equal((ContentState.Equal, isOversized), (result.State, result.IsOversized));
    }

    [Theory]
    [InlineData("a=1 b=1 a=2", "_ b=1 a=2", "Equal")]
    [InlineData("_ b=1 a=2", "a=1 b=1 a=2", "Equal")]
    [InlineData("_ _ b=1", "a=1 a= b=1", "Equal")]
    [InlineData("a=1 a= b=1", "_ _ b=1", "Equal")]
    [InlineData("_ _ b=1", "a=1 b=1", "Different")]
    [InlineData("~ ~ b=1", "a=1 b=1", "Different")]
    [InlineData("_ a= b=1", "a=1 b=1", "Different")]
    [InlineData("_ a=2 b=1", "a=1 b=1", "Different")]
    [InlineData("a=1 b=1", "b=1", "Different")]
    [InlineData("a=1 b=1", "b=1 a=1", "Different")]
    [InlineData("_ b=1 a=2", "a=1 b=1", "Behind")]
    [InlineData("a=1", "", "Behind")]
    public async Task Compacted_logs_are_equal_if_their_latest_records_are(string source, string target, string state) =>
        Assert.Equal(state, $"{(await CompareAsync(source, target, Compact)).State}");

    [Theory]
    [InlineData("~ b=1", "a=1 b=1", "Equal")]
    [InlineData("a=1 b=1", "~ b=1", "Equal")]
    [InlineData("a=1 b=1 c=1", "~ a=1 c=1", "Different")]
    [InlineData("~ a=1 c=1", "a=1 b=1 c=1", "Different")]
    public async Task Retention_of_a_compacted_log_explains_only_its_oldest_keys(string source, string target, string state) =>
        Assert.Equal(state, $"{(await CompareAsync(source, target, Expire with { IsCompacted = true })).State}");

    [Theory]
    [InlineData("a=1 _ b=2 c=3", "a=1 b=2 _ c=3", 1L, 1L, null)]
    [InlineData("a=1 _ b=2 c=3", "a=1 b=2 _ c=3", 3L, 2L, null)]
    [InlineData("a=1 _ b=2 c=3", "a=1 b=2 _ c=3", 3L, 3L, null)]
    [InlineData("a=1 _ b=2 c=3", "a=1 b=2 _ c=3", 2L, 2L, "would skip 1 record")]
    [InlineData("a=1 _ b=2 c=3", "a=1 b=2 _ c=3", 4L, 1L, "would repeat 2 records")]
    [InlineData("", "", 0L, null, "has no offset on the target")]
    [InlineData("a=1", "a=1", 1L, 5L, "has offset 5 on the target, outside its log (0 to 1)")]
    [InlineData("a=1", "~ ~", 1L, 1L, "has offset 1 on the target, outside its log (2 to 2)")]
    [InlineData("a=1 b=2", "~ b=2", 0L, 1L, "would skip 1 record")]
    [InlineData("~ b=2", "a=1 b=2", 1L, 0L, "would repeat 1 record")]
    [InlineData("~ b=2", "a=1 b=2", 0L, 0L, null)]
    [InlineData("~ b=2", "b=2", 0L, null, null)]
    [InlineData("a=1", "a=1", null, 1L, "has no offset on the source, and would skip 1 record")]
    [InlineData("a=1", "a=1", 5L, 1L, "has offset 5 on the source, past its log end (1)")]
    [InlineData("a=1", "a=1", 5L, null, "has offset 5 on the source, past its log end (1)")]
    [InlineData("a=1", "a=1", null, 5L, "has offset 5 on the target, outside its log (0 to 1)")]
    [InlineData("~ b=2 c=3", "~ c=3", 0L, null, "would skip 1 record")]
    public async Task A_group_must_have_the_same_records_left_on_both_clusters(string source, string target, long? from, long? to, string? problem)
    {
        var result = await CompareAsync(source, target, Expire, new GroupPosition("g", from, to));
        Assert.Equal(ContentState.Equal, result.State);
        Assert.Equal(problem, result.GroupProblems.SingleOrDefault().Problem);
    }

    [Theory]
    [InlineData("a=1 _ b=2 _", false)]
    [InlineData("_ _ a=1 b=2 _", true)]
    [InlineData("a=1 _ _ _ b=2 _", true)]
    public async Task Aborted_records_on_the_target_are_noticed(string target, bool hasGaps) =>
        Assert.Equal(hasGaps, (await CompareAsync("a=1 b=2", target, Keep)).HasGaps);

    [Fact]
    public void A_record_without_a_timestamp_is_not_assumed_to_have_expired() => Assert.False(Expire.IsExpired(-1));

    [Fact]
    public void Every_part_of_a_record_affects_its_digest()
    {
        RecordDigest[] records =
        [
            Digest(0, "k", "v"),
            Digest(0, "kv", ""),
            Digest(0, "", "kv"),
            Digest(0, null, "kv"),
            Digest(0, "kv", null),
            Digest(0, "k", "v", Timestamp + 1),
            Digest(0, "k", "v", Timestamp, new RecordHeader("h", null)),
            Digest(0, "k", "v", Timestamp, new RecordHeader("h", Array.Empty<byte>())),
            Digest(0, "k", "v", Timestamp, new RecordHeader("h", new byte[1])),
            Digest(0, "k", "v", Timestamp, new("h", null), new("i", null)),
            Digest(0, "k", "v", Timestamp, new("i", null), new("h", null)),
        ];
        Assert.All(records, record => Assert.Single(records, other => record.IsCopiedBy(other)));
        Assert.True(Digest(0, "k", "v", timestamp: -1).IsCopiedBy(records[0]));
    }

    [Fact]
    public async Task Random_cleanup_keeps_logs_equal_and_any_fault_in_a_surviving_record_is_found()
    {
        for (var seed = 0; seed < 400; seed++)
        {
            var random = new Random(seed);
            var isCompacted = seed % 2 == 0;
            var history = Enumerable.Range(0, seed < 4 ? 10_000 : random.Next(20, 200)).Select(i => $"k{random.Next(40)}={i}").ToList();
            var (source, target) = (Clean(history, isCompacted, random), Clean(history, isCompacted, random));
            var rules = isCompacted ? Compact : Expire;

            // The last ten records are never deleted. Choose one that is the latest of its key.
            var chosen = history.TakeLast(10).GroupBy(word => word.Split('=')[0]).First().Last();
            var (from, at) = (source.IndexOf(chosen), target.IndexOf(chosen));
            var equal = await RunAsync(target, new("exact", from, at), new("ahead", from, at + 1), new("behind", from + 1, at));
            Assert.True(equal.State == ContentState.Equal, $"seed {seed}: {equal}");
            Assert.True(
                equal.GroupProblems.Select(problem => problem.Group).SequenceEqual(["ahead", "behind"]),
                $"seed {seed}: {string.Join(", ", equal.GroupProblems)}"
            );
            foreach (var fault in (string[])["_", chosen + "x", $"{chosen} other=1"])
            {
                var faulty = await RunAsync(target.ConvertAll(word => word == chosen ? fault : word));
                Assert.True(faulty.State != ContentState.Equal, $"seed {seed}: {chosen} became {fault}");
            }

            // A limit of 7 keys forces many passes.
            Task<ComparisonResult> RunAsync(List<string> copy, params GroupPosition[] groups) =>
                PartitionComparison.RunAsync(new(Log(string.Join(' ', source)), Log(string.Join(' ', copy)), rules, groups), maxKeys: 7);
        }
    }

    [Theory]
    [InlineData(2, Timestamp + 1, "Behind")]
    [InlineData(1, Timestamp + 1, "Different")]
    [InlineData(2, Timestamp - 1, "Different")]
    public async Task A_target_that_ends_before_the_start_of_the_source_is_behind(long start, long timestamp, string state)
    {
        var source = new PartitionLog(start, start + 1, new[] { Digest(start, "c", "3", timestamp) }.ToAsyncEnumerable());
        Assert.Equal(state, $"{(await PartitionComparison.RunAsync(new PartitionPair(source, Log("a=1 b=2"), Keep, []))).State}");
    }

    // Removes records up to a random point, as compaction or retention would, and adds random gaps.
    private static List<string> Clean(List<string> history, bool isCompacted, Random random)
    {
        var cleanedTo = random.Next(history.Count - 10);
        var latest = history.GroupBy(word => word.Split('=')[0]).Select(versions => versions.Last()).ToHashSet();
        List<string> log = [];
        for (var i = 0; i < history.Count; i++)
        {
            log.Add(
                i >= cleanedTo || (isCompacted && latest.Contains(history[i])) ? history[i]
                : isCompacted ? "_"
                : "~"
            );
            if (i >= cleanedTo && random.Next(5) == 0)
                log.Add("_");
        }

        return log;
    }

    private static Task<ComparisonResult> CompareAsync(string source, string target, CleanupRules rules, params GroupPosition[] groups) =>
        PartitionComparison.RunAsync(new PartitionPair(Log(source), Log(target), rules, groups));

    private static PartitionLog Log(string text)
    {
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        List<RecordDigest> records = [];
        foreach (var (offset, word) in words.Index())
        {
            if (word.Split('=') is [var key, var value])
                records.Add(Digest(offset, key, value.Length == 0 ? null : value));
        }

        return new PartitionLog(words.Count(word => word == "~"), words.Length, records.ToAsyncEnumerable());
    }

    private static RecordDigest Digest(long offset, string? key, string? value, long timestamp = Timestamp, params RecordHeader[] headers) =>
        RecordDigest.Of(new ConsumeResult<byte[]?, byte[]?>(new TopicPartition("t", 0), offset, Bytes(key), Bytes(value), timestamp, headers), new XxHash3());

    private static byte[]? Bytes(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);
}
