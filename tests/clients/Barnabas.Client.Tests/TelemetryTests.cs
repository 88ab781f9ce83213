using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Telemetry;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol.Records;
using Barnabas.Testing;
using Barnabas.Tests.Support;

namespace Barnabas.Client.Tests;

[Collection(Alone.Name)]
public sealed class TelemetryTests
{
    [Fact]
    public async Task Trace_context_propagates_from_producer_to_consumer()
    {
        const string topic = "traced-orders";
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is ClientTelemetry.Name or "Test",
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span =>
            {
                if (span.DisplayName.Contains(topic))
                    spans.Enqueue(span);
            },
        };
        ActivitySource.AddActivityListener(listener);
        await using var broker = await TestBroker.StartAsync();
        using var source = new ActivitySource("Test");
        using var request = source.StartActivity("request")!;
        await using var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [broker.BootstrapServers], ClientId = "shop" });
        // A forwarded record's trace header is replaced with the new producer's context.
        await producer.ProduceAsync(
            new(topic, "a", "b")
            {
                Headers =
                [
                    new RecordHeader("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"u8.ToArray()),
                    new RecordHeader("kind", "new"u8.ToArray()),
                ],
            },
            TestTimeout.Token
        );
        Assert.Same(request, Activity.Current);
        request.Stop();

        await using var consumer = new Consumer<string, string>(
            new ConsumerOptions
            {
                BootstrapServers = [broker.BootstrapServers],
                GroupId = "billing",
                AutoOffsetReset = OffsetReset.Earliest,
            }
        );
        consumer.Subscribe(topic);
        var record = (await consumer.PollAsync(TimeSpan.FromSeconds(10), TestTimeout.Token))[0];
        Assert.Equal(["kind", "traceparent"], record.Headers.Select(header => header.Key));
        using (var work = record.StartActivity("billing"))
        {
            Assert.Same(work, Activity.Current);
            Assert.Equal(request.TraceId, work!.TraceId);
        }

        var sent = Assert.Single(spans, span => span.DisplayName == $"send {topic}");
        var processed = Assert.Single(spans, span => span.DisplayName == $"process {topic}");
        Assert.Equal((ActivityKind.Producer, request.SpanId, "shop"), (sent.Kind, sent.ParentSpanId, sent.GetTagItem("messaging.client.id")));
        Assert.Equal(
            (ActivityKind.Consumer, sent.SpanId, "billing"),
            (processed.Kind, processed.ParentSpanId, processed.GetTagItem("messaging.consumer.group.name"))
        );
        Assert.All([sent, processed], span =>
            Assert.Equal(
                ("kafka", "0", 0L),
                (span.GetTagItem("messaging.system"), span.GetTagItem("messaging.destination.partition.id"), span.GetTagItem("messaging.kafka.offset"))
            )
        );
    }

    [Fact]
    public async Task Records_are_counted_by_topic()
    {
        const string topic = "counted-orders";
        var counts = new ConcurrentDictionary<string, long>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, self) =>
            {
                if (instrument.Meter.Name == ClientTelemetry.Name)
                    self.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, count, tags, _) =>
            {
                if (tags.Contains(new KeyValuePair<string, object?>("messaging.destination.name", topic)))
                    counts.AddOrUpdate(instrument.Name, count, (_, sum) => sum + count);
            }
        );
        listener.Start();
        await using var broker = await TestBroker.StartAsync();
        await using (var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [broker.BootstrapServers] }))
            for (var number = 0; number < 5; number++)
                await producer.ProduceAsync(new(topic, "a", "b"), TestTimeout.Token);
        await using var consumer = new Consumer<string, string>(
            new ConsumerOptions
            {
                BootstrapServers = [broker.BootstrapServers],
                GroupId = "billing",
                AutoOffsetReset = OffsetReset.Earliest,
            }
        );
        consumer.Subscribe(topic);
        var read = 0;
        await foreach (var record in consumer.ReadAllAsync(TestTimeout.Token))
            if (++read == 5)
                break;
        Assert.Equal((5, 5), (counts["messaging.client.sent.messages"], counts["messaging.client.consumed.messages"]));

        consumer.Seek(new(topic, 0), 2);
        using (var batches = await consumer.PollBatchesAsync(TimeSpan.FromMinutes(1), TestTimeout.Token))
            while (batches!.MoveNext())
                ;
        Assert.Equal(5 + 3, counts["messaging.client.consumed.messages"]);
    }
}
