using System.Net;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.SchemaRegistry;
using Barnabas.Streams;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using static Barnabas.Hosting.Tests.TestApplication;

namespace Barnabas.Hosting.Tests;

/// <summary>No component takes an unavailable schema registry for the fault of a record.</summary>
public sealed class RegistryOutageTests
{
    // Schema 7, and the Avro string "a".
    private static readonly byte[] Encoded = [0, 0, 0, 0, 7, 2, (byte)'a'];

    [Theory]
    [InlineData(503, 50301, true)]
    [InlineData(401, 40101, true)]
    [InlineData(404, 404, true)]
    [InlineData(404, 40403, false)]
    [InlineData(409, 409, false)]
    [InlineData(422, 42201, false)]
    public void Only_a_verdict_of_the_registry_is_not_an_outage(int status, int code, bool isOutage)
    {
        using var registry = new FlakyRegistry(int.MaxValue, status, code);
        var error = Assert.Throws<SchemaRegistryException>(() => registry.Deserializer.Deserialize(Encoded, isNull: false, new("orders", IsKey: false)));
        Assert.Equal(isOutage, SerializerOutages.IsOutage(new AggregateException(new InvalidOperationException("Wrapped.", error))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_that_produces_waits_for_the_registry(bool isUnresponsive)
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("invoices");
        await application.ProduceAsync("orders", 0, "a");
        using var registry = new FlakyRegistry(3, 503, 50301) { IsUnresponsive = isUnresponsive };
        await application.StartAsync(kafka =>
            kafka
                .AddProducer<string, string>(
                    options => options with { MaxBlock = TimeSpan.FromMilliseconds(isUnresponsive ? 500 : 60_000) },
                    null,
                    SchemaSerializers.Avro<string>(registry.Client)
                )
                .AddHandler<string, string>(
                    "orders",
                    async (record, services, token) =>
                    {
                        var producer = services.GetRequiredService<IProducer<string, string>>();
                        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => producer.PartitionsForAsync("invoices", token)) is null);
                        try
                        {
                            await producer.ProduceAsync(new("invoices", record.Key, record.Value), token);
                        }
                        finally
                        {
                            registry.Respond.TrySetResult();
                        }
                    },
                    new() { Attempts = 1, RetryBackoff = TimeSpan.FromMilliseconds(1) }
                )
        );

        Assert.Equal("a", (await application.ReadAsync("invoices", 1))[0].Key);
    }

    [Fact]
    public async Task A_send_that_is_cancelled_while_it_waits_for_the_registry_or_behind_such_a_send_is_an_outage()
    {
        await using var application = await CreateAsync();
        using var registry = new FlakyRegistry(0, 503, 50301) { IsUnresponsive = true };
        var values = SchemaSerializers.Avro<string>(registry.Client);
        await using var producer = new Producer<string, string?>(
            new() { BootstrapServers = [application.Servers], CloseTimeout = TimeSpan.Zero },
            null,
            values!
        );
        using var timeout = new CancellationTokenSource();
        Task[] sends =
        [
            producer.ProduceAsync(new("orders", "a", "one"), timeout.Token),
            producer.ProduceAsync(new("orders", "a", null), timeout.Token),
            RecordSerialization.SerializeAsync(new ProducerRecord<string, string>("orders", "a", "one"), Serializers.Utf8, values, timeout.Token).AsTask(),
        ];

        await timeout.CancelAsync();

        foreach (var send in sends)
            Assert.True(SerializerOutages.IsOutage(await Assert.ThrowsAnyAsync<OperationCanceledException>(() => send)));
        registry.Respond.SetResult();
    }

    [Fact]
    public void Streams_does_not_let_OnFailedRecord_skip_the_record()
    {
        using var registry = new FlakyRegistry(1, 503, 50301);
        var (builder, failed) = (new StreamsBuilder(), 0);
        builder.Stream<string, string>("orders", new() { Values = Serdes.From<string>(Serializers.Utf8, registry.Deserializer) }).To("copies");
        var options = new StreamsOptions
        {
            ApplicationId = "copier",
            BootstrapServers = ["localhost:1"],
            OnFailedRecord = (_, _) => ++failed > 0 ? FailureResponse.Continue : FailureResponse.Fail,
        };
        using var driver = new TopologyTestDriver(builder.Build(options), options);

        var error = Record.Exception(() => driver.CreateInputTopic<string, byte[]>("orders").PipeInput("a", Encoded));

        Assert.Equal((true, 0), (error is not null && SerializerOutages.IsOutage(error), failed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_share_consumer_keeps_the_record_instead_of_using_up_its_deliveries(bool polls) =>
        SharedTopic.RunAsync(
            async (simulation, options) =>
            {
                await using (
                    var producer = new Producer<string, string>(new() { BootstrapServers = options.BootstrapServers }, environment: simulation.Environment)
                )
                    await producer.ProduceAsync(new("jobs", "a", "one"));
                var start = simulation.Time.GetTimestamp();
                var values = new Unavailable(() => simulation.Time.GetElapsedTime(start) < TimeSpan.FromMinutes(2));
                await using var consumer = new ShareConsumer<string, string>(options, null, values, simulation.Environment);
                consumer.Subscribe("jobs");

                await using var jobs = consumer.ReadAllAsync().GetAsyncEnumerator();
                var job =
                    polls ? (await consumer.PollAsync(TimeSpan.FromMinutes(1)))[0]
                    : await jobs.MoveNextAsync() ? jobs.Current
                    : default;

                Assert.Equal(("one", 1), (job.Record.Value, job.DeliveryCount));
                // The broker rejects the acknowledgement if the lock has expired.
                Assert.Null(Assert.Single(await consumer.CommitAsync()).Value);
            }
        );

    private sealed class Unavailable(Func<bool> isDown) : IDeserializer<string>
    {
        public string Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) =>
            isDown() ? throw SerializerOutages.Mark(new HttpRequestException("Connection refused")) : System.Text.Encoding.UTF8.GetString(data);
    }

    /// <summary>Fails its first requests.</summary>
    private sealed class FlakyRegistry : HttpMessageHandler
    {
        private readonly (int Status, int Code) _error;
        private int _failures;

        public FlakyRegistry(int failures, int status, int code)
        {
            (_failures, _error) = (failures, (status, code));
            Client = new(
                new()
                {
                    Url = "http://localhost",
                    Handler = this,
                    MaxRetries = 0,
                }
            );
        }

        public SchemaRegistryClient Client { get; }

        public IDeserializer<string?> Deserializer => SchemaDeserializers.Avro<string>(Client);

        public bool IsUnresponsive { get; init; }

        public TaskCompletionSource Respond { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (IsUnresponsive)
                await Respond.Task;
            return Interlocked.Decrement(ref _failures) >= 0
                ? new((HttpStatusCode)_error.Status) { Content = new StringContent($$"""{"error_code":{{_error.Code}},"message":"Failed"}""") }
                : new(HttpStatusCode.OK) { Content = new StringContent("""{"id":7,"schema":"\"string\""}""") };
        }

        protected override void Dispose(bool disposing)
        {
            Client.Dispose();
            base.Dispose(disposing);
        }
    }
}
