using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// Collects the metrics of the groups that this broker coordinates. Group state belongs to the shards' threads and end offsets to the partitions' leaders, so
/// each scrape first refreshes a snapshot. Nothing runs between scrapes. Thread-safe.
/// </summary>
internal sealed class GroupMetrics(GroupCoordinatorService coordinator, EndOffsets endOffsets, MetadataCache metadata, int maxSeries, TimeProvider time)
{
    // Applies once to the shards and once to the leaders. Prometheus' default scrape timeout is 10 seconds.
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(2);

    // The leader writes every denied lookup to its audit log.
    private static readonly TimeSpan DenialBackoff = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly HashSet<string> _deniedTopics = new(StringComparer.Ordinal);
    private long _denialsClearedAt = time.GetTimestamp();
    private Task _refreshing = Task.CompletedTask;
    private volatile MetricSample[] _snapshot = [];

    /// <summary>Updates the group counts and consumer lag. Concurrent callers share one refresh.</summary>
    public Task RefreshAsync()
    {
        lock (_lock)
        {
            if (_refreshing.IsCompleted)
                _refreshing = TakeSnapshotAsync();
            return _refreshing;
        }
    }

    public IEnumerable<MetricSample> Read() => GroupCoordinatorSamples.OfEvents(coordinator.Counters).Concat(_snapshot);

    private async Task TakeSnapshotAsync()
    {
        var shards = await Task.WhenAll(coordinator.SummarizeShards(maxSeries / ConsumerLag.SeriesPerOffset).Select(UnlessUnavailableAsync));
        var groups = shards.SelectMany(shard => shard).ToList();
        var lag = new ConsumerLag(groups, metadata.Image.Topics, maxSeries);
        var ends = await ReadEndOffsetsAsync(lag.Partitions);
        _snapshot = [.. GroupCoordinatorSamples.OfGroups(groups), .. lag.Read(ends)];
    }

    private async Task<List<GroupSummary>> UnlessUnavailableAsync(Task<List<GroupSummary>> shard)
    {
        try
        {
            return await shard.Joined().WaitAsync(StepTimeout, time);
        }
        catch (Exception e) when (e is KafkaException or TimeoutException)
        {
            // The shard has moved, is loading or cannot commit. Its groups are absent from this scrape instead of failing it.
            return [];
        }
    }

    private async Task<Dictionary<TopicPartition, long>> ReadEndOffsetsAsync(IEnumerable<TopicPartition> partitions)
    {
        if (time.GetElapsedTime(_denialsClearedAt) >= DenialBackoff)
        {
            _deniedTopics.Clear();
            _denialsClearedAt = time.GetTimestamp();
        }
        var ends = await endOffsets.ReadAsync([.. partitions.Where(partition => !_deniedTopics.Contains(partition.Topic))], StepTimeout);
        _deniedTopics.UnionWith(ends.Where(end => end.Value.Error == ErrorCode.TopicAuthorizationFailed).Select(end => end.Key.Topic));
        return ends.Where(end => end.Value.Error == ErrorCode.None).ToDictionary(end => end.Key, end => end.Value.Offset);
    }
}
