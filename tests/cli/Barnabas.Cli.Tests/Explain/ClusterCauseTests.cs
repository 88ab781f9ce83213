using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Serialization;
using Barnabas.Operations.Diagnostics;
using Barnabas.Protocol;
using Barnabas.Tests.Support;

namespace Barnabas.Cli.Tests.Explain;

/// <summary>Provokes the causes that only Barnabas reports or that need several brokers, and checks what a diagnosis costs and reveals.</summary>
public sealed class ClusterCauseTests
{
    private static readonly ApiKey[] ReadOnlyApis =
    [
        ApiKey.ApiVersions,
        ApiKey.Metadata,
        ApiKey.DescribeCluster,
        ApiKey.DescribeTopicPartitions,
        ApiKey.FindCoordinator,
        ApiKey.ListGroups,
        ApiKey.DescribeGroups,
        ApiKey.ConsumerGroupDescribe,
        ApiKey.OffsetFetch,
        ApiKey.ListOffsets,
        ApiKey.DescribeConfigs,
    ];

    [Fact]
    public Task A_rejected_write_is_reported_with_its_client_and_remedy_for_five_minutes() =>
        Scene.SimulateAsync(
            async (scene, _) =>
            {
                await scene.CreateAsync(
                    new NewTopic
                    {
                        Name = scene.Name,
                        Configs = new Dictionary<string, string?> { ["max.message.bytes"] = "200" },
                    }
                );
                await Assert.ThrowsAnyAsync<KafkaException>(() => scene.ProduceAsync(1, value: new string('x', 1000)));
                var finding = (await scene.ExpectTopicAsync("writes-rejected")).Findings[0];
                Assert.Matches("'shop'.*MESSAGE_TOO_LARGE.*max.message.bytes", finding.ToString());
                await scene.DelayAsync(300);
                await scene.ExpectTopicAsync("nothing-produced");
            },
            nodes: 3
        );

    [Fact]
    public Task Offline_partitions_and_missing_replicas_name_their_broker() =>
        Scene.SimulateAsync(
            async (scene, simulation) =>
            {
                await scene.CreateAsync(
                    new NewTopic
                    {
                        Name = scene.Name,
                        Assignments = new Dictionary<int, IReadOnlyList<int>> { [0] = [3] },
                    }
                );
                await scene.CreateAsync(
                    new NewTopic
                    {
                        Name = "payments",
                        ReplicationFactor = 3,
                        Configs = new Dictionary<string, string?> { ["min.insync.replicas"] = "3" },
                    }
                );
                await simulation.Cluster.StopAsync(3);
                Assert.Equal("3", (await scene.ExpectTopicAsync("partition-offline")).Findings[0].Evidence["brokers"]);
                var degraded = Diagnoser.Diagnose(await scene.Reader.ReadTopicAsync("payments", TimeSpan.Zero, default)).Findings[0];
                Assert.Equal((Cause.BelowMinIsr, "3"), (degraded.Cause, degraded.Evidence["brokers"]));
            },
            nodes: 3
        );

    [Fact]
    public Task Without_a_majority_the_unreachable_brokers_lead_and_the_producer_is_not_blamed() =>
        Scene.SimulateAsync(
            async (scene, simulation) =>
            {
                await scene.CreateAsync(
                    new NewTopic
                    {
                        Name = scene.Name,
                        Assignments = new Dictionary<int, IReadOnlyList<int>> { [0] = [1, 2, 3] },
                    }
                );
                await scene.ProduceAsync(1);
                simulation.Cluster.Kill(2);
                simulation.Cluster.Kill(3);
                var first = (await scene.ExpectTopicAsync("no-controller")).Gaps[0];
                Assert.Equal((Cause.BrokersUnreachable, "2, 3"), (first.Cause, first.Evidence["brokers"]));
            },
            nodes: 3
        );

    [Fact]
    public Task A_consumer_that_leaves_at_once_and_one_that_resumes_at_the_end_are_told_apart() =>
        Scene.SimulateAsync(
            async (scene, _) =>
            {
                await scene.CreateAsync();
                await scene.ProduceAsync(3);
                await using (var once = scene.NewConsumer(scene.ConsumerOptions with { EnableAutoCommit = false, AutoOffsetReset = OffsetReset.Earliest }))
                {
                    while (once.Assignment.Count == 0)
                        await once.PollAsync(TimeSpan.FromSeconds(0.1));
                }
                await scene.ExpectGroupAsync("left-without-commit");
                await scene.CommitAsync(3);
                await scene.JoinAsync();
                await scene.ExpectGroupAsync("resumed-at-end");
            }
        );

    [Fact]
    public Task A_topic_names_its_busiest_producer_and_consumer() =>
        Scene.SimulateAsync(
            async (scene, _) =>
            {
                await scene.CreateAsync(partitions: 3);
                scene.StartProducer();
                await scene.JoinAsync(scene.ConsumerOptions with { ClientId = "billing" });
                await scene.DelayAsync(10);
                var snapshot = await scene.Reader.ReadTopicAsync(scene.Name, DiagnosisReader.DefaultWindow, default);
                Assert.Equal([(true, "shop"), (false, "billing")], snapshot.Traffic.Select(one => (one.IsProducer, one.Client?.ClientId)));
                Assert.InRange(snapshot.Traffic[0].RecordsPerSecond / (snapshot.Topics[0].Produced / 6.0), 0.8, 1.2);
            },
            nodes: 3
        );

    [Fact]
    public Task A_group_whose_offsets_topic_cannot_be_created_has_no_coordinator() =>
        Scene.SimulateAsync((scene, _) => scene.ExpectGroupAsync("coordinator-unavailable"), settings: "offsets.topic.replication.factor=3");

    [Fact]
    public Task A_member_that_does_not_poll_is_distinguished_from_a_dead_one_and_its_removals_have_a_reason() =>
        Scene.SimulateAsync(
            async (scene, _) =>
            {
                await scene.CreateAsync();
                scene.StartProducer();
                await scene.DelayAsync(1);
                var options = scene.ConsumerOptions with { MaxPollRecords = 1, MaxPollInterval = TimeSpan.FromSeconds(30) };
                await scene.JoinAsync(options, secondsPerRecord: 40);
                var joining = scene.JoinAsync(options, secondsPerRecord: 40);
                await scene.ExpectGroupAsync("busy-member");
                await joining;
                await scene.DelayAsync(120);
                var snapshot = await scene.Reader.ReadGroupAsync(scene.Name, TimeSpan.Zero, default);
                var finding = Assert.Single(Diagnoser.Diagnose(snapshot).Findings, one => one.Cause == Cause.RepeatedRebalances);
                Assert.Contains("max.poll.interval.ms", finding.Problem, StringComparison.Ordinal);
            }
        );

    [Fact]
    public Task A_scale_down_is_not_a_repeated_rebalance() =>
        Scene.SimulateAsync(
            async (scene, _) =>
            {
                await scene.CreateAsync(partitions: 6);
                scene.StartProducer();
                await scene.JoinAsync();
                await Task.WhenAll(Enumerable.Range(1, 5).Select(index => ConsumeAsync(20 + (index * 5))));
                await scene.DelayAsync(10);
                Assert.Empty(Diagnoser.Diagnose(await scene.Reader.ReadGroupAsync(scene.Name, DiagnosisReader.DefaultWindow, default)).Findings);

                async Task ConsumeAsync(int seconds)
                {
                    await using var consumer = scene.NewConsumer();
                    for (var end = scene.DelayAsync(seconds); !end.IsCompleted; )
                        await consumer.PollAsync(TimeSpan.FromSeconds(0.2));
                }
            }
        );

    [Fact]
    public Task Recent_records_without_a_commit_are_insufficient_evidence_until_a_longer_observation() =>
        Scene.SimulateAsync(
            async (scene, _) =>
            {
                await scene.CreateAsync();
                await scene.ProduceAsync(10);
                await scene.CommitAsync(4);
                await scene.JoinAsync(scene.ConsumerOptions with { EnableAutoCommit = false });
                Assert.Equal(Cause.ProgressUnknown, Assert.Single((await scene.ExpectGroupAsync("")).Gaps).Cause);
                var longer = Diagnoser.Diagnose(await scene.Reader.ReadGroupAsync(scene.Name, TimeSpan.FromSeconds(70), default));
                Assert.Equal(Cause.StuckMember, Assert.Single(longer.Findings).Cause);
            }
        );

    [Fact]
    public Task A_share_group_counts_as_a_reader_of_its_topic() =>
        Scene.SimulateAsync(
            async (scene, simulation) =>
            {
                await scene.CreateAsync();
                await scene.ProduceAsync(3);
                var options = scene.ConsumerOptions with { AutoOffsetReset = OffsetReset.Latest };
                _ = scene.Start(async stop =>
                {
                    await using var consumer = new ShareConsumer<string?, string?>(options, Deserializers.Utf8, Deserializers.Utf8, simulation.Environment);
                    consumer.Subscribe([scene.Name]);
                    while (true)
                        await consumer.PollAsync(TimeSpan.FromSeconds(0.2), stop);
                });
                Assert.Equal(Cause.ShareProgressUnknown, Assert.Single((await scene.ExpectTopicAsync("no-new-records")).Gaps).Cause);
                Assert.Equal(1L, Assert.Single((await scene.ExpectGroupAsync("")).Gaps).Evidence["members"]);
            }
        );

    [Fact]
    public Task A_diagnosis_only_reads_and_its_requests_do_not_grow_with_the_groups() => CountRequestsAsync(partitions: 40, groups: 40);

    [Fact]
    [LongScenario]
    public Task A_diagnosis_of_10000_partitions_takes_a_bounded_number_of_requests() => CountRequestsAsync(partitions: 10_000, groups: 200);

    private static Task CountRequestsAsync(int partitions, int groups) =>
        Scene.SimulateAsync(
            async (scene, simulation) =>
            {
                // One request can create fewer than 10,000 partitions.
                await scene.CreateAsync(partitions / 2);
                await scene.Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [scene.Name] = new(partitions) });
                await scene.ProduceAsync(1);
                var offsets = Enumerable.Range(0, partitions).ToDictionary(index => new TopicPartition(scene.Name, index), _ => new OffsetAndMetadata(0));
                await scene.Admin.AlterGroupOffsetsAsync(scene.Name, offsets);
                for (var group = 1; group < groups; group++)
                    await scene.Admin.AlterGroupOffsetsAsync($"group-{group}", offsets.Take(1).ToDictionary());

                await CountAsync(reader => reader.ReadGroupAsync(scene.Name, DiagnosisReader.DefaultWindow, default), 1);
                await CountAsync(reader => reader.ReadTopicAsync(scene.Name, DiagnosisReader.DefaultWindow, default), groups);
                await CountAsync(reader => reader.ReadClusterAsync([scene.Name], default), groups);

                async Task CountAsync(Func<DiagnosisReader, Task<DiagnosisSnapshot>> read, int expectedGroups)
                {
                    var transport = new TappedTransport(simulation.Environment.Transport);
                    var options = new AdminClientOptions { BootstrapServers = [simulation.BootstrapServers] };
                    await using var admin = new AdminClient(options, simulation.Environment with { Transport = transport });
                    var snapshot = await read(new DiagnosisReader(admin, simulation.Time, TimeSpan.FromSeconds(30)));
                    Assert.Equal((partitions, expectedGroups), (Diagnoser.Diagnose(snapshot).Offsets.Count, snapshot.Groups.Count));
                    Assert.True(transport.Requests.Count <= 34 + (partitions / 2000), string.Join(' ', transport.Requests));
                    Assert.Empty(transport.Requests.Except(ReadOnlyApis));
                    TestContext.Current.TestOutputHelper?.WriteLine($"{snapshot.Kind}: {transport.Requests.Count} requests");
                }
            }
        );
}
