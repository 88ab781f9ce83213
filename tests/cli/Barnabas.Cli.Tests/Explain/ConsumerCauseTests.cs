using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Operations.Diagnostics;
using Barnabas.Operations.Health;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Tests.Support;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Cli.Tests.Explain;

/// <summary>Provokes each cause that concerns a consumer, with both group protocols, on Barnabas and on Apache Kafka.</summary>
public sealed class ConsumerCauseTests
{
    private static readonly string[] Authorizer =
    [
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found=true",
    ];

    private static readonly Dictionary<string, Func<Scene, Task>> Scenarios = new()
    {
        ["healthy"] = HealthyAsync,
        ["nothing produced"] = NothingProducedAsync,
        ["started at the end"] = StartedAtEndAsync,
        ["offset outside the log"] = OutsideTheLogAsync,
        ["dead member"] = DeadMemberAsync,
        ["repeated rebalances"] = RepeatedRebalancesAsync,
        ["more members than partitions"] = IdleMembersAsync,
        ["different subscriptions"] = DifferentSubscriptionsAsync,
        ["different applications"] = DifferentApplicationsAsync,
        ["open transaction"] = OpenTransactionAsync,
        ["pending offsets"] = PendingOffsetsAsync,
        ["missing permission"] = MissingPermissionAsync,
        ["stuck member"] = StuckMemberAsync,
        ["slow member"] = SlowMemberAsync,
        ["aborted tail"] = AbortedTailAsync,
        ["compacted topic"] = CompactedTopicAsync,
    };

    public static MatrixTheoryData<string, GroupProtocol> Cases() =>
        new(Scenarios.Keys, LongScenario.IsIncluded ? [GroupProtocol.Classic, GroupProtocol.Consumer] : [GroupProtocol.Classic]);

    [Theory]
    [MemberData(nameof(Cases))]
    public Task Diagnosis_names_the_cause_on_Barnabas(string scenario, GroupProtocol protocol) =>
        Scene.SimulateAsync((scene, _) => Scenarios[scenario](scene), protocol: protocol, settings: Authorizer);

    [Fact]
    [LongScenario]
    public async Task Diagnosis_names_the_cause_on_Apache_Kafka()
    {
        var kafka = Distribution.ApacheKafka();
        using var folder = new DataFolder(Authorizer);
        await using var server = await ServerProcess.StartAsync(kafka, folder, new Dictionary<string, string> { ["KAFKA_HEAP_OPTS"] = "-Xmx384m" });
        foreach (var protocol in new[] { GroupProtocol.Classic, GroupProtocol.Consumer })
        {
            var errors = await Task.WhenAll(Scenarios.Select(scenario => Record.ExceptionAsync(() => RunAsync(scenario.Key, protocol)).AsTask()));
            Assert.True(Array.TrueForAll(errors, error => error is null), string.Join("\n\n", errors.OfType<Exception>()));
        }

        async Task RunAsync(string scenario, GroupProtocol protocol)
        {
            var name = $"{protocol}-{scenario.Replace(' ', '-')}";
            await using var scene = new Scene(name, server.Bootstrap, ClientEnvironment.ForProgram()) { Protocol = protocol, IsApacheKafka = true };
            await Scenarios[scenario](scene);
        }
    }

    private static async Task HealthyAsync(Scene scene)
    {
        await scene.CreateAsync(partitions: 4);
        scene.StartProducer();
        scene.StartProducer(transactionalId: scene.Name);
        await scene.JoinAsync(scene.ConsumerOptions with { ClientId = "billing-1" });
        await scene.JoinAsync(scene.ConsumerOptions with { ClientId = "billing-2", IsolationLevel = IsolationLevel.ReadCommitted });
        await scene.DelayAsync(15);
        for (var round = 0; round < (scene.IsApacheKafka ? 1 : 5); round++)
        {
            var group = Diagnoser.Diagnose(await scene.Reader.ReadGroupAsync(scene.Name, DiagnosisReader.DefaultWindow, default));
            var topic = Diagnoser.Diagnose(await scene.Reader.ReadTopicAsync(scene.Name, DiagnosisReader.DefaultWindow, default));
            Assert.Empty(group.Findings.Concat(group.Gaps).Concat(topic.Findings).Concat(topic.Gaps));
            // The scenarios share the Apache Kafka node.
            if (!scene.IsApacheKafka)
                Assert.Empty(await CheckHealthAsync(scene));
        }
    }

    private static async Task NothingProducedAsync(Scene scene)
    {
        await scene.ExpectGroupAsync("group-missing");
        await scene.ExpectTopicAsync("topic-missing");
        await scene.CreateAsync();
        await scene.JoinAsync();
        var diagnosis = await scene.ExpectGroupAsync("nothing-produced");
        Assert.Equal(scene.IsApacheKafka ? [Cause.RejectionsUnknown] : [], diagnosis.Gaps.Select(gap => gap.Cause));
    }

    private static async Task StartedAtEndAsync(Scene scene)
    {
        await scene.CreateAsync();
        await scene.ProduceAsync(3);
        await scene.ExpectTopicAsync("no-new-records no-consumers");
        await scene.JoinAsync(scene.ConsumerOptions with { AutoOffsetReset = OffsetReset.Latest, EnableAutoCommit = false });
        await scene.ExpectGroupAsync(scene.IsApacheKafka ? "no-committed-offsets" : "started-at-latest");
        await scene.DelayAsync(1);
        await scene.JoinAsync(scene.ConsumerOptions with { AutoOffsetReset = OffsetReset.Latest, GroupId = $"{scene.Name}-committing" });
        await scene.ExpectTopicAsync($"no-new-records {(scene.IsApacheKafka ? "no-committed-offsets started-at-end" : "started-at-latest started-at-latest")}");
    }

    private static async Task OutsideTheLogAsync(Scene scene)
    {
        await scene.CreateAsync();
        await scene.ProduceAsync(10);
        await scene.CommitAsync(3);
        await scene.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [scene.First] = 8 });
        var diagnosis = await scene.ExpectGroupAsync("offset-before-start");
        Assert.Equal((5L, 2L), (diagnosis.Findings[0].Evidence["deleted"], diagnosis.Findings[0].Evidence["records"]));
        Assert.Equal(new(scene.First, 8, 10, 10, 3), Assert.Single(diagnosis.Offsets));
        Assert.Contains("offset-before-start", await CheckHealthAsync(scene));
        await scene.CommitAsync(99);
        await scene.ExpectGroupAsync("offset-after-end");
    }

    private static async Task DeadMemberAsync(Scene scene)
    {
        await scene.CreateAsync();
        scene.StartProducer();
        (await scene.JoinAsync(scene.ConsumerOptions with { ClientId = "billing-old" })).Kill();
        _ = scene.Start(async stop =>
        {
            await using var restarted = scene.NewConsumer();
            while (true)
                await restarted.PollAsync(TimeSpan.FromSeconds(1), stop);
        });
        var finding = (await scene.ExpectGroupAsync(scene.IsApacheKafka ? "rebalance-waiting" : "dead-member")).Findings[0];
        Assert.Contains("session.timeout.ms", finding.Remedy, StringComparison.Ordinal);
        Assert.Equal(!scene.IsApacheKafka, finding.Problem.Contains("billing-old", StringComparison.Ordinal));
    }

    private static async Task RepeatedRebalancesAsync(Scene scene)
    {
        await scene.CreateAsync();
        scene.StartProducer();
        _ = scene.Start(async stop =>
        {
            while (true)
            {
                await using var consumer = scene.NewConsumer();
                while (consumer.Assignment.Count == 0)
                    await consumer.PollAsync(TimeSpan.FromSeconds(0.1), stop);
                await scene.DelayAsync(1);
            }
        });
        await scene.ExpectGroupAsync("repeated-rebalances");
    }

    private static async Task IdleMembersAsync(Scene scene)
    {
        await scene.CreateAsync();
        scene.StartProducer();
        await scene.JoinAsync();
        await scene.JoinAsync();
        var finding = (await scene.ExpectGroupAsync("idle-members")).Findings[0];
        Assert.Equal((2L, 1L), (finding.Evidence["members"], finding.Evidence["count"]));
    }

    private static async Task DifferentSubscriptionsAsync(Scene scene)
    {
        await scene.CreateAsync();
        await scene.CreateAsync(new NewTopic { Name = $"refunds-of-{scene.Name}" });
        scene.StartProducer();
        await scene.JoinAsync();
        await scene.JoinAsync(topic: $"refunds-of-{scene.Name}");
        Assert.Contains("refunds-of-", (await scene.ExpectGroupAsync("different-subscriptions")).Findings[0].Problem, StringComparison.Ordinal);
    }

    private static async Task DifferentApplicationsAsync(Scene scene)
    {
        await scene.CreateAsync(partitions: 2);
        scene.StartProducer();
        await scene.JoinAsync(scene.ConsumerOptions with { ClientId = "billing-1" });
        await scene.JoinAsync(scene.ConsumerOptions with { ClientId = "shipping-1" });
        await scene.ExpectGroupAsync("different-applications");
    }

    private static async Task OpenTransactionAsync(Scene scene)
    {
        await scene.CreateAsync();
        await using var producer = scene.NewProducer($"exporter-{scene.Name}");
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new(scene.Name, "key", "open"));
        scene.StartProducer();
        await scene.JoinAsync(scene.ConsumerOptions with { IsolationLevel = IsolationLevel.ReadCommitted });
        var finding = (await scene.ExpectGroupAsync("open-transaction")).Findings[0];
        Assert.Equal(($"exporter-{scene.Name}", 600L), (finding.Evidence["transactionalId"], finding.Evidence["timeoutSeconds"]));
        Assert.Contains("open-transaction", await CheckHealthAsync(scene));
        await producer.CommitTransactionAsync();
        await scene.ExpectGroupAsync("");
    }

    private static async Task PendingOffsetsAsync(Scene scene)
    {
        await scene.CreateAsync();
        await scene.ProduceAsync(10);
        await using var producer = scene.NewProducer($"exporter-{scene.Name}");
        await using var unjoined = scene.NewConsumer();
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendOffsetsToTransactionAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [scene.First] = new(3) }, unjoined.GroupMetadata);
        await scene.JoinAsync();
        Assert.Null((await scene.ExpectGroupAsync("pending-offsets")).Findings[0].Step);
        await producer.CommitTransactionAsync();
        await scene.ExpectGroupAsync("started-at-end");
    }

    private static async Task MissingPermissionAsync(Scene scene)
    {
        await scene.CreateAsync();
        scene.StartProducer();
        var allow = new AclBinding(ResourceType.Topic, scene.Name, PatternType.Literal, "User:*", "*", AclOperation.Write, AclPermissionType.Allow);
        Assert.Null((await scene.Admin.CreateAclsAsync([allow]))[allow].Error);
        _ = scene.Start(async stop =>
        {
            await using var consumer = scene.NewConsumer();
            while (true)
            {
                await Record.ExceptionAsync(async () => await consumer.PollAsync(TimeSpan.FromSeconds(0.2), stop));
                await scene.DelayAsync(0.2);
            }
        });
        var finding = (await scene.ExpectGroupAsync(scene.IsApacheKafka ? "permission-missing" : "permission-denied")).Findings[0];
        Assert.Equal(("Read", scene.Name), (finding.Evidence["operation"], finding.Evidence["name"]));
    }

    private static async Task StuckMemberAsync(Scene scene)
    {
        await scene.CreateAsync();
        await scene.ProduceAsync(10, age: TimeSpan.FromMinutes(2));
        await scene.CommitAsync(4);
        await scene.JoinAsync(scene.ConsumerOptions with { EnableAutoCommit = false }, secondsPerRecord: 1000);
        var finding = (await scene.ExpectGroupAsync("stuck-member")).Findings[0];
        Assert.Equal((4L, 6L), (finding.Evidence["offset"], finding.Evidence["lag"]));
    }

    private static async Task AbortedTailAsync(Scene scene)
    {
        await scene.CreateAsync();
        await using var producer = scene.NewProducer($"exporter-{scene.Name}");
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new(scene.Name, "key", "committed"));
        await producer.CommitTransactionAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new(scene.Name, "key", "aborted"));
        await producer.AbortTransactionAsync();
        await scene.CommitAsync(1);
        await scene.JoinAsync(scene.ConsumerOptions with { EnableAutoCommit = false, IsolationLevel = IsolationLevel.ReadCommitted });
        await scene.ExpectGroupAsync("lag-without-records");
        await scene.ProduceAsync(1);
        var snapshot = await scene.Reader.ReadGroupAsync(scene.Name, TimeSpan.FromSeconds(1), default);
        Assert.Equal(4, snapshot.Topics[0].Partitions[0].NextRecords[1]);
    }

    private static async Task CompactedTopicAsync(Scene scene)
    {
        var configs = new Dictionary<string, string?> { ["cleanup.policy"] = "compact" };
        await scene.CreateAsync(new NewTopic { Name = scene.Name, Configs = configs });
        await scene.ProduceAsync(3);
        await scene.JoinAsync();
        await scene.ExpectGroupAsync("topic-compacted started-at-end");
    }

    private static async Task SlowMemberAsync(Scene scene)
    {
        await scene.CreateAsync();
        scene.StartProducer();
        await scene.JoinAsync(scene.ConsumerOptions with { MaxPollRecords = 1 }, secondsPerRecord: 0.5);
        await scene.ExpectGroupAsync("slow-consumer");
    }

    private static async Task<List<string>> CheckHealthAsync(Scene scene)
    {
        var findings = ConsumerChecks.Run(await scene.Reader.ReadClusterAsync([scene.Name], default));
        Assert.All(findings, finding => Assert.Equal(Severity.Info, finding.Severity));
        return findings.ConvertAll(finding => finding.Code);
    }
}
