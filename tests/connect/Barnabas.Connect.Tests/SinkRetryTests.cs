using System.Diagnostics;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for a sink whose puts fail temporarily.</summary>
public sealed class SinkRetryTests
{
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_sink_that_retries_beyond_the_poll_interval_stays_in_its_group_and_gets_each_record_once()
    {
        var isFull = true;
        long? refusedSince = null;
        var taken = new List<object?>();
        using var script = new Script
        {
            Put = (records, context) =>
            {
                context.RetryDelay = TimeSpan.FromMilliseconds(50);
                lock (taken)
                {
                    if (records.Count > 0 && isFull)
                    {
                        refusedSince ??= Stopwatch.GetTimestamp();
                        throw new RetriableException("the disk is full");
                    }

                    taken.AddRange(records.Select(record => record.Value));
                }

                return Task.CompletedTask;
            },
        };
        await using var worker = await TestWorker.StartAsync();
        await worker.WriteAsync("t", "one");
        await worker.CreateAsync(
            "c",
            ("connector.class", "ScriptedSink"),
            ("script", script.Name),
            ("topics", "t"),
            ("value.converter", "org.apache.kafka.connect.storage.StringConverter"),
            ("consumer.override.max.poll.interval.ms", $"{MaxPollInterval.TotalMilliseconds}")
        );
        await TestWorker.AwaitAsync("the status reports the reason", async () =>
            (string?)(await worker.GetAsync("/connectors/c/status")).Body!["tasks"]?.AsArray().FirstOrDefault()?["waits_for"] == "the disk is full"
        );
        await TestWorker.AwaitAsync("the retries have exceeded max.poll.interval.ms", () =>
        {
            lock (taken)
                return Task.FromResult(Stopwatch.GetElapsedTime(refusedSince!.Value) > 3 * MaxPollInterval);
        });
        lock (taken)
            isFull = false;
        await TestWorker.AwaitAsync("the record is accepted", () => Task.FromResult(Count(taken) == 1));
        await worker.WriteAsync("t", "two");
        await TestWorker.AwaitAsync("the next record is accepted", () => Task.FromResult(Count(taken) > 1));
        Assert.Equal(["one", "two"], taken);
    }

    [Fact]
    public void A_batch_awaiting_retry_drops_the_records_of_revoked_partitions()
    {
        var (mine, theirs) = (new TopicPartition("t", 0), new TopicPartition("t", 1));
        var batch = new SinkBatch();
        IReadOnlyList<SinkRecord> given = [Record(mine, 4), Record(theirs, 7), Record(mine, 5)];
        batch.Add(given);
        batch.Passed(mine, 5);
        batch.Passed(theirs, 7);
        batch.Remove([theirs]);
        Assert.Equal([4, 5], batch.Records.Select(record => record.Offset));
        Assert.Equal([KeyValuePair.Create(mine, 6L)], batch.Next);
        Assert.Equal(3, given.Count);
        batch.Remove([mine]);
        Assert.True(batch.IsEmpty);
    }

    private static SinkRecord Record(TopicPartition partition, long offset) =>
        new()
        {
            Topic = "renamed",
            OriginalTopic = partition.Topic,
            OriginalPartition = partition.Partition,
            Offset = offset,
        };

    private static int Count(List<object?> taken)
    {
        lock (taken)
            return taken.Count;
    }
}
