using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Hosting.Tests.Sharing;

public sealed class ShareHandlerTests
{
    private const string DefaultTopic = "jobs.workers.dead-letters";

    private static readonly ShareHandlerOptions WithDeadLetters = new() { DeadLetterTopic = "failed" };

    public static TheoryData<int> Seeds => [.. TestSeeds.Range(1)];

    [Fact]
    public Task Instances_share_jobs_that_outlast_the_lock_and_acquire_only_what_they_can_start() => ShareService.RunAsync(12, async service =>
        {
            var calls = new int[2];
            await Task.WhenAll(RunAsync(0), RunAsync(1));
            Assert.Equal(Enumerable.Range(0, 12), service.Finished.Order());
            Assert.Equal([6, 6], calls);
            Assert.Empty(service.Errors);

            Task RunAsync(int instance) =>
                service.RunInstanceAsync(
                    new() { Concurrency = 2 },
                    (_, token) =>
                    {
                        calls[instance]++;
                        return service.DelayAsync(40, token);
                    },
                    () => service.DelayAsync(180)
                );
        });

    [Fact]
    public Task Failing_record_is_retried_with_backoff_beyond_the_delivery_limit_without_blocking_others() => ShareService.RunAsync(10, async service =>
        {
            List<DateTimeOffset> attempts = [];
            await service.RunInstanceAsync(new(), HandleAsync, () => service.UntilAsync(() => service.Finished.Count == 10));
            Assert.Equal([.. Enumerable.Range(1, 9), 0], service.Finished);
            Assert.Equal([1, 2, 4, 8, 16, 32, 60], attempts.Zip(attempts.Skip(1), (last, next) => (int)(next - last).TotalSeconds));

            Task HandleAsync(int job, CancellationToken token)
            {
                if (job == 0)
                    attempts.Add(service.Simulation.Time.GetUtcNow());
                return job == 0 && attempts.Count < 8 ? throw new IOException() : Task.CompletedTask;
            }
        });

    [Theory]
    [InlineData("failed", "Sent jobs-0 offset 1 to failed after 2 attempts.")]
    [InlineData(null, $"Sent jobs-0 offset 1 to {DefaultTopic} after 2 attempts.")]
    public Task Record_is_rejected_with_an_error_after_its_last_attempt(string? topic, string error) => ShareService.RunAsync(3, async service =>
        {
            var options = new ShareHandlerOptions { Attempts = 2, DeadLetterTopic = topic };
            await service.RunInstanceAsync(options, (job, _) => job == 1 ? throw new IOException() : Task.CompletedTask, () => service.DelayAsync(30));
            await service.RunInstanceAsync(options, (_, _) => Task.CompletedTask, () => service.DelayAsync(30));
            Assert.Equal([0, 2], service.Finished);
            Assert.Contains(error, service.Errors);
            Assert.Equal([1], await service.ReadDeadLettersAsync(topic ?? DefaultTopic));
        });

    [Theory]
    [InlineData(null)]
    [InlineData("failed")]
    public Task Failing_record_has_one_dead_letter_if_the_group_has_a_dead_letter_queue(string? topic) => ShareService.RunAsync(3, async service =>
        {
            var upgrade = new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2, FeatureUpgradeType.Upgrade) };
            await service.AdministerAsync(admin => admin.UpdateFeaturesAsync(upgrade));
            await ConfigureAsync(service, new(ConfigResourceType.Broker, ""), "errors.deadletterqueue.topic.name.prefix", "");
            await ConfigureAsync(service, new(ConfigResourceType.Topic, "failed"), "errors.deadletterqueue.group.enable", "true");
            await ConfigureAsync(service, new(ConfigResourceType.Group, "workers"), "errors.deadletterqueue.copy.record.enable", "true");
            await ConfigureAsync(service, new(ConfigResourceType.Group, "workers"), "errors.deadletterqueue.topic.name", "failed");

            await service.RunInstanceAsync(
                new() { DeadLetterTopic = topic },
                (job, _) => job == 1 ? throw new IOException() : Task.CompletedTask,
                async () =>
                {
                    await service.DelayAsync(60);
                    Assert.Empty(await service.DescribeProblemsAsync());
                }
            );

            Assert.Equal([0, 2], service.Finished);
            Assert.Equal([1], await service.ReadDeadLettersAsync());
        });

    [Theory]
    [InlineData("failed", 5, 3)]
    [InlineData("failed", 2, 1)]
    [InlineData(null, 5, 3)]
    public Task Record_that_crashes_the_process_becomes_a_dead_letter(string? topic, int limit, int expectedCrashes) =>
        ShareService.RunAsync(30, async service =>
        {
            await ConfigureAsync(service, new(ConfigResourceType.Group, "workers"), "share.delivery.count.limit", $"{limit}");
            var (crashes, options) = (0, new ShareHandlerOptions { DeadLetterTopic = topic });
            var process = service.Simulation.StartProcess("worker", environment => service.RunInstanceAsync(options, HandleAsync, NeverAsync, environment));
            for (var restarts = 0; restarts < expectedCrashes; restarts++)
            {
                await service.UntilAsync(() => crashes > restarts);
                process.Kill();
                process.Restart();
            }

            await service.DelayAsync(60);
            Assert.Equal(expectedCrashes, crashes);
            Assert.Equal(Enumerable.Range(1, 29), service.Finished.Order());
            Assert.Equal([0], await service.ReadDeadLettersAsync(topic ?? DefaultTopic));
            Assert.Contains(service.Errors, error => error.Contains("jobs-0 offset 0", StringComparison.Ordinal));

            Task HandleAsync(int job, CancellationToken token)
            {
                crashes += job == 0 ? 1 : 0;
                return job == 0 ? NeverAsync() : Task.CompletedTask;
            }

            static Task NeverAsync() => new TaskCompletionSource().Task;
        });

    [Fact]
    public Task Restarts_during_an_outage_lose_no_record_with_the_default_options() => ShareService.RunAsync(1, async service =>
        {
            for (var start = 1; start <= 6; start++)
                await service.RunInstanceAsync(new(), (_, _) => throw new IOException(), () => service.DelayAsync(30));
            Assert.Equal([0], await service.ReadDeadLettersAsync(DefaultTopic));
            await service.AdministerAsync(async admin =>
            {
                var configs = await admin.DescribeConfigsAsync([new(ConfigResourceType.Topic, DefaultTopic)]);
                Assert.Equal("-1", configs.Values.Single().Value.Single(static entry => entry.Name == "retention.ms").Value);
                return configs;
            });
        });

    [Fact]
    public Task Handler_that_may_not_create_its_default_dead_letter_topic_waits() => ShareService.RunAsync(1, async service =>
        {
            await AddAclAsync(service, ResourceType.Cluster, "kafka-cluster", AclOperation.All);
            await AddAclAsync(service, ResourceType.Cluster, "kafka-cluster", AclOperation.Create, isAllowed: false);
            await AddAclAsync(service, ResourceType.Topic, DefaultTopic, AclOperation.Write);
            await service.RunInstanceAsync(
                new(),
                (_, _) => Task.CompletedTask,
                async () =>
                {
                    await service.DelayAsync(20);
                    Assert.Empty(service.Finished);
                    Assert.Contains($"Failed to create the dead letter topic {DefaultTopic}.", await service.DescribeProblemsAsync(), StringComparison.Ordinal);
                    await AddAclAsync(service, ResourceType.Topic, DefaultTopic, AclOperation.Create);
                    await service.UntilAsync(() => service.Finished.Count == 1);
                }
            );
        });

    [Fact]
    public Task Record_whose_dead_letter_cannot_be_written_until_its_last_delivery_is_reported() => ShareService.RunAsync(1, async service =>
        {
            await ConfigureAsync(service, new(ConfigResourceType.Topic, "failed"), "max.message.bytes", "70");
            for (var start = 1; start <= 5; start++)
                await service.RunInstanceAsync(WithDeadLetters, (_, _) => throw new IOException(), () => service.DelayAsync(30));
            Assert.Contains(service.Errors, static error => error.StartsWith("Stopped before completing jobs-0 offset 0", StringComparison.Ordinal));
            Assert.Equal("jobs-0 offset 0 was archived after its last delivery (1 lost recently)", await service.DescribeProblemsAsync());
        });

    [Fact]
    public Task Record_stays_locked_while_its_dead_letter_cannot_be_written() => ShareService.RunAsync(1, async service =>
        {
            await ConfigureAsync(service, new(ConfigResourceType.Topic, "failed"), "max.message.bytes", "70");
            var calls = 0;
            await service.RunInstanceAsync(
                WithDeadLetters,
                (_, _) => throw new IOException($"Call {++calls}"),
                async () =>
                {
                    await service.DelayAsync(200);
                    Assert.StartsWith("jobs-0 offset 0 cannot be written to failed", await service.DescribeProblemsAsync(), StringComparison.Ordinal);
                    await ConfigureAsync(service, new(ConfigResourceType.Topic, "failed"), "max.message.bytes", "100000");
                    await service.DelayAsync(70);
                    Assert.Empty(await service.DescribeProblemsAsync());
                }
            );
            Assert.Equal(5, calls);
            Assert.Equal([0], await service.ReadDeadLettersAsync());
        });

    [Fact]
    public Task Nothing_is_acquired_until_the_dead_letter_topic_exists() => ShareService.RunAsync(1, service => service.RunInstanceAsync(
                new() { DeadLetterTopic = "late" },
                (_, _) => Task.CompletedTask,
                async () =>
                {
                    await service.DelayAsync(60);
                    Assert.Empty(service.Finished);
                    Assert.Contains("The dead letter topic late is missing", await service.DescribeProblemsAsync(), StringComparison.Ordinal);
                    await service.AdministerAsync(admin => admin.CreateTopicsAsync([new NewTopic { Name = "late", PartitionCount = 1 }]));
                    await service.UntilAsync(() => service.Finished.Count == 1);
                    Assert.Empty(await service.DescribeProblemsAsync());
                }
            ));

    [Fact]
    public Task Shutdown_finishes_short_calls_cancels_long_ones_and_leaves_the_rest_to_the_next_instance() => ShareService.RunAsync(10, async service =>
        {
            var (started, options) = (0, WithDeadLetters with { Concurrency = 2 });
            await service.RunInstanceAsync(
                options,
                (job, token) =>
                {
                    started++;
                    return service.DelayAsync(job == 0 ? 5 : 100, token);
                },
                () => service.UntilAsync(() => started == 2)
            );
            Assert.Equal((2, 0), (started, Assert.Single(service.Finished)));
            await service.RunInstanceAsync(options, (_, _) => Task.CompletedTask, () => service.DelayAsync(10));
            Assert.Equal(Enumerable.Range(0, 10), service.Finished.Order());
        });

    [Fact]
    public Task Handler_that_may_not_set_the_starting_offset_waits_instead_of_skipping_the_backlog() => ShareService.RunAsync(1, async service =>
        {
            await AddAclAsync(service, ResourceType.Group, "workers", AclOperation.Read);
            await AddAclAsync(service, ResourceType.Group, "workers", AclOperation.DescribeConfigs);
            await service.RunInstanceAsync(
                new(),
                (_, _) => Task.CompletedTask,
                async () =>
                {
                    await service.DelayAsync(20);
                    Assert.Contains("Failed to set share.auto.offset.reset=earliest", await service.DescribeProblemsAsync(), StringComparison.Ordinal);
                    await AddAclAsync(service, ResourceType.Group, "workers", AclOperation.AlterConfigs);
                    await service.UntilAsync(() => service.Finished.Count == 1);
                }
            );
        });

    [Theory, InlineData(false), InlineData(true)]
    public Task Handler_that_may_not_read_the_settings_of_its_group_waits_instead_of_skipping_records(bool hasOffsets) =>
        ShareService.RunAsync(1, async service =>
        {
            if (hasOffsets)
                await service.AdministerAsync(admin =>
                    admin.AlterShareGroupOffsetsAsync("workers", new Dictionary<TopicPartition, long> { [new("jobs", 0)] = 0 })
                );
            await AddAclAsync(service, ResourceType.Group, "workers", AclOperation.Read);
            await service.RunInstanceAsync(
                new(),
                (_, _) => Task.CompletedTask,
                async () =>
                {
                    await service.DelayAsync(20);
                    Assert.Contains("Failed to read share.auto.offset.reset", await service.DescribeProblemsAsync(), StringComparison.Ordinal);
                    await AddAclAsync(service, ResourceType.Group, "workers", AclOperation.AlterConfigs);
                    await service.UntilAsync(() => service.Finished.Count == 1);
                }
            );
        });

    [Fact]
    public Task Handler_that_may_not_read_the_broker_configuration_runs_once_it_may_join_its_group() => ShareService.RunAsync(1, async service =>
        {
            await AddAclAsync(service, ResourceType.Group, "workers", AclOperation.Describe);
            await AddAclAsync(service, ResourceType.Group, "workers", AclOperation.AlterConfigs);
            await AddAclAsync(service, ResourceType.Cluster, "kafka-cluster", AclOperation.All);
            await AddAclAsync(service, ResourceType.Cluster, "kafka-cluster", AclOperation.DescribeConfigs, isAllowed: false);
            await service.RunInstanceAsync(
                WithDeadLetters,
                (_, _) => Task.CompletedTask,
                async () =>
                {
                    await service.DelayAsync(20);
                    Assert.Contains("Not authorized to access group", await service.DescribeProblemsAsync(), StringComparison.Ordinal);
                    await AddAclAsync(service, ResourceType.Group, "workers", AclOperation.Read);
                    await service.UntilAsync(() => service.Finished.Count == 1);
                    Assert.Empty(await service.DescribeProblemsAsync());
                }
            );
        });

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Faults_lose_no_record(int seed) =>
        ShareService.RunAsync(
            300,
            async service =>
            {
                var options = WithDeadLetters with { Concurrency = 3, NonRetriableExceptions = [typeof(FormatException)] };
                for (var instance = 0; instance < 2; instance++)
                {
                    service.Simulation.StartProcess($"worker{instance}", environment => service.RunInstanceAsync(
                            options,
                            async (job, token) =>
                            {
                                await Task.Delay(TimeSpan.FromMilliseconds(environment.Random.Next(2000)), environment.Time, token);
                                if (job % 50 == 7)
                                    throw new FormatException();
                            },
                            () => new TaskCompletionSource().Task,
                            environment
                        ));
                }

                await service.DelayAsync(60);
                await service.Simulation.EndFaultsAsync();
                await service.UntilAsync(() => service.Finished.Distinct().Count() >= 280);
                await service.DelayAsync(60);
                Assert.Equal(Enumerable.Range(0, 300), service.Finished.Union(await service.ReadDeadLettersAsync()).Order());
            },
            nodes: 3,
            faultSeed: seed
        );

    [Fact]
    public async Task Handler_class_in_a_host_receives_the_backlog()
    {
        await using var application = await TestApplication.CreateAsync();
        await application.ProduceAsync("orders", 0, "a");
        var received = new TaskCompletionSource<string>();
        await application.StartAsync(kafka => kafka.AddShareHandler<Receiver, string, string>("orders").Services.AddSingleton(received));
        await Wait.UntilAsync(() => received.Task.IsCompleted);
        Assert.Equal("a", await received.Task);
    }

    [Fact]
    public async Task Group_that_a_regular_handler_uses_fails_the_start()
    {
        await using var application = await TestApplication.CreateAsync();
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            application.StartAsync(kafka =>
                kafka
                    .AddShareHandler<string, string>("jobs", (_, _, _) => Task.CompletedTask)
                    .AddHandler<string, string>("orders", (_, _, _) => Task.CompletedTask)
            )
        );
        Assert.Contains("both use group billing", error.Message, StringComparison.Ordinal);
    }

    private static Task AddAclAsync(ShareService service, ResourceType type, string name, AclOperation operation, bool isAllowed = true) =>
        service.AdministerAsync(admin =>
            admin.CreateAclsAsync([
                new(type, name, PatternType.Literal, "User:ANONYMOUS", "*", operation, isAllowed ? AclPermissionType.Allow : AclPermissionType.Deny),
            ])
        );

    private static Task ConfigureAsync(ShareService service, ConfigResource resource, string name, string value) =>
        service.AdministerAsync(admin =>
            admin.IncrementalAlterConfigsAsync(
                new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [resource] = [new(name, AlterConfigOperation.Set, value)] }
            )
        );

    private sealed class Receiver(TaskCompletionSource<string> received) : IRecordHandler<string, string>
    {
        public Task HandleAsync(ConsumeResult<string, string> record, CancellationToken cancellationToken)
        {
            received.SetResult(record.Value);
            return Task.CompletedTask;
        }
    }
}
