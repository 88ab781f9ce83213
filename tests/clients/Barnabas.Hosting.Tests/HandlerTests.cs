using System.Collections.Concurrent;
using Barnabas.Client.Consumer;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using static Barnabas.Hosting.Tests.TestApplication;

namespace Barnabas.Hosting.Tests;

public sealed class HandlerTests
{
    private readonly ConcurrentQueue<string> _handled = new();
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Offsets_are_committed_without_EnableAutoCommit_and_for_idle_partitions()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a", "b");
        await application.StartAsync(kafka => kafka.AddHandler<string, string>("orders", Record), "EnableAutoCommit=false", "AutoCommitInterval=50");
        await Wait.UntilAsync(async () => await application.CommittedAsync() == 2 && await application.CommittedAsync(1) == 0);
        Assert.Equal(["a", "b"], _handled);
    }

    [Fact]
    public async Task A_call_that_blocks_beyond_the_poll_interval_degrades_health_and_holds_up_only_its_partition()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a", "slow", "b");
        await application.StartAsync(kafka => kafka.AddHandler<string, string>("orders", (record, services, token) =>
                {
                    var recorded = Record(record, services, token);
                    if (record.Value == "slow")
                        _release.Task.Wait(token);
                    return recorded;
                }), "MaxPollInterval=3000", "AutoCommitInterval=50");
        await Wait.UntilAsync(() => _handled.Count == 2);
        await application.ProduceAsync("orders", 1, "other");
        await Wait.UntilAsync(async () => await application.CommittedAsync(1) == 1);
        Assert.Equal(1, await application.CommittedAsync());
        var health = await application.CheckHealthAsync();
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.StartsWith("orders-0 offset 1 has been in progress for ", health.Description, StringComparison.Ordinal);

        _release.SetResult();
        await Wait.UntilAsync(async () => await application.CommittedAsync() == 3);
        Assert.Equal(["a", "slow", "other", "b"], _handled);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_failing_record_degrades_health_while_another_partition_succeeds(int consumers)
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "bad", "later");
        var options = new HandlerOptions
        {
            Consumers = consumers,
            RetryBackoff = TimeSpan.FromHours(1),
            RetryBackoffMax = TimeSpan.FromHours(1),
        };
        await application.StartAsync(kafka => kafka.AddHandler<string, string>("orders", RecordOrFail, options));
        await Wait.UntilAsync(() => !_handled.IsEmpty);
        await application.ProduceAsync("orders", 1, "good");
        await Wait.UntilAsync(async () => _handled.Contains("good") && (await application.CheckHealthAsync()).Status == HealthStatus.Degraded);
        Assert.DoesNotContain("later", _handled);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_exception_during_shutdown_leaves_the_record_uncommitted(bool usesApplicationToken)
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a", "b");
        await application.StartAsync(kafka =>
            kafka.AddHandler<string, string>(
                "orders",
                async (record, services, token) =>
                {
                    var stopping = usesApplicationToken ? services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping : token;
                    _handled.Enqueue(record.Value);
                    await Task.Delay(Timeout.Infinite, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    throw new IOException("The call was cancelled.");
                },
                new HandlerOptions { Attempts = 1 }
            )
        );
        await Wait.UntilAsync(() => !_handled.IsEmpty);
        await application.Host.StopAsync();
        Assert.Equal(0, await application.CommittedAsync());
    }

    [Fact]
    public async Task All_handlers_begin_to_stop_together()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a");
        await application.StartAsync(kafka =>
            kafka
                .AddHandler<string, string>("orders", HandleAsync)
                .AddHandler<string, string>("orders", HandleAsync, configure: options => options with { GroupId = "audit" })
                .Services.Configure<HostOptions>(options => options.ShutdownTimeout = TimeSpan.FromMinutes(2))
        );
        await Wait.UntilAsync(() => _handled.Count == 2);
        var stopping = application.Host.StopAsync();
        await Wait.UntilAsync(() => _handled.Count == 4);
        _release.SetResult();
        await stopping;
        Assert.Equal(["a", "a", "cancelled", "cancelled"], _handled);

        async Task HandleAsync(ConsumeResult<string, string> record, IServiceProvider services, CancellationToken token)
        {
            _handled.Enqueue(record.Value);
            await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _handled.Enqueue("cancelled");
            await _release.Task;
        }
    }

    [Fact]
    public async Task An_exception_that_stops_a_handler_degrades_health()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a");
        await application.StartAsync(kafka =>
            kafka
                .AddHandler<string, string>("orders", (_, _, _) => throw new InsufficientMemoryException("Too large."))
                .Services.Configure<HostOptions>(options => options.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore)
        );
        await Wait.UntilAsync(async () => (await application.CheckHealthAsync()).Description == "The handler of orders has stopped: Too large.");
        Assert.Equal(HealthStatus.Degraded, (await application.CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task Keys_run_concurrently_and_the_commit_waits_for_the_slowest()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a1", "s1", "b1", "s2", "a2");
        await application.StartAsync(
            kafka =>
                kafka.AddHandler<string, string>(
                    "orders",
                    async (record, services, token) =>
                    {
                        if (record.Value == "s1")
                            await _release.Task.WaitAsync(token);
                        await Record(record, services, token);
                    },
                    new HandlerOptions { Concurrency = 4 }
                ),
            "AutoCommitInterval=50"
        );
        await Wait.UntilAsync(async () => _handled.Count == 3 && await application.CommittedAsync() == 1);

        // Shutdown drains the gap, so that nothing is redelivered.
        var stopping = application.Host.StopAsync();
        _release.SetResult();
        await stopping;
        Assert.Equal(["s1", "s2"], _handled.Skip(3));
        Assert.Equal(5, await application.CommittedAsync());
    }

    [Fact]
    public async Task A_batch_handler_sends_only_non_retriable_and_malformed_records_to_the_dead_letter_topic()
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("failed");
        await application.ProduceAsync("orders", 0, "[1]", "[-1]", "[2]", "[3]", "[", "[4]", "[5]", "[6]", "[7]");
        var options = new HandlerOptions
        {
            MaxBatchSize = 3,
            MaxBatchWait = Timeout.InfiniteTimeSpan,
            NonRetriableExceptions = [typeof(ArgumentException)],
            DeadLetterTopic = "failed",
        };
        await application.StartAsync(kafka => kafka.AddBatchHandler<Summing, string, int[]>("orders", options).Services.AddSingleton(_handled));
        await Wait.UntilAsync(() => _handled.Contains("5+6+7"));
        Assert.Equal(["1", "2", "3", "4", "5+6+7"], _handled);
        Assert.Equal(["[-1]", "["], (await application.ReadAsync("failed", 2)).Select(record => record.Value));
    }

    [Theory]
    [InlineData(5_000_000)]
    [InlineData(100_000)]
    public async Task The_dead_letter_producer_is_not_transactional_and_takes_large_records(int maxMessageBytes)
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("failed", maxMessageBytes);
        var large = "bad" + new string('x', 2_000_000);
        await application.ProduceAsync("orders", 0, large, "good");
        var options = new HandlerOptions { Attempts = 1, DeadLetterTopic = "failed" };
        await application.StartAsync(kafka => kafka.AddHandler<string, string>("orders", RecordOrFail, options), "Producer:TransactionalId=shop");
        await Wait.UntilAsync(() => _handled.Contains("good"));
        Assert.Equal(large, Assert.Single(await application.ReadAsync("failed", 1)).Value);
    }

    [Fact]
    public async Task A_record_that_the_dead_letter_topic_rejects_is_neither_committed_nor_handled_again()
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("failed", maxMessageBytes: 70);
        await application.ProduceAsync("orders", 0, "bad", "later");
        var options = new HandlerOptions
        {
            Attempts = 1,
            DeadLetterTopic = "failed",
            RetryBackoff = TimeSpan.FromMilliseconds(1),
        };
        await application.StartAsync(kafka => kafka.AddHandler<string, string>("orders", RecordOrFail, options));
        await Wait.UntilAsync(async () => (await application.CheckHealthAsync()).Description!.Contains("cannot write to failed", StringComparison.Ordinal));
        await application.Host.StopAsync();
        Assert.Equal(["bad"], _handled);
        Assert.Equal(0, await application.CommittedAsync());
    }

    [Fact]
    public async Task One_handler_consumes_several_topics()
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("refunds");
        await application.ProduceAsync("orders", 0, "order");
        await application.ProduceAsync("refunds", 1, "refund");
        await application.StartAsync(kafka => kafka.AddHandler<string, string>(["orders", "refunds"], Record));
        await Wait.UntilAsync(() => _handled.Count == 2);
        Assert.Equal(["order", "refund"], _handled.Order());
    }

    [Fact]
    public async Task GroupInstanceId_gets_a_suffix_only_if_several_consumers_in_a_group_share_it()
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("refunds");
        await application.StartAsync(
            kafka =>
                kafka
                    .AddHandler<string, string>("orders", Record, new HandlerOptions { Consumers = 2 })
                    .AddHandler<string, string>("refunds", Record)
                    .AddHandler<string, string>("refunds", Record, configure: options => options with { GroupId = "audit" }),
            "GroupInstanceId=pod"
        );
        await Wait.UntilAsync(async () => await MembersAsync("billing") == "pod-orders-0 pod-orders-1 pod-refunds-0" && await MembersAsync("audit") == "pod");

        async Task<string> MembersAsync(string group) =>
            (await application.Admin.DescribeConsumerGroupsAsync([group]))[group] is { Error: null } found
                ? string.Join(' ', found.Value.Members.Select(member => member.GroupInstanceId).Order())
                : "";
    }

    [Fact]
    public async Task A_new_group_that_resets_to_latest_commits_its_start_position_immediately()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a", "b");
        await application.StartAsync(kafka => kafka.AddHandler<string, string>("orders", Record), "AutoOffsetReset=Latest", "AutoCommitInterval=3600000");
        await Wait.UntilAsync(async () => await application.CommittedAsync() == 2);
        Assert.Empty(_handled);
    }

    [Fact]
    public async Task Fenced_handler_stops_the_host_instead_of_fencing_its_successor()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a");
        await application.StartAsync(kafka => kafka.AddHandler<string, string>("orders", Record), "GroupInstanceId=pod");
        await Wait.UntilAsync(() => !_handled.IsEmpty);

        await using var successor = new Consumer<string, string>(
            new ConsumerOptions
            {
                BootstrapServers = [application.Servers],
                GroupId = "billing",
                GroupInstanceId = "pod",
            }
        );
        successor.Subscribe(["orders"]);
        var stopping = application.Host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await Wait.UntilAsync(async () =>
        {
            await successor.PollAsync(TimeSpan.FromMilliseconds(10));
            return stopping.IsCancellationRequested && successor.Assignment.Count == 2;
        });
        Assert.Contains("has stopped", (await application.CheckHealthAsync()).Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_check_uses_the_consumer_settings_if_there_is_no_Admin_subsection()
    {
        await using var application = await CreateAsync();
        await application.StartAsync(
            kafka => kafka.AddHandler<string, string>("orders", Record),
            "SecurityProtocol=SaslPlaintext",
            "Consumer:SecurityProtocol=Plaintext"
        );
        await Wait.UntilAsync(async () => (await application.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    // The commit at shutdown comes after the re-creation. It has the offset of the call in progress, which belongs to the deleted topic.
    [Fact]
    public async Task Offsets_of_a_deleted_topic_are_not_committed_to_a_recreated_one()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "a", "b", "slow");
        await application.StartAsync(kafka => kafka.AddHandler<string, string>("orders", async (record, services, token) =>
                {
                    await Record(record, services, token);
                    if (record.Value == "slow")
                        await _release.Task.WaitAsync(token);
                }), "AllowAutoCreateTopics=false", "AutoCommitInterval=3600000");
        await Wait.UntilAsync(() => _handled.Count == 3);
        Assert.Null((await application.Admin.DeleteTopicsAsync(["orders"]))["orders"].Error);
        await application.CreateTopicAsync("orders");
        await application.ProduceAsync("orders", 0, "slow", "c", "d", "e");
        await application.Host.StopAsync();
        Assert.InRange(await application.CommittedAsync(), -1, 0);
    }

    private Task Record(ConsumeResult<string, string> record, IServiceProvider services, CancellationToken token)
    {
        _handled.Enqueue(record.Value);
        return Task.CompletedTask;
    }

    private async Task RecordOrFail(ConsumeResult<string, string> record, IServiceProvider services, CancellationToken token)
    {
        await Record(record, services, token);
        if (record.Value.StartsWith("bad", StringComparison.Ordinal))
            throw new FormatException("The order is invalid.");
    }

    private sealed class Summing(ConcurrentQueue<string> sums) : IBatchHandler<string, int[]>
    {
        public Task HandleAsync(IReadOnlyList<ConsumeResult<string, int[]>> records, CancellationToken cancellationToken)
        {
            foreach (var record in records)
                ArgumentOutOfRangeException.ThrowIfNegative(record.Value[0]);
            sums.Enqueue(string.Join('+', records.Select(record => record.Value[0])));
            return Task.CompletedTask;
        }
    }
}
