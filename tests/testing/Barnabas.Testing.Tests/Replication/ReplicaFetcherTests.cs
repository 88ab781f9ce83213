using Barnabas.Broker.Cluster;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage;

namespace Barnabas.Testing.Tests.Replication;

public sealed class ReplicaFetcherTests
{
    private static readonly TimeSpan Prompt = TimeSpan.FromMilliseconds(100);

    [Fact]
    public void Idle_fetchers_do_not_delay_a_busy_one()
    {
        var scenario = new ReplicationScenario(3, "num.replica.fetchers=4");
        scenario.Create("words", [1, 2], partitions: 8);
        scenario.Advance(2);

        Assert.InRange(scenario.Produce("words", 5), TimeSpan.Zero, Prompt);
    }

    [Fact]
    public void A_dynamic_change_of_the_fetcher_count_redistributes_partitions_under_load()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create("words", [1, 2], partitions: 4);
        var writes = scenario.StartProducing("words", 300, partition: 1);

        scenario.ConfigureBroker(2, "num.replica.fetchers=2");
        scenario.ConfigureBroker(2, "num.replica.fetchers=4");
        scenario.Await(() => scenario.Replica(1, "words")!.WaitingFetches > 0 && scenario.Metric(1, "_numincrementalfetchsessions") == 4);
        scenario.ConfigureBroker(2, "num.replica.fetchers=2");

        scenario.Await(writes);
        scenario.Advance(2);
        Assert.Equal(300, scenario.Replica(2, "words", 1)!.Log.LogEndOffset);
        Assert.All([0, 1, 2, 3], partition => Assert.InRange(scenario.Produce("words", 3, partition: partition), TimeSpan.Zero, Prompt));
    }

    [Theory]
    [InlineData("replica.fetch.max.bytes=0")]
    [InlineData("replica.fetch.response.max.bytes=1", "max.incremental.fetch.session.cache.slots=0")]
    [InlineData("replica.fetch.min.bytes=100000", "replica.fetch.wait.max.ms=100")]
    [InlineData("replica.fetch.wait.max.ms=20000", "replica.socket.timeout.ms=20000")]
    [InlineData("replica.fetch.backoff.ms=0", "replica.socket.receive.buffer.bytes=4096")]
    [InlineData("replica.lag.time.max.ms=9223372036854775807")]
    public void Replication_works_with_non_default_settings(params string[] settings)
    {
        var scenario = new ReplicationScenario(3, settings);
        scenario.Create("words", [1, 2], partitions: 2);

        foreach (var writes in Enumerable.Range(0, 2).Select(partition => scenario.StartProducing("words", 5, 1000, partition)).ToList())
            scenario.Await(writes, seconds: 5);
        scenario.Reassign("words", 1, 2, 3);

        scenario.Await(() => scenario.Registration("words").Isr.Length == 3, seconds: 5);
        Assert.Equal(5, scenario.Replica(3, "words")!.Log.LogEndOffset);
        Assert.False(scenario.HasLogged("Error: "));
    }

    [Fact]
    public void A_fetch_lost_when_the_leader_loses_power_does_not_delay_replication_after_that_leader_is_reelected()
    {
        var scenario = new ReplicationScenario(3, "broker.session.timeout.ms=2000", "broker.heartbeat.interval.ms=500");
        scenario.Create("words", [1, 2]);
        scenario.Produce("words", 1);
        scenario.Advance(0.1);
        scenario.Cluster.Nodes[0].PowerOff();
        scenario.Await(() => scenario.Replica(2, "words")!.IsLeader, seconds: 8);
        scenario.Cluster.Nodes[0].Start();
        scenario.Await(() => scenario.Cluster.Nodes[0].Node is not null && scenario.Registration("words").Isr.Length == 2);
        scenario.Advance(0.2);

        scenario.Await(scenario.StartAdmin(admin => admin.ElectLeadersAsync(ElectionType.Preferred, [new TopicPartition("words", 0)])));
        scenario.Await(() => scenario.Replica(1, "words")!.IsLeader);

        Assert.InRange(scenario.Produce("words", 1), TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void An_unknown_replica_selector_is_reported()
    {
        var scenario = new ReplicationScenario(1, "replica.selector.class=com.example.Selector");

        Assert.True(scenario.HasLogged("Warning: replica.selector.class is com.example.Selector"));
    }

    [Fact]
    public void A_new_replica_catches_up_with_a_log_that_starts_inside_a_batch()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create("words", [1, 2]);
        scenario.Produce("words", 100, inOneBatch: true);
        scenario.Admin(admin => admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("words", 0)] = 37 }));

        scenario.Reassign("words", 1, 2, 3);

        scenario.Await(() => scenario.Registration("words").Isr.Length == 3, seconds: 2);
        Assert.All([2, 3], id => Assert.Equal((37, 100), (scenario.Replica(id, "words")!.Log.LogStartOffset, scenario.Replica(id, "words")!.Log.LogEndOffset)));
    }

    [Fact]
    public void A_follower_without_leader_epochs_truncates_to_its_high_watermark()
    {
        var scenario = new ReplicationScenario(3, "min.insync.replicas=1");
        scenario.Create("words", [1, 2]);
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(0, null, new byte[1000]);
        var withoutEpoch = builder.Build().ToArray();
        RecordBatchMutator.SetPartitionLeaderEpoch(withoutEpoch, -1);
        scenario.Stop(scenario.Cluster.Nodes[1]);
        scenario.Cluster.Nodes[1].Disk.WriteAtomically("/data/words-0/00000000000000000000.log", withoutEpoch);
        scenario.Produce("words", 2);

        scenario.Cluster.Nodes[1].Start();

        scenario.Await(() => scenario.Cluster.Nodes[1].Node is not null && scenario.Registration("words").Isr.Length == 2);
        Assert.Equal(scenario.Replica(1, "words")!.Log.SizeInBytes, scenario.Replica(2, "words")!.Log.SizeInBytes);
    }

    [Fact]
    public void An_exception_in_one_partition_is_reported_and_retried()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create("words", [1, 2], partitions: 2);
        var failing = scenario.Replica(2, "words")!;
        failing.AddHighWatermarkListener(_ => throw new InvalidOperationException("injected"));

        var writes = scenario.StartProducing("words", 3);
        scenario.Await(() => failing.HasFetchFailed);

        Assert.Equal(1, scenario.Metric(2, "_replicafetchermanager_failedpartitionscount"));
        Assert.True(scenario.HasLogged("Failed to replicate words-0 from broker 1"));
        Assert.InRange(scenario.Produce("words", 3, partition: 1), TimeSpan.Zero, Prompt);
        scenario.Await(writes);
        scenario.Advance(2);
        Assert.Equal((3, 0), (failing.Log.LogEndOffset, scenario.Metric(2, "_replicafetchermanager_failedpartitionscount")));
    }

    [Fact]
    public void A_replica_in_a_failed_directory_does_not_rejoin_the_ISR()
    {
        var scenario = new ReplicationScenario(3, "log.dirs=/data,/data2");
        scenario.Create("words", [1, 2, 3]);
        scenario.Move(3, "words", "/data2");
        scenario.Await(() => scenario.Replica(3, "words")!.Log.LogDirectory.Path == "/data2");

        scenario.Cluster.Nodes[2].Process.Do(() => scenario.Replica(3, "words")!.Log.LogDirectory.Fail("injected", new IOException("injected")));
        scenario.Advance(10);

        Assert.Equal([1, 2], scenario.Registration("words").Isr.Order());
        Assert.Equal(1, scenario.Metric(3, "_offlinereplicacount"));
    }

    [Fact]
    public void A_waiting_request_does_not_delay_other_APIs_to_the_same_broker()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create("words", [1, 2]);
        scenario.Produce("words", 1);
        scenario.Cluster.Nodes[1].Pause();
        var core = scenario.Node(3).Core;

        scenario.Await(
            scenario
                .Cluster.Nodes[2]
                .Process.RunAsync(async () =>
                {
                    await using var network = new NodeNetwork(OutgoingLogin.ToBrokers(core.Config), core.Environment, core.Logger);
                    var brokers = new BrokerNetwork(network, core.Metadata, core.Config.InterBrokerListenerName);
                    var delete = new DeleteRecordsRequest { TimeoutMs = 2000, Topics = [new() { Name = "words", Partitions = [new() { Offset = 1 }] }] };
                    var waiting = brokers.SendAsync(1, delete, TimeSpan.FromSeconds(5), CancellationToken.None);
                    await Task.Delay(Prompt, core.Environment.Time);
                    await brokers.SendAsync(1, new ListOffsetsRequest { ReplicaId = -1 }, Prompt, CancellationToken.None);
                    Assert.Equal(ErrorCode.RequestTimedOut, (await waiting).Topics[0].Partitions[0].ErrorCode);
                })
        );
    }

    [Fact]
    public void Traffic_counters_separate_clients_from_replication_and_never_decrease()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create("words", [1, 2]);
        scenario.Produce("words", 10);
        double bytes = scenario.Replica(1, "words")!.Log.SizeInBytes;
        scenario.Reassign("words", 3, 2);
        scenario.Await(() => scenario.Replica(1, "words") is null);
        scenario.Delete("words");

        string[] names = ["messagesin", "bytesin", "bytesout", "replicationbytesin", "replicationbytesout", "reassignmentbytesin", "reassignmentbytesout"];
        double[] Read(int id) => [.. names.Select(name => scenario.Metric(id, $"_brokertopicmetrics_{name}_total"))];
        Assert.Equal([10, bytes, 0, 0, 2 * bytes, 0, bytes], Read(1));
        Assert.Equal([0, 0, 0, bytes, 0, 0, 0], Read(2));
        Assert.Equal([0, 0, 0, bytes, 0, bytes, 0], Read(3));
    }
}
