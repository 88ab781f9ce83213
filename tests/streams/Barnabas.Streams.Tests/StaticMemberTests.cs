using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Restarts within the session timeout, with group.instance.id.</summary>
public sealed class StaticMemberTests
{
    private static readonly SimulationOptions Cluster = Simulated.OneNode with
    {
        Topics = new Dictionary<string, int>
        {
            ["in"] = 1,
            ["other"] = 2,
            ["out"] = 1,
        },
    };

    [Theory]
    [InlineData("other", "other in", "one:80")]
    [InlineData("in other", "other in", "one:80")]
    [InlineData("in other", "in", "one:80")]
    [InlineData("in", "in", "two:80")]
    public Task A_changed_topology_or_endpoint_gets_a_new_assignment(string before, string after, string host) => Simulation.RunAsync(1, Cluster, async world =>
        {
            await (await StartAsync(world, "pod", before, "one:80")).DisposeAsync();
            await using var streams = await StartAsync(world, "pod", after, host);
            await world.ProduceAsync([("a", "x")]);
            await world.ReadUntilAsync<long>(read => read.Count == 1);
            Assert.True(streams.Store<string, long>("in-counts").TryGet("a", out _));
            Assert.Equal(host, Assert.Single(streams.Instances).Host);
        });

    [Fact]
    public Task An_unchanged_member_restarts_without_a_rebalance() => Simulation.RunAsync(1, Cluster, async world =>
        {
            await using var staying = await StartAsync(world, "staying", "other", "one:80");
            await (await StartAsync(world, "pod", "other", "two:80")).DisposeAsync();
            Assert.True(await world.WaitUntilAsync(() => staying.State == KafkaStreamsState.Running, TimeSpan.FromSeconds(10)));
            var changes = 0;
            staying.StateChanged += (_, _) => changes++;
            var instances = staying.Instances;
            await using var restarted = await StartAsync(world, "pod", "other", "two:80");
            await Task.Delay(TimeSpan.FromMinutes(1), world.Time);
            Assert.Equal(0, changes);
            Assert.Same(instances, staying.Instances);
        });

    [Fact]
    public Task A_rolling_deployment_leaves_the_new_version_idle_and_its_queries_fail_until_it_gets_tasks() => Simulation.RunAsync(1, Cluster, async world =>
        {
            await using var leader = await StartAsync(world, "first", "in other", "one:80");
            await (await StartAsync(world, "second", "in other", "two:80")).DisposeAsync();
            await using var second = await StartAsync(world, "second", "in", "two:80");
            var error = Assert.Throws<InvalidStateStoreException>(() => second.Store<string, long>("in-counts").All().ToList());
            Assert.Contains("another topology", error.Message, StringComparison.Ordinal);

            await leader.DisposeAsync();
            await using var first = await StartAsync(world, "first", "in", "one:80");
            await world.ProduceAsync([("a", "x")]);
            await world.ReadUntilAsync<long>(read => read.Count == 1);
            Assert.Single(new[] { first, second }.SelectMany(streams => streams.Store<string, long>("in-counts").All()));
        });

    private static async Task<KafkaStreams> StartAsync(Simulation world, string instanceId, string topics, string host)
    {
        var builder = new StreamsBuilder();
        foreach (var topic in topics.Split(' '))
            builder.Stream<string, string>(topic).GroupByKey().Count(new() { Name = $"{topic}-counts" }).ToStream().To("out");
        var streams = await world.StartAsync(builder, options =>
            TestBed.With(("group.instance.id", instanceId))(options) with
            {
                ApplicationServer = host,
                CacheMaxBytes = 0,
            }
        );
        Assert.True(await world.WaitUntilAsync(() => streams.State == KafkaStreamsState.Running, TimeSpan.FromSeconds(30)));
        return streams;
    }
}
