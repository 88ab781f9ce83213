using Barnabas.Streams.Groups;
using Barnabas.Streams.Running;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>A join that connects the inputs of two earlier joins.</summary>
public sealed class ConnectedJoinTests
{
    [Theory]
    [InlineData(StreamsGroupProtocol.Classic, "a")]
    [InlineData(StreamsGroupProtocol.Streams, "a")]
    [InlineData(StreamsGroupProtocol.Streams, "d")]
    public Task All_repartition_topics_get_one_partition_count(StreamsGroupProtocol protocol, string widest) =>
        Simulation.RunAsync(1, Cluster(widest), async world =>
        {
            await using var streams = await world.StartAsync(Joins(), options => options with { GroupProtocol = protocol });
            while (streams.State == KafkaStreamsState.Rebalancing)
                await Task.Delay(TimeSpan.FromSeconds(1), world.Time);

            await using var admin = new Client.Admin.AdminClient(new() { BootstrapServers = [world.BootstrapServers] }, world.Environment);
            var topics = await admin.DescribeTopicsAsync([.. "abcd".Select(topic => $"app-{topic}-repartition")]);
            Assert.Equal([3, 3, 3, 3], topics.Values.Select(topic => topic.Value.Partitions.Count));
        });

    [Fact]
    public Task The_group_topology_equals_that_of_Java_if_the_inputs_have_one_partition_count() => Simulation.RunAsync(1, Cluster(widest: null), async world =>
        {
            await using var instance = new StreamsInstance(
                Joins().Build(),
                new() { ApplicationId = "app", BootstrapServers = [world.BootstrapServers] },
                world.Environment
            );
            await InternalTopics.PlanAsync(instance, CancellationToken.None);
            Assert.False(instance.MergesJoins);
        });

    private static SimulationOptions Cluster(string? widest) =>
        Simulated.OneNode with
        {
            Topics = "abcd".Select(topic => $"{topic}").ToDictionary(topic => topic, topic => topic == widest ? 3 : 1),
        };

    private static StreamsBuilder Joins()
    {
        var builder = new StreamsBuilder();
        var (a, b, c, d) = (Rekeyed("a"), Rekeyed("b"), Rekeyed("c"), Rekeyed("d"));
        foreach (var (one, other) in new[] { (a, b), (c, d), (b, c) })
            one.Join(other, (x, y) => x + y);
        return builder;

        KTable<string, string> Rekeyed(string topic) => builder.Stream<string, string>(topic).SelectKey((_, value) => value).ToTable(name: topic);
    }
}
