using System.Collections.Concurrent;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Hosting.Dispatching;
using Barnabas.Hosting.Retrying;
using Barnabas.Protocol;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Barnabas.Hosting.Tests.TestApplication;

namespace Barnabas.Hosting.Tests;

public sealed class RetryTopicTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(50);

    [Fact]
    public async Task A_failing_record_passes_through_each_retry_topic_with_its_origin_and_ends_as_a_dead_letter()
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("failed");
        await application.ProduceAsync("orders", 1, "first", "bad", "invalid", "recovers");
        var calls = new ConcurrentQueue<string>();
        var attempt = 0;
        await application.StartAsync(kafka =>
            kafka
                .UseHandlerMiddleware(
                    (context, next) =>
                    {
                        attempt = context.Attempt;
                        return next();
                    }
                )
                .AddHandler<string, string>(
                    "orders",
                    (record, _, _) =>
                    {
                        calls.Enqueue($"{record.Value} {record.TopicPartition}@{record.Offset} attempt {attempt}");
                        return (record.Value, attempt) switch
                        {
                            ("bad", _) or ("recovers", 1) => throw new IOException("The service is unavailable."),
                            ("invalid", _) => throw new FormatException("The order is invalid."),
                            _ => Task.CompletedTask,
                        };
                    },
                    new()
                    {
                        Concurrency = 1,
                        RetryDelays = [Short, Short],
                        DeadLetterTopic = "failed",
                        NonRetriableExceptions = [typeof(FormatException)],
                    }
                )
        );

        var letters = await application.ReadAsync("failed", 2);
        await Wait.UntilAsync(() => calls.Count == 7);
        Assert.Equal(
            [
                "bad orders-1@1 attempt 1",
                "bad orders-1@1 attempt 2",
                "bad orders-1@1 attempt 3",
                "first orders-1@0 attempt 1",
                "invalid orders-1@2 attempt 1",
                "recovers orders-1@3 attempt 1",
                "recovers orders-1@3 attempt 2",
            ],
            calls.Order(StringComparer.Ordinal)
        );
        var letter = letters.Single(record => record.Value == "bad");
        Assert.Equal(
            ["errors.topic", "errors.partition", "errors.offset", "errors.timestamp", "errors.group", "errors.exception", "errors.message"],
            letter.Headers.Select(header => header.Key)
        );
        Assert.Equal(["orders", "1", "1"], letter.Headers.Take(3).Select(header => HeaderOf(letter, header.Key)));
        var configs = await application.Admin.DescribeConfigsAsync([new(ConfigResourceType.Topic, "orders.billing.retry.2")]);
        Assert.Equal("5032768", configs.Values.Single().Value.Single(entry => entry.Name == "max.message.bytes").Value);
    }

    [Fact]
    public Task A_retry_topic_is_as_durable_as_its_original() => Simulation.RunAsync(1, new() { HasFaults = false, Nodes = 3 }, async simulation =>
        {
            await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [simulation.BootstrapServers] }, simulation.Environment);
            var configs = new Dictionary<string, string?> { ["min.insync.replicas"] = "2", ["cleanup.policy"] = "compact" };
            (
                await admin.CreateTopicsAsync([
                    new NewTopic
                    {
                        Name = "orders",
                        PartitionCount = 5,
                        ReplicationFactor = 2,
                        Configs = configs,
                    },
                ])
            ).ThrowIfAnyFailed();
            await Task.Delay(TimeSpan.FromSeconds(1), simulation.Time);

            var name = Assert.Single(await RetryTopics.EnsureAsync(admin, new(["orders"], "billing", [Short]), default));

            await Task.Delay(TimeSpan.FromSeconds(1), simulation.Time);
            var partitions = (await admin.DescribeTopicsAsync([name]))[name].Value.Partitions;
            var entries = (await admin.DescribeConfigsAsync([new(ConfigResourceType.Topic, name)])).Values.Single().Value;
            var own = entries.Where(entry => entry.Source == ConfigEntrySource.DynamicTopicConfig).ToDictionary(entry => entry.Name, entry => entry.Value);
            Assert.Equal((5, 2, "2", "delete"), (partitions.Count, partitions[0].Replicas.Count, own["min.insync.replicas"], own["cleanup.policy"]));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_topic_of_a_removed_delay_is_drained_from_its_start_although_the_group_starts_at_the_end(int delays)
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("orders.billing.retry.1");
        await application.CreateTopicAsync("orders.billing.retry.3");
        await application.ProduceAsync("orders.billing.retry.3", 0, "stranded");
        var handled = new TaskCompletionSource<string>();
        await application.StartAsync(
            kafka =>
                kafka.AddHandler<string, string>(
                    "orders",
                    (record, _, _) => Task.FromResult(handled.TrySetResult($"{record.Value} from {record.Topic}")),
                    new() { RetryDelays = [.. Enumerable.Repeat(TimeSpan.FromHours(1), delays)], DeadLetterTopic = "failed" }
                ),
            "AutoOffsetReset=Latest"
        );

        Assert.Equal("stranded from orders", await handled.Task);
    }

    [Fact]
    public async Task A_retry_topic_that_cannot_be_created_degrades_the_health_check()
    {
        await using var application = await CreateAsync();
        await application.StartAsync(
            kafka => kafka.AddHandler<string, string>("orders", (_, _, _) => Task.CompletedTask, new() { RetryDelays = [Short], DeadLetterTopic = "failed" }),
            $"GroupId={new string('g', 245)}"
        );

        await Wait.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Degraded);
        Assert.Contains("Failed to create the retry topic orders.ggg", (await application.CheckHealthAsync()).Description, StringComparison.Ordinal);
    }

    [Fact]
    public void WaitOf_is_the_rest_of_the_delay_and_never_more()
    {
        var routing = new RetryRouting(["orders"], "order service", [TimeSpan.FromMinutes(10)]);
        var now = DateTimeOffset.UnixEpoch.AddYears(50);
        var (topic, headers) = routing.NextOf(new(new("orders", 0), 5, null, null), now)!.Value;
        var retried = new ConsumeResult<byte[]?, byte[]?>(new(topic, 0), 0, null, null, headers: headers);
        var stage = routing.StageOf(topic)!;

        Assert.Equal("orders.order_service.retry.1", topic);
        Assert.Equal(
            [10, 6, 0],
            new[] { now.AddYears(-1), now.AddMinutes(4), now.AddHours(1) }.Select(time => routing.WaitOf(retried, stage, time).TotalMinutes)
        );
        Assert.Null(routing.NextOf(retried, now));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_record_that_is_not_due_is_neither_started_nor_committed_and_blocks_no_other_partition(bool isBatched)
    {
        var dispatcher = new Dispatcher(new(), isBatched);
        var (retries, orders) = (new TopicPartition("retries", 0), new TopicPartition("orders", 0));
        dispatcher.Assign(retries);
        dispatcher.Assign(orders);
        dispatcher.Add(new(retries, 0, null, null), Uuid.Zero, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        dispatcher.Add(new(retries, 1, null, null), Uuid.Zero, TimeSpan.Zero, TimeSpan.FromMinutes(2));
        dispatcher.Add(new(orders, 0, null, null), Uuid.Zero, TimeSpan.Zero);

        Assert.Equal([orders], Run(TimeSpan.Zero));
        Assert.Equal((0, TimeSpan.FromMinutes(1)), (dispatcher.FirstPendingOffset(retries), dispatcher.NextStart));
        Assert.Equal([retries], Run(TimeSpan.FromMinutes(1)));
        Assert.Equal(1, dispatcher.FirstPendingOffset(retries));
        dispatcher.Drain(retries);
        Assert.True(dispatcher.IsDrained(retries));

        List<TopicPartition> Run(TimeSpan now)
        {
            List<TopicPartition> started = [];
            for (; dispatcher.TryStart(now) is { } call; dispatcher.Complete(call, now))
                started.AddRange(call.Records.Select(_ => call.Partition));
            return started;
        }
    }
}
