using System.Text.RegularExpressions;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Pattern subscriptions.</summary>
public sealed class PatternTests
{
    [Fact]
    public async Task A_pattern_source_reads_existing_and_new_matching_topics()
    {
        await using var cluster = await TestBed.StartAsync(("orders-kr", 2), ("reorders-kr", 2), ("counts", 1));
        await cluster.WriteAsync("reorders-kr", ("tea", "not counted"));
        await cluster.WriteAsync("orders-kr", ("tea", "1"), ("rice", "2"));
        await using var first = await StartAsync();
        await using var second = await StartAsync();
        await cluster.ReadUntilAsync<string, long>("counts", ("tea", 1), ("rice", 1));
        await cluster.AddTopicsAsync(("orders-de", 2));
        await cluster.WriteAsync("orders-de", ("tea", "3"), ("bread", "4"));
        await cluster.ReadUntilAsync<string, long>("counts", ("tea", 2), ("rice", 1), ("bread", 1));

        Task<KafkaStreams> StartAsync() => RunAsync(cluster);
    }

    [Fact]
    public async Task An_application_waits_for_the_first_topic_that_matches()
    {
        await using var cluster = await TestBed.StartAsync(("counts", 1));
        await using var streams = await RunAsync(cluster);
        await cluster.AddTopicsAsync(("orders-kr", 2));
        await cluster.WriteAsync("orders-kr", ("tea", "1"));
        await cluster.ReadUntilAsync<string, long>("counts", ("tea", 1));
    }

    [Fact]
    public void A_pattern_matches_entire_topic_names_and_keeps_its_regex_options()
    {
        var builder = new StreamsBuilder();
        builder.Stream<string, string>(new Regex("a|ab", RegexOptions.IgnoreCase)).To("out");
        builder.Stream<string, string>(new Regex(@"c \d # and a digit", RegexOptions.IgnorePatternWhitespace)).To("out");
        using var driver = new TopologyTestDriver(builder.Build());
        foreach (var topic in (string[])["A", "AB", "c1"])
            driver.CreateInputTopic<string, string>(topic).PipeInput("topic", topic);
        Assert.Equal(["A", "AB", "c1"], driver.CreateOutputTopic<string, string>("out").ReadRecords().Select(record => record.Value));
        foreach (var topic in (string[])["abc", "C1"])
            Assert.Throws<ArgumentException>(() => driver.CreateInputTopic<string, string>(topic).PipeInput("topic", topic));
    }

    [Fact]
    public void AddSource_rejects_a_topic_that_another_source_already_matches()
    {
        var topology = new Topology().AddSource<string, string>("names", ["orders"]).AddSource<string, string>("pattern", new Regex("re.*"));
        Assert.Throws<TopologyException>(() => topology.AddSource<string, string>("again", new Regex("ord.*")));
        Assert.Throws<TopologyException>(() => topology.AddSource<string, string>("again", ["returns"]));
    }

    [Fact]
    public void The_streams_group_protocol_rejects_pattern_subscriptions()
    {
        var builder = new StreamsBuilder();
        builder.Stream<string, string>(new Regex("orders-.*")).To("all");
        Assert.Throws<NotSupportedException>(() =>
            new KafkaStreams(
                builder.Build(),
                new StreamsOptions
                {
                    ApplicationId = "patterns",
                    BootstrapServers = ["localhost:9092"],
                    GroupProtocol = StreamsGroupProtocol.Streams,
                }
            )
        );
    }

    private static Task<KafkaStreams> RunAsync(TestBed cluster) =>
        cluster.RunAsync(
            "patterns",
            builder => builder.Stream<string, string>(new Regex("orders-.*")).GroupByKey().Count(new() { Name = "all" }).ToStream().To("counts"),
            options => options with { Properties = new Dictionary<string, string> { ["metadata.max.age.ms"] = "300" } }
        );
}
