using System.Collections.Concurrent;
using Barnabas.Client.Producer;
using Barnabas.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Barnabas.Hosting.Tests.TestApplication;

namespace Barnabas.Hosting.Tests;

public sealed class RegistrationTests
{
    [Theory]
    [InlineData("Producer:Lingre=5", "Lingre")]
    [InlineData("Admin:ClientIdd=x", "ClientIdd")]
    [InlineData("BootstrapServers=localhost", "Invalid url")]
    [InlineData("AssignmentStrategies=rnage", "rnage")]
    public async Task An_invalid_setting_fails_the_start(string setting, string message)
    {
        await using var application = await CreateAsync();
        var error = await Assert.ThrowsAsync<ConfigException>(() =>
            application.StartAsync(kafka => kafka.AddProducer<string, string>().AddHandler<string, string>("orders", (_, _, _) => Task.CompletedTask), setting)
        );
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Options_from_code_are_validated_at_the_start_unless_the_client_was_removed()
    {
        await using var invalid = await CreateAsync();
        await Assert.ThrowsAsync<ConfigException>(() => invalid.StartAsync(kafka => Add(kafka)));
        await using var removed = await CreateAsync();
        await removed.StartAsync(kafka => Add(kafka).Services.RemoveAll<IProducer<string, string>>());

        static BarnabasBuilder Add(BarnabasBuilder kafka) => kafka.AddProducer<string, string>(options => options with { DeliveryTimeout = TimeSpan.Zero });
    }

    [Fact]
    public async Task AddHandler_uses_an_already_registered_handler_instance_and_passes_record_metadata()
    {
        await using var application = await CreateAsync();
        await application.ProduceAsync("orders", 0, "abc");
        var handler = new MetadataHandler();
        await application.StartAsync(kafka =>
        {
            kafka.Services.AddSingleton(handler);
            kafka.AddHandler<MetadataHandler, string, string>("orders");
        });

        await Wait.UntilAsync(() => handler.Seen is not null);
        Assert.Equal("0 1 3", handler.Seen);
    }

    [Fact]
    public void Invalid_handler_options_are_rejected_with_their_name()
    {
        AssertRejected("Concurrency", new() { Concurrency = 0 });
        AssertRejected("RetryBackoff", new() { RetryBackoff = TimeSpan.FromSeconds(-1) });
        AssertRejected("System.String", new() { NonRetriableExceptions = [typeof(string)] });
        AssertRejected("AddBatchHandler", new() { MaxBatchSize = 10 });
        AssertRejected("DeadLetterTopic 'orders'", new() { DeadLetterTopic = "orders" });
        AssertRejected("requires a DeadLetterTopic", new() { RetryDelays = [TimeSpan.FromSeconds(1)] });
        AssertRejected("as a list", new(), "orders,refunds");

        static void AssertRejected(string message, HandlerOptions options, string topic = "orders")
        {
            var kafka = new ServiceCollection().AddBarnabas("localhost:1");
            var error = Assert.ThrowsAny<ArgumentException>(() => kafka.AddHandler<string, string>(topic, (_, _, _) => Task.CompletedTask, options));
            Assert.Contains(message, error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_named_cluster_has_its_own_clients_handlers_and_health_check()
    {
        await using var other = await CreateAsync();
        await using var application = await CreateAsync();
        var handled = new ConcurrentQueue<string>();
        await application.StartAsync(kafka =>
        {
            kafka.AddProducer<string, string>();
            kafka
                .Services.AddBarnabas("audit", "localhost:1")
                .ConfigureClients(options => options with { BootstrapServers = [other.Servers] })
                .AddProducer<string, string>()
                .AddHandler<string, string>(
                    "orders",
                    (record, _, _) =>
                    {
                        handled.Enqueue(record.Value);
                        throw new FormatException("The order is invalid.");
                    },
                    configure: options => options with { GroupId = "audit", AutoOffsetReset = Client.Consumer.OffsetReset.Earliest }
                );
            kafka.Services.AddHealthChecks().AddBarnabasCluster("audit", TimeSpan.FromSeconds(30));
        });
        await application.Host.Services.GetRequiredService<IProducer<string, string>>().ProduceAsync(new("orders", "a", "default") { Partition = 0 });
        await application.Host.Services.GetRequiredKeyedService<IProducer<string, string>>("audit").ProduceAsync(new("orders", "a", "named") { Partition = 0 });

        await Wait.UntilAsync(async () => (await application.CheckHealthAsync("audit")).Status == HealthStatus.Degraded);
        Assert.StartsWith("audit: orders-0 offset 0 has been failing", (await application.CheckHealthAsync()).Description, StringComparison.Ordinal);
        Assert.Equal(["named"], handled.Distinct());
        Assert.Equal("default", Assert.Single(await application.ReadAsync("orders", 1)).Value);
    }

    [Fact]
    public void A_dead_letter_producer_uses_the_login_that_only_the_consumer_has()
    {
        var services = new ServiceCollection();
        var cluster = services.AddBarnabas("localhost:1").Cluster;
        using var provider = services.BuildServiceProvider();
        var consumer = cluster.Consumer(provider) with
        {
            SecurityProtocol = Client.SecurityProtocol.SaslSsl,
            Sasl = new() { Username = "billing" },
        };

        Assert.Equal("billing", cluster.ProducerFor(consumer, provider).Sasl.Username);
        Assert.Equal(Client.SecurityProtocol.Plaintext, cluster.ProducerFor(consumer with { BootstrapServers = ["localhost:2"] }, provider).SecurityProtocol);
    }

    [Fact]
    public void Streams_rejects_the_default_serde_for_a_type_that_has_a_registered_serializer()
    {
        var services = new ServiceCollection();
        services
            .AddBarnabas(
                new ConfigurationBuilder().AddInMemoryCollection([new("BootstrapServers", "localhost:1"), new("Streams:ApplicationId", "linker")]).Build()
            )
            .AddSerializer<Uri>(_ => Client.Serialization.Serializers.Json<Uri>())
            .AddStreams(streams => streams.Stream<string, string>("orders").MapValues(text => new Uri(text)).To("links"));
        using var provider = services.BuildServiceProvider();

        var error = Assert.Throws<Streams.TopologyException>(provider.GetRequiredService<Streams.KafkaStreams>);

        Assert.Contains("Uri has a serializer from AddSerializer", error.Message, StringComparison.Ordinal);
    }

    private sealed class MetadataHandler : IRecordHandler<string, string>
    {
        public string? Seen { get; private set; }

        public Task HandleAsync(Client.Consumer.ConsumeResult<string, string> record, CancellationToken cancellationToken)
        {
            Seen = $"{record.LeaderEpoch} {record.KeySizeInBytes} {record.ValueSizeInBytes}";
            return Task.CompletedTask;
        }
    }
}
