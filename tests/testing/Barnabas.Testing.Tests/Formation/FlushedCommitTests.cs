using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using static Barnabas.Testing.Tests.Formation.FormationWorld;

namespace Barnabas.Testing.Tests.Formation;

/// <summary>A single node loses power immediately after it has acknowledged a commit.</summary>
public sealed class FlushedCommitTests
{
    private const int Rounds = 6;
    private const string Server = "node-1:9092";
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly string[] InternalTopics = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

    private readonly FormationWorld _world = new(seed: 1);
    private Host _host = null!;

    public enum Setting
    {
        Default,
        LargeFlushInterval,
        OptOut,
        OptOutWithFlushedTopics,
    }

    public static TheoryData<Setting> Settings => [.. Enum.GetValues<Setting>()];

    [Theory]
    [MemberData(nameof(Settings))]
    public void A_committed_offset_survives_unless_the_node_opts_out(Setting setting) =>
        AssertSurvival(setting, offset => _world.Administer(_host, async admin =>
                {
                    Assert.True((await admin.AlterGroupOffsetsAsync("group", OffsetsOf(offset)))[Orders].IsSuccess);
                    CutPower();
                }), ReadCommittedOffset);

    [Theory]
    [MemberData(nameof(Settings))]
    public void The_offsets_of_a_committed_transaction_survive_unless_the_node_opts_out(Setting setting) =>
        AssertSurvival(
            setting,
            offset =>
                _world.RunClients(async environment =>
                {
                    // Without flushes, the coordinator can lose an epoch that __consumer_offsets has kept, which would fence the next producer with that ID.
                    await using var producer = new Producer<string?, string?>(
                        new() { BootstrapServers = [Server], TransactionalId = $"id-{offset}" },
                        environment: environment
                    );
                    await producer.InitTransactionsAsync();
                    producer.BeginTransaction();
                    await producer.SendOffsetsToTransactionAsync(OffsetsOf(offset), new("group"));
                    await producer.CommitTransactionAsync();
                    CutPower();
                }),
            ReadCommittedOffset
        );

    [Theory]
    [MemberData(nameof(Settings))]
    public void A_share_acknowledgement_survives_unless_the_node_opts_out(Setting setting)
    {
        // After each restart, a new record must be the first to be delivered.
        AssertSurvival(
            setting,
            _ =>
            {
                // Recovery flushes the logs, so that the power failure cannot lose the initial state of the share partition.
                _host.Kill();
                _world.Serve(_host);
                Consume(accepts: true);
            },
            () =>
            {
                Produce();
                return Consume(accepts: false);
            }
        );

        long Consume(bool accepts)
        {
            var first = -1L;
            _world.RunClients(async environment =>
            {
                var options = new ConsumerOptions
                {
                    BootstrapServers = [Server],
                    GroupId = "workers",
                    ShareAcknowledgementMode = ShareAcknowledgementMode.Explicit,
                };
                await using var consumer = new ShareConsumer<string?, string?>(options, Deserializers.Utf8, Deserializers.Utf8, environment);
                consumer.Subscribe([Orders.Topic]);
                var records = await consumer.PollAsync(TimeSpan.FromMinutes(1));
                first = records.Min(record => record.Record.Offset);
                if (!accepts)
                    return;
                foreach (var record in records)
                    consumer.Acknowledge(record);
                Assert.Null((await consumer.CommitAsync())[Orders]);
                CutPower();
            });
            return first;
        }
    }

    private static Dictionary<TopicPartition, OffsetAndMetadata> OffsetsOf(long offset) => new() { [Orders] = new(offset) };

    private void AssertSurvival(Setting setting, Action<long> commitAndCutPower, Func<long?> read)
    {
        Prepare(setting);
        var lost = 0;
        for (var offset = 1; offset <= Rounds; offset++)
        {
            commitAndCutPower(offset);
            _world.Serve(_host);
            lost += read() == offset ? 0 : 1;
        }
        Assert.Equal(setting == Setting.OptOut, lost > 0);
    }

    private void Prepare(Setting setting)
    {
        var flush = setting switch
        {
            Setting.Default => "",
            Setting.LargeFlushInterval => "log.flush.interval.messages=10000\nlog.flush.interval.ms=60000",
            _ => "barnabas.log.flush.before.ack=false",
        };
        _host = _world.Add(1, $"controller.quorum.voters=1@{ControllerOf(1)}\nshare.coordinator.state.topic.num.partitions=1\n{flush}");
        _world.Serve(_host);
        _world.Administer(_host, async admin =>
        {
            await admin.CreateTopicsAsync([
                new NewTopic
                {
                    Name = Orders.Topic,
                    Configs = new Dictionary<string, string?> { ["flush.messages"] = "1" },
                },
            ]);
            await AlterAsync(admin, new(ConfigResourceType.Group, "workers"), "share.auto.offset.reset", "earliest");
            // Each internal topic is created on first use.
            await admin.DescribeTransactionsAsync(["id"]);
            Assert.True((await admin.AlterShareGroupOffsetsAsync("workers", new Dictionary<TopicPartition, long> { [Orders] = 0 }))[Orders].IsSuccess);
            foreach (var topic in setting == Setting.OptOutWithFlushedTopics ? InternalTopics : [])
                await AlterAsync(admin, new(ConfigResourceType.Topic, topic), "flush.messages", "1");
        });
        Produce();

        static async Task AlterAsync(AdminClient admin, ConfigResource resource, string key, string value)
        {
            var changes = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [resource] = [new(key, AlterConfigOperation.Set, value)] };
            Assert.True((await admin.IncrementalAlterConfigsAsync(changes))[resource].IsSuccess);
        }
    }

    private void Produce() =>
        _world.RunClients(async environment =>
        {
            await using var producer = new Producer<string?, string?>(new() { BootstrapServers = [Server] }, environment: environment);
            await producer.ProduceAsync(new(Orders.Topic, null, "value"));
        });

    private long? ReadCommittedOffset()
    {
        long? offset = null;
        _world.Administer(_host, async admin =>
        {
            var groups = new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { ["group"] = [Orders] };
            offset = (await admin.ListGroupOffsetsAsync(groups, requireStable: true, TimeSpan.FromSeconds(100)))["group"].Value[Orders]?.Offset;
        });
        return offset;
    }

    private void CutPower()
    {
        _host.Kill();
        _host.Disk.Crash();
    }
}
