using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Connect.Tests;

/// <summary>The record counts in the status. The conformance tests compare them with each connector's destination.</summary>
public sealed class RecordCountsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_worker_shows_the_counts_and_quotes_a_record_only_if_the_error_log_may(bool includesMessages)
    {
        using var script = new Script { Put = PutAsync };
        await using var broker = await TestBroker.StartAsync();
        var folder = Directory.CreateTempSubdirectory("barnabas-counts-");
        await using var first = await TestWorker.JoinAsync(broker, folder.FullName, new Dictionary<string, string>());
        await using var second = await TestWorker.JoinAsync(broker, folder.FullName, new Dictionary<string, string>());
        foreach (var value in (string?[])["a", null, "b", "private"])
            await first.WriteAsync("in", value);

        await first.CreateAsync(
            "c",
            ("connector.class", "ScriptedSink"),
            ("script", script.Name),
            ("topics", "in"),
            ("value.converter", "org.apache.kafka.connect.storage.StringConverter"),
            ("errors.tolerance", "all"),
            ("errors.log.enable", "true"),
            ("errors.log.include.messages", $"{includesMessages}"),
            ("errors.deadletterqueue.topic.name", "dead")
        );

        foreach (var worker in (TestWorker[])[first, second])
        {
            JsonNode? counts = null;
            await TestWorker.AwaitAsync(
                () => $"the counts are complete: {counts}",
                async () =>
                {
                    counts = (await worker.GetAsync("/connectors/c/tasks/0/status")).Body?["records"];
                    const string Expected = """{"read":4,"delivered":2,"filtered":0,"dead_lettered":1,"skipped":1,"buffered":0,"last_skip_reason":"TASK_PUT""";
                    return counts?.ToJsonString().StartsWith(Expected, StringComparison.Ordinal) == true;
                }
            );
            Assert.Equal(includesMessages, counts!.ToJsonString().Contains("private", StringComparison.Ordinal));
        }

        // Apache Kafka's workers forward this response, and reject unknown fields in it.
        var (status, body) = await first.SendAsync(HttpMethod.Post, "/connectors/c/restart?includeTasks=true");
        Assert.Equal((HttpStatusCode.Accepted, null), (status, body!["tasks"]![0]!["records"]));
        folder.Delete(recursive: true);

        static async Task PutAsync(IReadOnlyList<SinkRecord> records, SinkTaskContext context)
        {
            foreach (var record in records)
            {
                if (record.Value is null)
                    context.Skip(record, "The record is a tombstone.");
                else if (record.Value is "private")
                    await context.Errants!.ReportAsync(record, new FormatException($"{record.Value} is not a number"));
            }
        }
    }

    [Fact]
    public void A_busy_task_writes_its_counts_twice_a_minute_and_at_once_when_they_stop_changing()
    {
        var (throttle, period) = (new CountsThrottle(), TimeSpan.FromSeconds(2));

        var writesPerHour = Enumerable.Range(1, 1801).Count(sample => throttle.Admit(new RecordCounts { Delivered = sample }, period));

        Assert.InRange(writesPerHour, 120, 126);
        Assert.False(throttle.Admit(new RecordCounts { Delivered = 5000 }, TimeSpan.Zero));
        Assert.True(throttle.Admit(new RecordCounts { Delivered = 5000 }, period));
        Assert.False(throttle.Admit(new RecordCounts { Delivered = 5000 }, TimeSpan.FromHours(1)));
    }

    [Fact]
    public void Reading_ahead_ends_at_a_limit_of_records_or_bytes()
    {
        var retry = new PutRetry(TimeProvider.System);
        var record = new SinkRecord
        {
            Topic = "t",
            OriginalTopic = "t",
            OriginalPartition = 0,
            Offset = 0,
        };

        retry.OnUnfinished(readsAhead: true);

        Assert.Equal(4999, retry.CapacityOf([record], long.MaxValue));
        Assert.Equal(0, retry.CapacityOf([.. Enumerable.Repeat(record, 5000)], long.MaxValue));
        Assert.Equal(0, retry.CapacityOf([record, record with { SizeInBytes = 32 << 20 }], long.MaxValue));
        Assert.Equal(0, retry.CapacityOf([record, record with { SizeInBytes = 1000 }], bufferBytes: 1000));
        Assert.Equal(4999, retry.CapacityOf([record with { SizeInBytes = 1000 }], bufferBytes: 1000));
        retry.OnUnfinished(readsAhead: false);
        Assert.Equal(0, retry.CapacityOf([record], long.MaxValue));
    }

    [Fact]
    public void OffsetSet_behaves_like_a_set()
    {
        foreach (var seed in TestSeeds.Range(20))
        {
            var (random, set, model) = (new Random(seed), new OffsetSet(), new HashSet<long>());
            for (var step = 0; step < 2000; step++)
            {
                var offset = Math.Max(0, set.End - random.Next(-10, 400));
                var (expected, actual) = random.Next(40) switch
                {
                    0 => (model.RemoveWhere(other => other < offset), set.RemoveBefore(offset)),
                    1 => (model.RemoveWhere(other => other >= offset), set.RemoveFrom(offset)),
                    < 15 => (model.Remove(offset) ? 1 : 0, set.Remove(offset) ? 1 : 0),
                    _ => Add(set.End + (random.Next(10) == 0 ? random.Next(150) : 0)),
                };
                Assert.True(expected == actual, $"Seed {seed}, step {step}: removed {actual} instead of {expected}");
            }

            (int, long) Add(long offset)
            {
                model.Add(offset);
                set.Add(offset);
                return default;
            }
        }
    }

    [Fact]
    public void OffsetSet_keeps_its_count_beyond_its_memory_limit()
    {
        var set = new OffsetSet();
        for (long i = 0; i < 50_000; i++)
            set.Add(i * 100);

        Assert.True(set.Remove(0));
        Assert.Equal(49_998, set.RemoveBefore(4_999_900));
    }

    [Fact]
    public void Acknowledged_ranges_apply_only_to_the_offset_and_topic_that_they_were_committed_for()
    {
        var (topic, other) = (Uuid.Parse("AAAAAAAAAAAAAAAAAAAABw"), Uuid.Parse("AAAAAAAAAAAAAAAAAAAACA"));
        var metadata = AcknowledgedRanges.None.After([10, 11, 14], next: 17, leaderEpoch: 3).ToMetadata(10, topic);

        var restored = AcknowledgedRanges.Parse(new(10, Metadata: metadata), topic);

        Assert.Equal([12, 13, 15, 16], Enumerable.Range(0, 30).Where(offset => restored.Contains(offset)));
        Assert.Equal([11, 12, 13, 15, 16], Enumerable.Range(0, 30).Where(offset => restored.After([10], next: 13, leaderEpoch: 3).Contains(offset)));
        Assert.True(AcknowledgedRanges.Parse(new(9, Metadata: metadata), topic).IsEmpty);
        Assert.True(AcknowledgedRanges.Parse(new(10, Metadata: metadata), other).IsEmpty);
    }

    [Theory]
    [InlineData(" epoch=3", 12, 3, true)]
    [InlineData(" epoch=3", 14, 4, true)]
    [InlineData(" epoch=3", 11, 4, false)]
    [InlineData("", 11, 4, true)]
    public void Acknowledged_offsets_are_skipped_unless_a_later_leader_has_reused_them(string epoch, long offset, int leaderEpoch, bool isSkipped)
    {
        var (partition, topic, offsets) = (new TopicPartition("t", 0), Uuid.Parse("AAAAAAAAAAAAAAAAAAAABw"), new SinkOffsets());
        offsets.Open([partition]);
        offsets.SetTopicId(partition, topic);
        offsets.Restore(partition, new(10, Metadata: $"acknowledged {topic}@10: 2+2{epoch}"));

        offsets.Consumed(partition, 10, leaderEpoch: 3);
        offsets.Consumed(partition, offset, leaderEpoch);

        Assert.Equal(isSkipped, offsets.IsAcknowledged(partition, 13));
    }
}
