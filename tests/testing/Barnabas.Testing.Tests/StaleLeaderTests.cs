using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing.Tests.Replication;

namespace Barnabas.Testing.Tests;

/// <summary>Consumers that start from a position with a later leader epoch than their metadata has.</summary>
public sealed class StaleLeaderTests
{
    private static readonly TopicPartition Words = new("words", 0);
    private static readonly TimeSpan ApiTimeout = TimeSpan.FromSeconds(10);

    [Fact]
    public void Consumer_keeps_its_position_when_it_bootstraps_from_an_isolated_former_leader()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create(Words.Topic, [3, 1, 2]);
        scenario.Produce(Words.Topic, 2);
        var (network, nodes) = (scenario.Cluster.Network, scenario.Cluster.Nodes);
        network.Cut(nodes[2].Machine, nodes[0].Machine);
        network.Cut(nodes[2].Machine, nodes[1].Machine);
        network.Cut(nodes[2].Machine, network.Find("app")!);
        scenario.Await(() => scenario.Replica(1, Words.Topic)!.LeaderEpoch > 0, 60);
        scenario.Await(scenario.StartProducing(Words.Topic, 5), 200);
        Assert.Equal(0, scenario.Replica(3, Words.Topic)!.LeaderEpoch);

        Assert.Equal(5, ReadFirstOffset(scenario, bootstrapNode: 3, offset: 5, scenario.Replica(1, Words.Topic)!.LeaderEpoch));
        Assert.True(scenario.HasLogged("for newer metadata"));
    }

    [Fact]
    public void Consumer_resets_its_position_after_the_timeout_when_no_node_has_its_leader_epoch()
    {
        var scenario = new ReplicationScenario(1);
        scenario.Create(Words.Topic, [1]);
        scenario.Produce(Words.Topic, 2);
        var start = scenario.World.Now;

        Assert.Equal(0, ReadFirstOffset(scenario, bootstrapNode: 1, offset: 5, leaderEpoch: 7));
        Assert.InRange(TimeSpan.FromTicks(scenario.World.Now - start), ApiTimeout, ApiTimeout * 1.5);
    }

    private static long ReadFirstOffset(ReplicationScenario scenario, int bootstrapNode, long offset, int leaderEpoch)
    {
        var process = scenario.World.NewProcess("reader");
        var environment = scenario.Cluster.Environment(process, scenario.Cluster.Network.Add("reader"));
        var options = new ConsumerOptions
        {
            BootstrapServers = [scenario.Cluster.BootstrapServers[bootstrapNode - 1]],
            AutoOffsetReset = OffsetReset.Earliest,
            ApiTimeout = ApiTimeout,
        };
        return scenario.Await(
            process.RunAsync(async () =>
            {
                await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);
                consumer.Assign([Words]);
                consumer.Seek(Words, offset, leaderEpoch);
                return (await consumer.PollAsync(Timeout.InfiniteTimeSpan))[0].Offset;
            })
        );
    }
}
