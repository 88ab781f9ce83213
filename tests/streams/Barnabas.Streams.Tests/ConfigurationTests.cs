using Barnabas.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Streams.Tests;

/// <summary>Kafka property parsing and Generic Host integration.</summary>
public sealed class ConfigurationTests
{
    [Fact]
    public void Parse_reads_Streams_properties_and_passes_the_rest_to_the_clients()
    {
        var options = StreamsOptions.Parse(
            new Dictionary<string, string>
            {
                ["application.id"] = "billing",
                ["bootstrap.servers"] = "one:9092, two:9092",
                ["processing.guarantee"] = "exactly_once_v2",
                ["num.stream.threads"] = "3",
                ["commit.interval.ms"] = "250",
                ["group.protocol"] = "CLASSIC",
                ["statestore.cache.max.bytes"] = "0",
                ["replication.factor"] = "3",
                ["security.protocol"] = "SSL",
            }
        );
        Assert.Equal(("billing", 3, TimeSpan.FromMilliseconds(250)), (options.ApplicationId, options.ThreadCount, options.CommitInterval));
        Assert.Equal(["one:9092", "two:9092"], options.BootstrapServers);
        Assert.Equal(
            (ProcessingGuarantee.ExactlyOnceV2, StreamsGroupProtocol.Classic, 0L, (short?)3),
            (options.ProcessingGuarantee, options.GroupProtocol, options.CacheMaxBytes, options.ReplicationFactor)
        );
        Assert.Equal([new("security.protocol", "SSL")], options.Properties);
    }

    [Fact]
    public void Prefixed_properties_apply_to_one_client_and_unknown_properties_are_reported()
    {
        var options = TestBed.With(
            ("client.id", "shop"),
            ("linger.ms", "1"),
            ("max.poll.records", "1"),
            ("consumer.max.poll.records", "2"),
            ("restore.consumer.max.poll.records", "3"),
            ("group.instance.id", "here"),
            ("enable.auto.commit", "true"),
            ("broker.address.family", "v4"),
            ("default.key.serde", "a class")
        )(new() { ApplicationId = "a", BootstrapServers = ["b:1"] });
        var clients = new Running.ClientSettings(options, "process");
        var main = clients.MainConsumer(2);
        Assert.Equal(("shop-StreamThread-2-consumer", "here-2", 2, false), (main.ClientId, main.GroupInstanceId, main.MaxPollRecords, main.EnableAutoCommit));
        Assert.Equal(3, clients.RestoreConsumer(1).MaxPollRecords);
        Assert.Equal(TimeSpan.FromMilliseconds(1), clients.Producer(1).Linger);
        Assert.All<Client.ClientOptions>([main, clients.Producer(1), clients.Admin], client => Assert.Equal("V4", client.BrokerAddressFamily.ToString()));
        Assert.Equal(["default.key.serde"], clients.Unused);
    }

    [Fact]
    public void The_KafkaStreams_constructor_rejects_invalid_options()
    {
        var topology = new Topology().AddSource<string, string>("source", ["in"]);
        var options = new StreamsOptions { ApplicationId = "billing", BootstrapServers = ["localhost:9092"] };
        Refuses(options with { ApplicationId = "my app" }, "application.id");
        Refuses(options with { ProcessingGuarantee = ProcessingGuarantee.ExactlyOnceV2, CommitInterval = TimeSpan.FromMinutes(1) }, "transaction.timeout.ms");
        Refuses(TestBed.With(("processing.guarantee", "exactly_once_v2"))(options), "StreamsOptions.Parse");
        Refuses(TestBed.With(("producer.acks", "some"))(options), "acks");

        void Refuses(StreamsOptions wrong, string named) =>
            Assert.Contains(named, Assert.Throws<ConfigException>(() => new KafkaStreams(topology, wrong)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Copartition_groups_are_computed_when_the_sum_of_topic_hashes_overflows()
    {
        var builder = new StreamsBuilder();
        builder.Stream<string, string>("bench-11").Join(builder.Table<string, string>("bench-13"), (value, row) => value + row);
        Assert.Equal(["bench-11", "bench-13"], Assert.Single(builder.Build().CopartitionedTopicGroups("shop")).Order());
    }

    [Theory]
    [InlineData("processing.guarantee", "twice", "processing.guarantee")]
    [InlineData("num.stream.threads", "0", "num.stream.threads")]
    [InlineData("application.id", null, "application.id")]
    public void Parse_names_the_property_that_has_an_invalid_value(string key, string? value, string named)
    {
        var properties = new Dictionary<string, string> { ["application.id"] = "billing", ["bootstrap.servers"] = "localhost:9092" };
        if (value is null)
            properties.Remove(key);
        else
            properties[key] = value;
        Assert.Contains(named, Assert.Throws<ConfigException>(() => StreamsOptions.Parse(properties)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AddKafkaStreams_starts_the_application_from_configuration_and_reports_its_health()
    {
        await using var cluster = await TestBed.StartAsync(("lines", 1), ("long", 1));
        await cluster.WriteAsync("lines", ("a", "short"), ("b", "a long line"));
        var builder = Host.CreateApplicationBuilder();
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["Kafka:BootstrapServers"] = cluster.Bootstrap,
                ["Kafka:ApplicationId"] = "hosted",
                ["Kafka:ThreadCount"] = "2",
                ["Kafka:producer.linger.ms"] = "5",
            }
        );
        builder.Services.AddKafkaStreams(builder.Configuration.GetSection("Kafka"), streams =>
            streams.Stream<string, string>("lines").Filter((_, line) => line.Length > 5).To("long")
        );
        builder.Services.AddHealthChecks().AddKafkaStreams();
        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        await cluster.ReadUntilAsync<string, string>("long", ("b", "a long line"));
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await Wait.UntilAsync(async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);
        await host.StopAsync(TestContext.Current.CancellationToken);
        Assert.Equal(KafkaStreamsState.NotRunning, host.Services.GetRequiredService<KafkaStreams>().State);
    }
}
