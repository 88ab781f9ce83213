using System.Collections.Concurrent;
using Barnabas.Confluent.Tests.Support;
using Barnabas.Testing;
using Confluent.Kafka;
using Programs;

namespace Barnabas.Confluent.Tests;

/// <summary>Addresses, settings and servers as applications meet them with hosted services and containers.</summary>
public sealed class HostedServiceTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("plaintext://127.0.0.1:32768/", "127.0.0.1:32768")]
    [InlineData("SASL_SSL://a/path, b/\n[::1] :9093", "a:9092 b:9092 [::1]:9092 localhost:9093")]
    public void Addresses_are_completed_as_in_librdkafka(string list, string expected) =>
        Assert.Equal(expected.Split(' '), ClientSettings.ParseAddresses(list));

    [Theory]
    [InlineData("bootstrap.servers=shop.servicebus.windows.net:9093", 230_000)]
    [InlineData("bootstrap.servers=shop.servicebus.windows.net:9093 connections.max.idle.ms=0", -1)]
    [InlineData("bootstrap.servers=localhost", -1)]
    public void Idle_limit_has_a_default_only_for_Azure(string config, int milliseconds) =>
        Assert.Equal(milliseconds, new ClientSettings("producer", Parse(config)).ProducerOptions().ConnectionsMaxIdle.TotalMilliseconds);

    [Theory]
    [InlineData(Rejection.Reset)]
    [InlineData(Rejection.Ignore)]
    public async Task Producer_works_with_the_settings_and_behavior_of_Event_Hubs(Rejection rejection)
    {
        await using var broker = await TestBroker.StartAsync();
        var imitation = new GatewayOptions
        {
            Versions = GatewayOptions.EventHubsVersions,
            HighestApiVersions = 3,
            Rejection = rejection,
            RespondsToAcksZero = true,
        };
        await using var gateway = await Gateway.StartAsync(broker.Transport, TimeProvider.System, "127.0.0.1", broker.BootstrapServers, imitation);
        var config = Parse(
            $"bootstrap.servers=plaintext://{gateway.Address}/ acks=0 socket.keepalive.enable=true metadata.max.age.ms=180000 connections.max.idle.ms=180000 "
                + "max.request.size=1000000 request.timeout.ms=60000 partitioner=consistent_random compression.codec=none broker.address.family=v4 "
                + $"api.version.request.timeout.ms={(rejection == Rejection.Ignore ? 1000 : 60000)}"
        );
        var logged = new ConcurrentQueue<LogMessage>();
        using var producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, message) => logged.Enqueue(message)).Build();
        await producer.ProduceAsync("orders", new() { Value = "first" }, Token);
        var connections = gateway.ConnectionCount;
        for (var i = 0; i < 20; i++)
            await producer.ProduceAsync("orders", new() { Value = "next" }, Token);
        Assert.InRange(gateway.ConnectionCount, connections, connections + 1);
        Assert.DoesNotContain(logged, message => message.Facility == "CONFWARN");
    }

    [Fact]
    public async Task Address_of_another_family_is_reported()
    {
        var reported = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var producer = new ProducerBuilder<Null, string>(Parse("bootstrap.servers=127.0.0.1:1 broker.address.family=v6 log_level=0"))
            .SetErrorHandler((_, error) => reported.TrySetResult(error.Reason))
            .Build();
        producer.Produce("orders", new() { Value = "one" });
        Assert.Contains("127.0.0.1 does not resolve", await reported.Task.WaitAsync(Token));
    }

    [Fact]
    public async Task Failures_without_a_delivery_handler_and_messages_dropped_by_Dispose_are_logged()
    {
        await using var broker = await Brokers.StartAsync();
        var logged = new ConcurrentQueue<LogMessage>();
        using (
            var producer = new ProducerBuilder<Null, string>(Parse($"bootstrap.servers={broker.BootstrapServers} linger.ms=200000"))
                .SetLogHandler((_, message) => logged.Enqueue(message))
                .Build()
        )
        {
            using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
            await admin.CreateTopicsAsync([
                new()
                {
                    Name = "compacted",
                    Configs = new() { ["cleanup.policy"] = "compact" },
                },
            ]);
            for (var i = 0; i < 100; i++)
                producer.Produce("compacted", new() { Value = "no key" });
            producer.Flush(Token);
            Assert.StartsWith("Failed to deliver 1 records to compacted (InvalidRecord)", Assert.Single(logged, IsFailure).Message);
            // A closing producer does not linger, so a running broker could still acknowledge the message.
            await broker.DisposeAsync();
            producer.Produce("compacted", new() { Value = "undelivered" });
        }

        Assert.StartsWith("Failed to deliver 99 records", logged.Last(IsFailure).Message);
        Assert.Contains("with 1 undelivered messages", Assert.Single(logged, message => message.Facility == "TERMINATE").Message);

        static bool IsFailure(LogMessage message) => message.Facility == "DELIVERYFAILED";
    }

    private static Dictionary<string, string> Parse(string config) =>
        config.Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);
}
