using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Connect.Mirror.Checkpoints;
using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Source;
using Barnabas.Connect.Mirror.Translation;
using Barnabas.Connect.Testing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using static Barnabas.Connect.Mirror.Tests.TestFlow;

namespace Barnabas.Connect.Mirror.Tests;

public sealed class TranslationTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicPartition Remote = new("a.orders", 0);

    [Theory]
    [InlineData(false)]
    [LongScenarioData(true)]
    public async Task Every_offset_translates_to_the_next_record_across_markers_aborts_and_restarts(bool exactlyOnce)
    {
        await using var flow = await CreateAsync(exactlyOnce);
        await flow.CreateTopicAsync("orders");
        await flow.StartAsync(("consumer.max.poll.records", "7"));
        await using var producer = flow.CreateProducer("tx");
        await producer.InitTransactionsAsync();
        List<long> sourceOffsets = [];
        for (var transaction = 0; transaction < 400; transaction++)
        {
            var isAborted = transaction % 5 == 3;
            producer.BeginTransaction();
            var sent = Numbers(sourceOffsets.Count, 1 + (transaction % 3)).Select(value => producer.ProduceAsync(new("orders", null, Bytes(value)))).ToList();
            await producer.FlushAsync();
            await (isAborted ? producer.AbortTransactionAsync() : producer.CommitTransactionAsync());
            if (!isAborted)
                sourceOffsets.AddRange((await Task.WhenAll(sent)).Select(report => report.Offset));
            if (transaction is 100 or 250)
                await flow.Worker.ReadAsync("a.orders", sourceOffsets.Count);
            if (transaction == 100)
                await flow.Worker.RestartAsync();
            if (transaction == 250)
                await flow.Worker.CrashAsync();
        }

        var last = $"{sourceOffsets.Count - 1}";
        await flow.Worker.WaitUntilAsync("all records arrive", async () => (await flow.Worker.ReadValuesAsync("a.orders", 1))[^1] == last);
        var records = await flow.Worker.ReadAsync("a.orders", sourceOffsets.Count);
        if (exactlyOnce)
            Assert.Equal(sourceOffsets.Count, records.Count);

        var end = await flow.EndOffsetAsync(Orders);
        var translated = await flow.TranslateExactlyAsync(Orders, Enumerable.Range(0, (int)end + 1).Select(offset => (long)offset));
        foreach (var (offset, downstream) in translated.Index())
        {
            var consumed = sourceOffsets.Count(source => source < offset);
            var remaining = records.Where(record => record.Offset >= downstream).Select(record => Encoding.UTF8.GetString(record.Value!)).ToList();
            var expected = Numbers(consumed, sourceOffsets.Count - consumed).ToList();
            Assert.Equal(expected.FirstOrDefault(), remaining.FirstOrDefault());
            Assert.Equal(expected, exactlyOnce ? remaining : remaining.Intersect(expected));
        }
    }

    [Fact]
    public async Task Without_the_index_offset_syncs_give_a_position_that_skips_nothing()
    {
        await using var flow = await CreateAsync();
        await flow.CreateTopicAsync("orders");
        await flow.ProduceAsync("orders", Numbers(0, 1000));
        await flow.StartAsync((MirrorKeys.IndexEnabled, "false"));
        var translator = new OffsetTranslator(flow.CreateSession());
        SourceOffset[] offsets = [new(Orders, 550), new(Orders, 1000)];
        Dictionary<SourceOffset, TranslatedOffset> translated = [];

        await flow.Worker.WaitUntilAsync("the last sync arrives", async () =>
            (translated = await translator.TranslateAsync(offsets, default)).GetValueOrDefault(offsets[1]).Offset == 1000
        );

        Assert.Equal(new TranslatedOffset(501, IsExact: false), translated[offsets[0]]);
        Assert.DoesNotContain(await flow.Target.ListTopicsAsync(), topic => topic.Name.Contains("offset-index"));
    }

    [Fact]
    public async Task Group_offsets_are_synced_forwards_and_only_for_groups_without_members()
    {
        await using var flow = await CreateAsync();
        await flow.CreateTopicAsync("orders", 2);
        await flow.ProduceAsync("orders", Numbers(0, 4000));
        await flow.Source.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = 100 });
        await flow.StartAsync();
        await flow.TranslateExactlyAsync(Orders, 4000);
        string[] groups = ["active", "ahead", "lagging, with a comma", "console-consumer-1"];
        foreach (var group in groups)
            await flow.Source.AlterGroupOffsetsAsync(
                group,
                new Dictionary<TopicPartition, OffsetAndMetadata> { [Orders] = new(1000, Metadata: "m"), [new("orders", 1)] = new(0) }
            );
        await flow.Target.AlterGroupOffsetsAsync("ahead", new Dictionary<TopicPartition, OffsetAndMetadata> { [Remote] = new(2000) });
        await using var member = new Consumer<byte[]?, byte[]?>(
            new ConsumerOptions
            {
                BootstrapServers = [flow.Worker.BootstrapServers],
                GroupId = "active",
                EnableAutoCommit = false,
                AutoOffsetReset = OffsetReset.Earliest,
            }
        );
        member.Subscribe("a.orders");
        Assert.NotEmpty(await member.PollAsync(TimeSpan.FromMinutes(1)));

        await using var checkpoints = await ConnectorHarness.StartAsync(() => new MirrorCheckpointConnector());
        await checkpoints.ConfigureAsync(new Dictionary<string, string>(flow.Config) { ["sync.group.offsets.enabled"] = "true" });

        var written = (await checkpoints.ReadAsync("a.checkpoints.internal", 6)).Select(record => Checkpoint.Parse(record.Key, record.Value)).ToList();
        Assert.Equal(
            groups[..3].Select(group => new Checkpoint(group, Remote, 1000, 900, "m")),
            written.Where(entry => entry.Partition == Remote).OrderBy(entry => entry.Group)
        );
        var target = flow.CreateSession().Target;
        await checkpoints.WaitUntilAsync("the group is synced", async () =>
            (await GroupOffsets.ListAsync(target, groups, default))[groups[2]].Value.Count == 2
        );
        var committed = await flow.Target.ListGroupOffsetsAsync(
            groups.ToDictionary(group => group, IReadOnlyCollection<TopicPartition>? (_) => [Remote, new("a.orders", 1)])
        );
        Assert.Equal([null, 2000, 900, null], groups.Select(group => committed[group].Value[Remote]?.Offset));
        Assert.Equal(0, committed[groups[2]].Value[new("a.orders", 1)]?.Offset);
        Assert.Null(checkpoints.Status!.Tasks[0].Trace);
    }

    [Fact]
    public async Task A_rewound_group_is_moved_back_unless_it_has_committed_on_the_target()
    {
        await using var flow = await CreateAsync();
        await flow.CreateTopicAsync("orders");
        await flow.ProduceAsync("orders", Numbers(0, 10));
        await flow.StartAsync();
        await flow.TranslateExactlyAsync(Orders, 10);
        var target = flow.CreateSession().Target;
        var sync = new GroupOffsetSync(target);

        Assert.Equal(7, await SyncAsync(7, 7));
        Assert.Equal(7, await SyncAsync(8, 1));
        Assert.Equal(5, await SyncAsync(5, 5));
        await RestartAsync(7, 5);
        Assert.Equal(4, await SyncAsync(4, 4));

        // The earlier task stopped after it wrote its last checkpoint, and before it synced that checkpoint.
        await RestartAsync(5, 4, 3);
        Assert.Equal(3, await SyncAsync(3, 3));
        await RestartAsync(3, 8);
        Assert.Equal(2, await SyncAsync(2, 2));
        await flow.Target.AlterGroupOffsetsAsync("g", new Dictionary<TopicPartition, OffsetAndMetadata> { [Remote] = new(9) });
        Assert.Equal(9, await SyncAsync(1, 1));
        await RestartAsync(2, 1);
        Assert.Equal(9, await SyncAsync(0, 0));

        async Task RestartAsync(params long[] checkpoints)
        {
            sync = new GroupOffsetSync(target);
            var restore = await sync.BeginRestoreAsync(["g"], default);
            foreach (var offset in checkpoints)
                restore(new Checkpoint("g", Remote, offset, offset, ""), null);
        }

        async Task<long?> SyncAsync(long upstream, long downstream)
        {
            Assert.Empty(await sync.RunAsync([new(new Checkpoint("g", Remote, upstream, downstream, ""), false)], default));
            return (await GroupOffsets.ListAsync(target, ["g"], default))["g"].Value[Remote]?.Offset;
        }
    }

    [Fact]
    public async Task A_rewind_is_synced_after_the_last_synced_checkpoint_was_removed()
    {
        await using var flow = await CreateAsync();
        await flow.CreateTopicAsync("orders");
        await flow.ProduceAsync("orders", Numbers(0, 10));
        await flow.StartAsync();
        await flow.TranslateExactlyAsync(Orders, 10);
        var (topic, target) = ("a.checkpoints.internal", flow.CreateSession().Target);
        await flow.Worker.CreateTopicAsync(topic, 1);
        await CommitAsync(7);
        await using var checkpoints = await ConnectorHarness.StartAsync(() => new MirrorCheckpointConnector());
        flow.Config["sync.group.offsets.enabled"] = "true";
        flow.Config["sync.group.offsets.interval.seconds"] = "3600";
        flow.Config["emit.checkpoints.interval.seconds"] = "0";
        await checkpoints.ConfigureAsync(flow.Config);
        await AwaitSyncAsync(7);
        await CommitAsync(3);

        // This worker writes to its own broker. The target receives only the record that compaction would keep.
        var latest = (await checkpoints.ReadAsync(topic, 2))[^1];
        await flow.Worker.ProduceAsync(new ProducerRecord<byte[]?, byte[]?>(topic, latest.Key, latest.Value) { Headers = [.. latest.Headers] });
        await checkpoints.RestartAsync();

        await AwaitSyncAsync(3);
        Assert.Equal(7, Assert.Single(SyncedHeaders.Parse(latest.Key, latest.Headers)!.Earlier).Downstream);
        Assert.Equal(7, SyncedHeaders.Parse(latest.Key, latest.Headers)!.Replaced);

        Task CommitAsync(long offset) => flow.Source.AlterGroupOffsetsAsync("g", new Dictionary<TopicPartition, OffsetAndMetadata> { [Orders] = new(offset) });

        Task AwaitSyncAsync(long offset) =>
            checkpoints.WaitUntilAsync($"the target has offset {offset}", async () =>
                (await GroupOffsets.ListAsync(target, ["g"], default))["g"].Value.GetValueOrDefault(Remote)?.Offset == offset
            );
    }

    [Fact]
    public async Task An_offset_past_the_source_log_end_is_not_translated()
    {
        await using var flow = await CreateAsync();
        await flow.CreateTopicAsync("orders");
        await flow.ProduceAsync("orders", Numbers(0, 10));
        await flow.StartAsync();
        await flow.TranslateExactlyAsync(Orders, 10);

        var translated = await new OffsetTranslator(flow.CreateSession()).TranslateAsync([new(Orders, 10), new(Orders, 11)], default);

        Assert.Equal(10, Assert.Single(translated).Key.Offset);
    }

    [Fact]
    public async Task The_beginning_of_an_empty_partition_translates_exactly()
    {
        await using var flow = await CreateAsync();
        await flow.CreateTopicAsync("orders");
        await flow.StartAsync();

        Assert.Equal([0], await flow.TranslateExactlyAsync(Orders, 0));
    }

    [Theory]
    [InlineData("${env:PATH}")]
    [InlineData("")]
    public async Task A_group_id_reaches_its_task_literally(string group)
    {
        await using var flow = await CreateAsync();
        await flow.CreateTopicAsync("orders");
        await flow.ProduceAsync("orders", Numbers(0, 5));
        await flow.StartAsync();
        await flow.TranslateExactlyAsync(Orders, 5);
        (await flow.Source.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, OffsetAndMetadata> { [Orders] = new(3) })).ThrowIfAnyFailed();
        var providers = new Dictionary<string, string>
        {
            ["config.providers"] = "env",
            ["config.providers.env.class"] = "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
        };

        await using var checkpoints = await ConnectorHarness.StartAsync(() => new MirrorCheckpointConnector(), new() { WorkerProperties = providers });
        await checkpoints.ConfigureAsync(flow.Config);

        var record = (await checkpoints.ReadAsync("a.checkpoints.internal", 1))[0];
        Assert.Equal(new Checkpoint(group, Remote, 3, 3, ""), Checkpoint.Parse(record.Key, record.Value));
    }

    [Fact]
    public async Task Acls_are_copied_without_write_access()
    {
        (string, string)[] secured = [("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:ANONYMOUS")];
        await using var flow = await CreateAsync(exactlyOnce: false, secured);
        await using var target = await StartBrokerAsync(secured);
        flow.Config["target.cluster.bootstrap.servers"] = target.BootstrapServers;
        static AclBinding Acl(string topic, string user, AclOperation operation, AclPermissionType type = AclPermissionType.Allow) =>
            new(ResourceType.Topic, topic, PatternType.Literal, "User:" + user, "*", operation, type);
        AclBinding[] acls =
        [
            Acl("orders", "all", AclOperation.All),
            Acl("orders", "denied", AclOperation.Write, AclPermissionType.Deny),
            Acl("orders", "writer", AclOperation.Write),
            Acl("other", "reader", AclOperation.Read),
        ];
        (await flow.Source.CreateAclsAsync(acls)).ThrowIfAnyFailed();
        var session = flow.CreateSession();

        IReadOnlyList<AclBinding> copied = [];
        await flow.Worker.WaitUntilAsync("the ACLs are copied", async () =>
            (await new AclSync(session, topic => topic == "orders").RunAsync(default)).Count == 0
            && (copied = await session.Target.Client.DescribeAclsAsync(AclBindingFilter.Any)).Count >= 2
        );

        Assert.Equal([Acl("a.orders", "all", AclOperation.Read), acls[1] with { ResourceName = "a.orders" }], copied.OrderBy(acl => acl.Principal));
    }
}
