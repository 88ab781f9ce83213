using System.Collections.Concurrent;
using System.Text;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.DependencyInjection;
using static Barnabas.Hosting.Tests.TestApplication;

namespace Barnabas.Hosting.Tests;

/// <summary>Handler and producer middleware, and dispatch by message type.</summary>
public sealed class MiddlewareTests
{
    [Fact]
    public async Task Handler_middleware_runs_in_order_in_the_scope_of_the_call_and_only_for_its_topics()
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("refunds");
        var events = new ConcurrentQueue<string>();
        await application.ProduceAsync("orders", 0, "a");
        await application.StartAsync(kafka =>
        {
            kafka.Services.AddScoped<Tenant>();
            kafka
                .UseHandlerMiddleware(
                    async (context, next) =>
                    {
                        events.Enqueue($"{context.GroupId} attempt {context.Attempt}");
                        await next();
                        events.Enqueue("done");
                    }
                )
                .AddHandler<string, string>(
                    ["orders", "refunds"],
                    (record, services, _) =>
                    {
                        events.Enqueue($"{record.Value} for {services.GetRequiredService<Tenant>().Name}");
                        return events.Count == 2 ? throw new IOException("The database is unavailable.") : Task.CompletedTask;
                    },
                    new() { RetryBackoff = TimeSpan.Zero }
                )
                .UseHandlerMiddleware<TenantMiddleware>("orders");
        });

        await Wait.UntilAsync(() => events.Count == 5);
        await application.ProduceAsync("refunds", 0, "b");
        await Wait.UntilAsync(() => events.Count == 8);
        Assert.Equal(["billing attempt 1", "a for north", "billing attempt 2", "a for north", "done", "billing attempt 1", "b for none", "done"], events);
    }

    [Fact]
    public async Task Middleware_can_filter_and_change_a_batch_and_the_dead_letter_is_the_original_record()
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("failed");
        await application.ProduceAsync("orders", 0, "skip", "good", "bad");
        var handled = new ConcurrentQueue<string>();
        await application.StartAsync(kafka =>
            kafka
                .UseHandlerMiddleware(
                    (context, next) =>
                    {
                        context.Records = [.. context.Records.Where(record => record.Offset > 0).Select(Uppercase)];
                        return next();
                    }
                )
                .AddBatchHandler<string, string>(
                    "orders",
                    (batch, _, _) =>
                    {
                        Assert.NotEmpty(batch);
                        if (batch.Any(record => record.Value == "BAD"))
                            throw new FormatException("The order is invalid.");
                        handled.Enqueue(string.Join(' ', batch.Select(record => record.Value)));
                        return Task.CompletedTask;
                    },
                    new() { Attempts = 1, DeadLetterTopic = "failed" }
                )
        );

        Assert.Equal("bad", Assert.Single(await application.ReadAsync("failed", 1)).Value);
        Assert.Equal(["GOOD"], handled);

        static ConsumeResult<byte[]?, byte[]?> Uppercase(ConsumeResult<byte[]?, byte[]?> record) =>
            new(record.TopicPartition, record.Offset, record.Key, Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(record.Value!).ToUpperInvariant()));
    }

    [Fact]
    public async Task Middleware_for_a_topic_without_a_handler_fails_the_start()
    {
        await using var application = await CreateAsync();
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            application.StartAsync(kafka => kafka.UseHandlerMiddleware((_, next) => next(), "oders"))
        );
        Assert.Contains("'oders'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Producer_middleware_sees_every_kind_of_send_and_cannot_hide_a_dropped_or_failed_record()
    {
        await using var application = await CreateAsync();
        await application.StartAsync(kafka =>
            kafka
                .AddProducer<string, string>()
                .UseProducerMiddleware(
                    async (context, next) =>
                    {
                        context.Headers.Add(new("tenant", "north"u8.ToArray()));
                        if (context.Key is not "dropped")
                            await Record.ExceptionAsync(next);
                    }
                )
        );
        var producer = application.Host.Services.GetRequiredService<IProducer<string, string>>();
        List<RecordHeader> own = [new("own", "1"u8.ToArray())];

        Assert.Equal(0, (await producer.ProduceAsync(new("orders", "a", "produced") { Headers = own })).Offset);
        await producer.EnqueueAsync(new("orders", "a", "enqueued") { Headers = own });
        Assert.True(producer.TryEnqueue(new("orders", "a", "tried") { Headers = own }, null));
        await Assert.ThrowsAsync<InvalidOperationException>(() => producer.ProduceAsync(new("orders", "dropped", "")));
        await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new("orders", "a", new string('x', 2_000_000))));

        var records = await application.ReadAsync("orders", 3);
        Assert.Equal(["produced", "enqueued", "tried"], records.Select(record => record.Value));
        Assert.All(records, record => Assert.Equal(["own", "tenant"], record.Headers.Select(header => header.Key)));
        Assert.Single(own);
    }

    [Fact]
    public async Task Records_reach_the_handler_of_their_type_in_order_and_unknown_types_are_dead_letters()
    {
        await using var application = await CreateAsync();
        await application.CreateTopicAsync("failed");
        var events = new ConcurrentQueue<string>();
        await application.StartAsync(kafka =>
        {
            kafka.Services.AddSingleton(events);
            kafka
                .AddProducer<string, object>()
                .AddHandlersByType<string>(
                    "orders",
                    types =>
                        types
                            .On<Placed, PlacedHandler>()
                            .On<Cancelled>(
                                (record, _, _) =>
                                {
                                    events.Enqueue($"cancelled {record.Value.Reason}");
                                    return Task.CompletedTask;
                                }
                            ),
                    new() { DeadLetterTopic = "failed" }
                )
                .AddMessageType<Placed>()
                .AddMessageType<Cancelled>("order.cancelled");
        });
        var producer = application.Host.Services.GetRequiredService<IProducer<string, object>>();
        RecordHeader[] forwarded = [new("Message-Type", "System.Diagnostics.Process"u8.ToArray())];

        await producer.ProduceAsync(new("orders", "a", new Placed(7)));
        await producer.ProduceAsync(new("orders", "a", new { }) { Headers = forwarded });
        await producer.ProduceAsync(new("orders", "a", new { }));
        await producer.ProduceAsync(new("orders", "a", new Cancelled("late")) { Headers = forwarded });

        await Wait.UntilAsync(() => events.Count == 2);
        Assert.Equal(["placed 7", "cancelled late"], events);
        var reasons = (await application.ReadAsync("failed", 2)).Select(letter => HeaderOf(letter, "errors.message")).ToList();
        Assert.Contains("'System.Diagnostics.Process' has no handler", reasons[0], StringComparison.Ordinal);
        Assert.Contains("no Message-Type header", reasons[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Otherwise_receives_tombstones_and_the_serializer_of_the_runtime_type_applies(bool isAsynchronous)
    {
        await using var application = await CreateAsync();
        var events = new ConcurrentQueue<string>();
        await application.StartAsync(kafka =>
        {
            kafka.Services.AddSingleton(events);
            kafka
                .AddProducer<string, object?>()
                .AddMessageType<Placed>("com.example.Placed", "__TypeId__")
                .AddSerializer<Placed>(_ => isAsynchronous ? new WaitingSerializer() : new PlacedSerializer())
                .AddDeserializer<Placed>(_ => new PlacedSerializer())
                .AddHandlersByType<string>("orders", types =>
                {
                    types.Header = "__TypeId__";
                    types
                        .On<Placed, PlacedHandler>()
                        .Otherwise(
                            (record, _, _) =>
                            {
                                events.Enqueue($"{record.Key} is deleted: {record.Value is null}");
                                return Task.CompletedTask;
                            }
                        );
                });
        });

        await application.Host.Services.GetRequiredService<IProducer<string, object?>>().ProduceAsync(new("orders", "a", new Placed(65)));
        await application.Host.Services.GetRequiredService<IProducer<string, object?>>().ProduceAsync(new("orders", "a", null));

        await Wait.UntilAsync(() => events.Count == 2);
        Assert.Equal(["placed 65", "a is deleted: True"], events);
        Assert.Equal("A", (await application.ReadAsync("orders", 2))[0].Value);
    }

    public sealed record Placed(int Id);

    public sealed record Cancelled(string Reason);

    private sealed class Tenant
    {
        public string Name { get; set; } = "none";
    }

    private sealed class TenantMiddleware(Tenant tenant) : IHandlerMiddleware
    {
        public Task InvokeAsync(HandlerContext context, Func<Task> next)
        {
            tenant.Name = "north";
            return next();
        }
    }

    private sealed class PlacedHandler(ConcurrentQueue<string> events) : IRecordHandler<string, Placed>
    {
        public Task HandleAsync(ConsumeResult<string, Placed> record, CancellationToken cancellationToken)
        {
            events.Enqueue($"placed {record.Value.Id}");
            return Task.CompletedTask;
        }
    }

    private sealed class WaitingSerializer : IAsynchronousSerializer<Placed>
    {
        public bool Serialize(Placed data, System.Buffers.IBufferWriter<byte> output, SerializationContext context) =>
            throw new NotSupportedException("This would block.");

        public async ValueTask<bool> SerializeAsync(
            Placed data,
            System.Buffers.IBufferWriter<byte> output,
            SerializationContext context,
            CancellationToken cancellationToken
        )
        {
            await Task.Yield();
            return new PlacedSerializer().Serialize(data, output, context);
        }
    }

    private sealed class PlacedSerializer : ISerializer<Placed>, IDeserializer<Placed>
    {
        public bool Serialize(Placed data, System.Buffers.IBufferWriter<byte> output, SerializationContext context) =>
            Serializers.ByteArray.Serialize([(byte)data.Id], output, context);

        public Placed Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) => new(data[0]);
    }
}
