using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;

namespace Barnabas.WebConsole.Tests;

/// <summary>Tests the search algorithm on generated records, without a broker.</summary>
public sealed class SearchTests
{
    [Theory]
    [InlineData(SearchFrom.Newest, 7)]
    [InlineData(SearchFrom.Oldest, 7)]
    [InlineData(SearchFrom.Newest, 120)]
    [InlineData(SearchFrom.Oldest, 120)]
    public void Paged_search_returns_each_record_once_and_in_order(object start, int partitions)
    {
        var from = (SearchFrom)start;
        var random = new Random(TestContext.Current.Test!.UniqueID.GetHashCode(StringComparison.Ordinal));
        var topic = Topic(random, partitions, records: 2_000);
        var found = new List<RecordRow>();
        string? next = null;
        do
        {
            var page = Run(
                topic,
                new RecordQuery
                {
                    Topic = "t",
                    From = from,
                    Most = 30,
                    Positions = next is null ? null : OffsetToken.Parse(next),
                },
                out _
            );
            Assert.InRange(page.Records.Count, 1, 30);
            found.AddRange(page.Records);
            next = page.Next;
        } while (next is not null);
        var expected = topic
            .SelectMany(partition => partition)
            .OrderBy(record => record.Timestamp)
            .ThenBy(record => record.Partition)
            .ThenBy(record => record.Offset)
            .Select(record => (record.Partition, record.Offset));
        Assert.Equal(from == SearchFrom.Newest ? expected.Reverse() : expected, found.Select(record => (record.Partition, record.Offset)));
    }

    [Theory]
    [InlineData(1, true, "")]
    [InlineData(2, true, "a")]
    [InlineData(3, false, "")]
    [InlineData(4, false, "a")]
    public void Paging_after_live_polls_has_no_gaps_when_timestamps_are_unordered(int seed, bool isNewestFirst, string text)
    {
        var random = new Random(seed);
        var topic = Topic(random, partitions: 4, records: 0);
        var query = new RecordQuery
        {
            Topic = "t",
            From = isNewestFirst ? SearchFrom.Newest : SearchFrom.Oldest,
            Filter = new(text, "", ""),
        };
        var list = new RecordList(isNewestFirst);
        Produce(2_000);
        var found = Run(topic, query, out _);
        list.Append(found);
        foreach (var burst in isNewestFirst ? (int[])[20, 400, 0, 1, 30, 30] : [])
        {
            Produce(burst);
            list.Prepend(found = Run(topic, query with { After = OffsetToken.Parse(found.Ends!) }, out _));
        }
        var seen = list.Records.ToList();
        while (list.Next is { } next)
        {
            list.Append(Run(topic, query with { Positions = OffsetToken.Parse(next) }, out _));
            seen.AddRange(list.Records.Skip(seen.Count - list.Hidden));
        }
        Assert.Equal(RecordList.MaxRows, list.Count);
        if (isNewestFirst)
            seen.Reverse();
        Assert.Equal(
            topic.SelectMany(log => log).Where(record => query.Filter.Matches(Decode(record)) == true).Select(record => (record.Partition, record.Offset)),
            seen.OrderBy(row => row.Partition).Select(row => (row.Partition, row.Offset))
        );

        void Produce(int count)
        {
            foreach (var partition in random.GetItems<int>([0, 0, 1, 2, 3], count))
                topic[partition].Add(new(new("t", partition), topic[partition].Count, null, random.GetItems("abc"u8, 1), random.Next(1_000)));
        }
    }

    [Fact]
    public void Search_for_the_newest_records_reads_only_the_end_of_each_partition()
    {
        var topic = Topic(new Random(1), partitions: 100, records: 100_000);
        var newest = Run(topic, new RecordQuery { Topic = "t", Most = 50 }, out var read);
        Assert.Equal(50, newest.Records.Count);
        // At most 50 records per partition, not the whole topic.
        Assert.InRange(read, 50, 5_000);
    }

    [Theory]
    [InlineData("$.price > 5", true)]
    [InlineData("$.price = 7", true)]
    [InlineData("price == 7", true)]
    [InlineData(".price < 5", false)]
    [InlineData("$.customer.name == 'seoyeon = \"$\"'", true)]
    [InlineData("$.customer.name", true)]
    [InlineData("$.items[?@.id == 2]", true)]
    [InlineData("$.items[1].id == 2 && $.price > 6", true)]
    [InlineData("$.missing", false)]
    public void RecordFilter_accepts_shorthand_JSONPath_expressions(string path, bool matches)
    {
        const string value = """{"price": 7, "customer": {"name": "seoyeon = \"$\""}, "items": [{"id": 1}, {"id": 2}]}""";
        Assert.Equal(matches, new RecordFilter("", "", path).Matches(PayloadTests.Create(value)));
    }

    [Fact]
    public void Invalid_JSONPath_error_includes_examples() =>
        Assert.Contains("$.price > 5", Assert.Throws<FormatException>(() => new RecordFilter("", "", "$.price >")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("0000000000000005", ContentKind.Number, "5")]
    [InlineData("FFFFFFFB", ContentKind.Number, "-5")]
    [InlineData("4059000000000000", ContentKind.Number, "100")]
    [InlineData("42C80000", ContentKind.Number, "100")]
    [InlineData("3132", ContentKind.Text, "12")]
    [InlineData("FFFFFFFFFFFFFFFF00", ContentKind.Binary, "FFFFFFFFFFFFFFFF00")]
    public void Binary_payloads_are_detected_as_numbers_when_plausible(string hex, ContentKind kind, string text)
    {
        var content = PayloadFormatter.Detect(Convert.FromHexString(hex)).ToContent(100);
        Assert.Equal((kind, text), (content.Kind, content.Text));
    }

    private static DecodedRecord Decode(ConsumeResult<byte[]?, byte[]?> record) =>
        new(record, PayloadFormatter.Detect(null), PayloadFormatter.Detect(record.Value));

    private static List<ConsumeResult<byte[]?, byte[]?>>[] Topic(Random random, int partitions, int records)
    {
        var topic = Enumerable.Range(0, partitions).Select(_ => new List<ConsumeResult<byte[]?, byte[]?>>()).ToArray();
        for (var at = 0; at < records; at++)
        {
            // The distribution across partitions is skewed, and some records share a timestamp.
            var partition = (int)(partitions * Math.Pow(random.NextDouble(), 3));
            topic[partition].Add(new(new TopicPartition("t", partition), topic[partition].Count, null, [1], at / 3));
        }
        return topic;
    }

    [Fact]
    public void A_step_covers_a_limited_number_of_partitions_that_can_fill_a_page()
    {
        Assert.Equal(30, CountFirstStep(records: 100));
        Assert.Equal(1_000, CountFirstStep(records: 1));

        static int CountFirstStep(long records)
        {
            var ranges = Enumerable.Range(0, 1_000).ToDictionary(partition => new TopicPartition("t", partition), _ => (0L, records));
            return new Search(new RecordQuery { Topic = "t" }, new(ranges, [], 0)).NextStep(10_000).Count;
        }
    }

    // Mirrors the loop that RecordSearch runs with a consumer.
    private static FoundRecords Run(List<ConsumeResult<byte[]?, byte[]?>>[] topic, RecordQuery query, out int read)
    {
        var stretches = Enumerable
            .Range(0, topic.Length)
            .ToDictionary(
                partition => new TopicPartition("t", partition),
                partition =>
                    query.From == SearchFrom.Newest
                        ? (query.After?[partition] ?? 0L, query.Positions?.GetValueOrDefault(partition) ?? topic[partition].Count)
                        : (query.Positions?[partition] ?? 0L, (long)topic[partition].Count)
            );
        var search = new Search(query, new(stretches, [], 0));
        read = 0;
        while (search.NextStep(10_000) is { Count: > 0 } step)
        {
            foreach (var (partition, (from, to)) in step)
            {
                for (var offset = from; offset < to; offset++, read++)
                {
                    var record = topic[partition.Partition][(int)offset];
                    search.Observe(record.Partition, record.Timestamp, record.Timestamp);
                    search.Take(Decode(record));
                }
                search.Complete(partition);
            }
        }
        return search.TakeProgress(isLast: true);
    }
}
