using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol.Records;
using Barnabas.Tests.Support;

namespace Barnabas.Streams.Tests;

/// <summary>The OpenTelemetry spans of an application.</summary>
[Collection(Alone.Name)]
public sealed class TracingTests
{
    [Fact]
    public async Task A_trace_propagates_from_the_producer_through_the_topology_to_the_consumer()
    {
        using var source = new ActivitySource("Barnabas.Streams.Tests");
        using var spans = new Spans(StreamsTelemetry.Name, ClientTelemetry.Name, source.Name);
        await using var cluster = await TestBed.StartAsync(("traced-orders", 1), ("traced-prices", 1), ("traced-counts", 1));
        using var start = source.StartActivity("start")!;
        await using var streams = await cluster.RunAsync("traced", builder =>
        {
            var byKind = builder.Stream<string, string>("traced-orders").GroupBy((_, kind) => kind, new() { Name = "kinds" });
            byKind.Count().ToStream().To("traced-counts");
        });
        start.Stop();
        using var request = source.StartActivity("request")!;
        await cluster.WriteAsync("traced-orders", ("1", "tea"));
        request.Stop();

        var result = Assert.Single(await cluster.ReadAsync<string, long>("traced-counts", 1));
        Assert.Equal("traceparent", Assert.Single(result.Headers).Key);
        using (var reading = result.StartActivity()!)
            Assert.Equal(request.TraceId, reading.TraceId);

        const string between = "traced-kinds-repartition";
        var (first, second) = (await spans.WaitForAsync("process traced-orders"), await spans.WaitForAsync($"process {between}"));
        Activity[] chain =
        [
            request,
            await spans.WaitForAsync("send traced-orders"),
            first,
            await spans.WaitForAsync($"send {between}"),
            second,
            await spans.WaitForAsync("send traced-counts"),
            await spans.WaitForAsync("process traced-counts"),
        ];
        Assert.All(chain.Zip(chain.Skip(1)), pair => Assert.Equal((pair.First.TraceId, pair.First.SpanId), (pair.Second.TraceId, pair.Second.ParentSpanId)));
        Assert.Equal(["0_0", "1_0"], [first.GetTagItem("task.id"), second.GetTagItem("task.id")]);
        Assert.All([first, second], span => Assert.Equal((ActivityKind.Consumer, ActivityStatusCode.Unset), (span.Kind, span.Status)));
        Assert.Equal(
            [
                ("messaging.system", "kafka"),
                ("messaging.operation.name", "process"),
                ("messaging.operation.type", "process"),
                ("messaging.destination.name", between),
                ("messaging.destination.partition.id", "0"),
                ("messaging.kafka.offset", 0L),
                ("messaging.consumer.group.name", "traced"),
                ("task.id", "1_0"),
            ],
            second.TagObjects.Select(tag => (tag.Key, tag.Value!))
        );
    }

    [Fact]
    public async Task The_span_of_a_failed_record_has_the_exception_and_its_dead_letter_keeps_the_trace_context()
    {
        // Headers carry the trace context even if client spans are not collected.
        using var spans = new Spans(StreamsTelemetry.Name);
        await using var cluster = await TestBed.StartAsync(("traced-numbers", 1), ("traced-doubles", 1), ("traced-failures", 1));
        await using var streams = await cluster.RunAsync(
            "traced-failing",
            builder =>
                builder.Stream<string, string>("traced-numbers").MapValues(text => 2 * int.Parse(text, CultureInfo.InvariantCulture)).To("traced-doubles"),
            options => options with { DeadLetterTopic = "traced-failures", OnFailedRecord = (_, _) => FailureResponse.Continue }
        );
        await cluster.WriteAsync("traced-numbers", ("a", "two"), ("b", "2"));
        var doubled = Assert.Single(await cluster.ReadAsync<string, int>("traced-doubles", 1));
        var copy = Assert.Single(await cluster.ReadAsync<string, string>("traced-failures", 1));

        var failed = await spans.WaitForAsync("process traced-numbers", span => span.Status == ActivityStatusCode.Error);
        var fine = await spans.WaitForAsync("process traced-numbers", span => span.Status == ActivityStatusCode.Unset);
        Assert.Equal((0L, 1L), (failed.GetTagItem("messaging.kafka.offset"), fine.GetTagItem("messaging.kafka.offset")));
        Assert.Equal(typeof(FormatException).FullName, failed.GetTagItem("error.type"));
        var told = Assert.Single(failed.Events);
        Assert.Equal(("exception", typeof(FormatException).FullName), (told.Name, told.Tags.Single(tag => tag.Key == "exception.type").Value));
        Assert.Equal((failed.Id, fine.Id), (TraceOf(copy.Headers), TraceOf(doubled.Headers)));

        static string TraceOf(IReadOnlyList<RecordHeader> headers) =>
            Encoding.UTF8.GetString(headers.Single(header => header.Key == "traceparent").Value!.Value.Span);
    }

    /// <summary>Collects the spans of some sources.</summary>
    private sealed class Spans : IDisposable
    {
        private readonly ConcurrentQueue<Activity> _ended = new();
        private readonly ActivityListener _listener;

        public Spans(params string[] sources)
        {
            _listener = new ActivityListener
            {
                ShouldListenTo = source => sources.Contains(source.Name),
                Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
                ActivityStopped = _ended.Enqueue,
            };
            ActivitySource.AddActivityListener(_listener);
        }

        public async Task<Activity> WaitForAsync(string name, Func<Activity, bool>? isWanted = null)
        {
            while (true)
            {
                if (_ended.FirstOrDefault(span => span.DisplayName == name && isWanted?.Invoke(span) is not false) is { } found)
                    return found;
                await Task.Delay(20, TestContext.Current.CancellationToken);
            }
        }

        public void Dispose() => _listener.Dispose();
    }
}
