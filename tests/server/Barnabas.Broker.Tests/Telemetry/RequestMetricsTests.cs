using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Telemetry;

public sealed class RequestMetricsTests
{
    [Fact]
    public void Counting_requests_and_errors_does_not_allocate()
    {
        var (metrics, request) = (new RequestMetrics(TimeProvider.System), new FetchRequest());
        long Allocated()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            metrics.Record(request, 12, TimeProvider.System.GetTimestamp());
            metrics.RecordError(ApiKey.Fetch, (ErrorCode)short.MaxValue);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Assert.Equal(0, Enumerable.Range(0, 10).Min(_ => Allocated()));
        Assert.Equal(10, metrics.Read().Single(sample => sample.Labels.Contains(("error", "UNKNOWN_SERVER_ERROR"))).Value);
    }

    [Fact]
    public async Task A_failed_produce_without_a_response_counts_as_an_error_and_adds_no_topic_series()
    {
        await using var broker = await TestBroker.StartAsync();
        await using var raw = await RawClient.ConnectAsync(broker);

        await raw.SendAsync(TopicClient.ProduceRequest("missing", Records.Batch("one"), acks: 0), 9);

        Assert.Null(await raw.ReceiveFrameAsync());
        Assert.Equal(1, broker.ReadMetrics().Single(sample => sample.Labels.Contains(("error", "UNKNOWN_TOPIC_OR_PARTITION"))).Value);
        Assert.DoesNotContain(broker.ReadMetrics(), sample => sample.Labels.Contains(("topic", "missing")));
    }
}
