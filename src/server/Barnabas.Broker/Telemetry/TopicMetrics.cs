namespace Barnabas.Broker.Telemetry;

/// <summary>Counts the partitions of produce and fetch requests that failed. Thread-safe.</summary>
internal sealed class TopicMetrics
{
    private long _failedProduceRequests;
    private long _failedFetchRequests;

    public long FailedProduceRequests => Interlocked.Read(ref _failedProduceRequests);

    public long FailedFetchRequests => Interlocked.Read(ref _failedFetchRequests);

    public void ProduceFailed() => Interlocked.Increment(ref _failedProduceRequests);

    public void FetchFailed() => Interlocked.Increment(ref _failedFetchRequests);
}
