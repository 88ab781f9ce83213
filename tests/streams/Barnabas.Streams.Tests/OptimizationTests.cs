using Barnabas.Configuration;

namespace Barnabas.Streams.Tests;

/// <summary>Topology optimizations. <see cref="TwinTests"/> checks that they match Java's.</summary>
public sealed class OptimizationTests
{
    [Fact]
    public async Task A_source_table_is_restored_from_its_topic_up_to_the_committed_offset()
    {
        await using var cluster = await TestBed.StartAsync(("pets", 2), ("counts", 1));
        await cluster.WriteAsync("pets", ("anna", "dog"), ("minjun", "dog"));
        await using (await StartAsync())
            await cluster.ReadUntilAsync<string, long>("counts", ("dog", 2));
        // Counting this update needs the old value, so restoration must stop before it.
        await cluster.WriteAsync("pets", ("anna", "cat"));
        await using var streams = await StartAsync();
        await cluster.ReadUntilAsync<string, long>("counts", ("dog", 1), ("cat", 1));
        await TestBed.WaitUntilRunningAsync(streams);
        Assert.True(streams.Store<string, string>("all").TryGet("minjun", out _));
        Assert.DoesNotContain("pets-all-changelog", await cluster.ListTopicsAsync());

        Task<KafkaStreams> StartAsync() =>
            cluster.RunAsync(
                "pets",
                builder =>
                    builder
                        .Table<string, string>("pets", materialized: new() { Name = "all" })
                        .GroupBy((name, pet) => (pet, name))
                        .Count()
                        .ToStream()
                        .To("counts"),
                options => options with { TopologyOptimization = TopologyOptimization.ReuseKTableSourceTopics }
            );
    }

    [Fact]
    public void Parse_reads_the_topology_optimization_names()
    {
        Assert.Equal(TopologyOptimization.None, Parse("none"));
        Assert.Equal(TopologyOptimization.All, Parse("all"));
        Assert.Equal(
            TopologyOptimization.MergeRepartitionTopics | TopologyOptimization.SingleStoreSelfJoin,
            Parse("merge.repartition.topics, single.store.self.join")
        );
        Assert.Contains("topology.optimization", Assert.Throws<ConfigException>(() => Parse("all,none")).Message, StringComparison.Ordinal);
        Assert.Contains("topology.optimization", Assert.Throws<ConfigException>(() => Parse("faster")).Message, StringComparison.Ordinal);

        static TopologyOptimization Parse(string text) =>
            StreamsOptions
                .Parse(
                    new Dictionary<string, string>
                    {
                        ["application.id"] = "shop",
                        ["bootstrap.servers"] = "localhost:9092",
                        ["topology.optimization"] = text,
                    }
                )
                .TopologyOptimization;
    }
}
