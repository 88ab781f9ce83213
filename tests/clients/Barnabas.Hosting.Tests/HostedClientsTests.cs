using System.Collections.Concurrent;
using System.Text;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Configuration;
using Barnabas.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Hosting.Tests;

public sealed class HostedClientsTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_handler_receives_a_produced_record_and_does_not_receive_it_again_after_a_restart()
    {
        await using var broker = await TestBroker.StartAsync();
        for (var run = 1; run <= 2; run++)
        {
            var handled = new Handled();
            using var host = Host(
                $$$"""{"BootstrapServers":"{{{broker.BootstrapServers}}}","Consumer":{"GroupId":"billing","AutoOffsetReset":"Earliest"},"Producer":{"Linger":"00:00:00"}}""",
                (services, kafka) =>
                {
                    services.AddSingleton(handled);
                    kafka.AddProducer<string, Order>().AddHandler<Billing, string, Order>("orders");
                }
            );
            await host.StartAsync();
            await host.Services.GetRequiredService<IProducer<string, Order>>().ProduceAsync(new("orders", "a", new Order(run)));
            Assert.Equal(new Order(run), await handled.NextAsync());
            await host.StopAsync();
            Assert.Empty(handled.Orders);
        }
    }

    [Fact]
    public async Task A_failing_record_is_retried_and_then_sent_unchanged_to_the_dead_letter_topic()
    {
        await using var broker = await TestBroker.StartAsync();
        var tried = new ConcurrentQueue<int>();
        using var host = Host(
            $$$"""{"bootstrap.servers":["{{{broker.BootstrapServers}}}"],"group.id":"billing","auto.offset.reset":"earliest"}""",
            (_, kafka) =>
                kafka
                    .AddProducer<string, string>()
                    .AddHandler<string, Order>(
                        "orders",
                        (record, _, _) =>
                        {
                            tried.Enqueue(record.Value.Number);
                            return record.Value.Number == 13 ? throw new InvalidOperationException("no order 13") : Task.CompletedTask;
                        },
                        new HandlerOptions
                        {
                            Attempts = 3,
                            RetryBackoff = TimeSpan.FromMilliseconds(10),
                            DeadLetterTopic = "orders-failed",
                        }
                    )
        );
        await host.StartAsync();
        var producer = host.Services.GetRequiredService<IProducer<string, string>>();
        foreach (var text in (string[])["{\"number\":1}", "{\"number\":13}", "no JSON", "{\"number\":2}"])
            await producer.ProduceAsync(new("orders", "k", text));

        await using var consumer = new Consumer<string, string>(
            new ConsumerOptions
            {
                BootstrapServers = [broker.BootstrapServers],
                GroupId = "look",
                AutoOffsetReset = OffsetReset.Earliest,
            }
        );
        consumer.Subscribe("orders-failed");
        var failed = new List<ConsumeResult<string, string>>();
        using var limit = new CancellationTokenSource(Limit);
        await foreach (var record in consumer.ReadAllAsync(limit.Token))
        {
            failed.Add(record);
            if (failed.Count == 2)
                break;
        }

        Assert.Equal(["{\"number\":13}", "no JSON"], failed.Select(record => record.Value));
        Assert.Equal(
            ("orders", "1", "no order 13"),
            (Header(failed[0], "errors.topic"), Header(failed[0], "errors.offset"), Header(failed[0], "errors.message"))
        );
        while (!tried.Contains(2))
            await Task.Delay(10, limit.Token);
        Assert.Equal([1, 13, 13, 13, 2], tried);
    }

    [Fact]
    public async Task The_health_check_reports_failing_handlers_and_an_unreachable_cluster()
    {
        var broker = await TestBroker.StartAsync();
        var isMended = false;
        using var host = Host(
            $$$"""{"BootstrapServers":"{{{broker.BootstrapServers}}}","GroupId":"billing","AutoOffsetReset":"earliest"}""",
            (services, kafka) =>
            {
                services.AddHealthChecks().AddBarnabas(timeout: TimeSpan.FromSeconds(2));
                kafka
                    .AddProducer<string, string>()
                    .AddHandler<string, string>(
                        "orders",
                        (_, _, _) => Volatile.Read(ref isMended) ? Task.CompletedTask : throw new InvalidOperationException("the till is closed"),
                        new HandlerOptions { RetryBackoff = TimeSpan.FromMilliseconds(10) }
                    );
            }
        );
        await host.StartAsync();
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await checks.CheckHealthAsync()).Status);
        await host.Services.GetRequiredService<IProducer<string, string>>().ProduceAsync(new("orders", "a", "b"));
        Assert.Matches(
            "^orders-0 offset 0 has been failing for [0-9]+ s: the till is closed$",
            (await UntilAsync(HealthStatus.Degraded)).Entries["kafka"].Description
        );
        Volatile.Write(ref isMended, true);
        await UntilAsync(HealthStatus.Healthy);
        await broker.DisposeAsync();
        Assert.Contains("No node has responded since", (await UntilAsync(HealthStatus.Unhealthy)).Entries["kafka"].Description);

        async Task<HealthReport> UntilAsync(HealthStatus status)
        {
            using var limit = new CancellationTokenSource(Limit);
            while (true)
            {
                var report = await checks.CheckHealthAsync(limit.Token);
                if (report.Status == status)
                    return report;
                await Task.Delay(10, limit.Token);
            }
        }
    }

    [Theory]
    [InlineData(
        """{"BootstrapServers":"a:1","AutoOffsetRest":"earliest"}""",
        "Kafka:AutoOffsetRest is not a Kafka client setting: auto.offset.rest (did you mean auto.offset.reset?)"
    )]
    [InlineData(
        """{"BootstrapServers":"a:1","AutoOffsetReset":"erliest"}""",
        "Kafka:AutoOffsetReset: Invalid value erliest for configuration auto.offset.reset"
    )]
    [InlineData("""{"BootstrapServers":"a:1","Consumer":{"Nothing":1}}""", "Kafka:Consumer:Nothing is not a Kafka client setting: nothing")]
    public void Mistyped_setting_is_rejected_with_an_error_that_names_it(string json, string message) =>
        Assert.StartsWith(message, Assert.Throws<ConfigException>(() => ConsumerOptions.Read(Section(json))).Message, StringComparison.Ordinal);

    [Fact]
    public void All_spellings_of_a_setting_are_equivalent()
    {
        var options = ConsumerOptions.Read(
            Section(
                """
                {"BootstrapServers":["a:1","b:2"],"GroupId":"g","IsolationLevel":"ReadCommitted","MaxPollInterval":"00:10:00","session.timeout.ms":7000,"AssignmentStrategies":["sticky"],
                 "SecurityProtocol":"SaslSsl","Sasl":{"Mechanism":"SCRAM-SHA-256","Username":"me","Password":"secret"},"Acks":"all","Producer":{"GroupId":"not mine"},"Consumer":{"client.id":"mine"}}
                """
            )
        );
        Assert.Equal(["a:1", "b:2"], options.BootstrapServers);
        Assert.Equal(
            ("g", Client.IsolationLevel.ReadCommitted, TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(7)),
            (options.GroupId, options.IsolationLevel, options.MaxPollInterval, options.SessionTimeout)
        );
        Assert.Equal((Client.SecurityProtocol.SaslSsl, "SCRAM-SHA-256", "mine"), (options.SecurityProtocol, options.Sasl.Mechanism, options.ClientId));
        Assert.Contains("username=\"me\"", options.Sasl["sasl.jaas.config"]);
        Assert.Equal(["sticky"], options.AssignmentStrategies);
    }

    private static IConfigurationSection Section(string json) =>
        new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes($"{{\"Kafka\":{json}}}"))).Build().GetSection("Kafka");

    private static IHost Host(string json, Action<IServiceCollection, BarnabasBuilder> add)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Logging.SetMinimumLevel(LogLevel.None);
        add(builder.Services, builder.Services.AddBarnabas(Section(json)));
        return builder.Build();
    }

    private static string? Header(ConsumeResult<string, string> record, string name) =>
        Encoding.UTF8.GetString(record.Headers.Last(header => header.Key == name).Value!.Value.Span);

    private sealed record Order(int Number);

    private sealed class Handled
    {
        private readonly SemaphoreSlim _count = new(0);

        public ConcurrentQueue<Order> Orders { get; } = new();

        public void Add(Order order)
        {
            Orders.Enqueue(order);
            _count.Release();
        }

        public async Task<Order> NextAsync()
        {
            Assert.True(await _count.WaitAsync(Limit), "no record was handled in time");
            return Orders.TryDequeue(out var order) ? order : throw new InvalidOperationException();
        }
    }

    private sealed class Billing(Handled handled) : IRecordHandler<string, Order>
    {
        public Task HandleAsync(ConsumeResult<string, Order> record, CancellationToken cancellationToken)
        {
            handled.Add(record.Value);
            return Task.CompletedTask;
        }
    }
}
