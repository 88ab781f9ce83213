using Barnabas.Client.Admin;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Ownership;
using Barnabas.Tiering.Restore;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Lists the store and reports the segments that the metadata does not explain. Every broker knows all remote segments, so only the one with the lowest ID
/// scans. Runs one loop, and changes nothing.
/// </summary>
internal sealed class UnexplainedObjectScan(TieringContext context, RemoteStorageOptions options, RemovedTopics removed)
{
    // With the default task interval, an hour and five minutes.
    private const int TaskIntervalsPerScan = 120;
    private const int TaskIntervalsPerRescan = 10;

    // Longer than the poll interval of the metadata replay.
    private static readonly TimeSpan ReplayDelay = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(5);

    private volatile IReadOnlyList<UnexplainedTopic> _topics = [];

    /// <summary>The result of the latest scan. Thread-safe.</summary>
    public IReadOnlyList<UnexplainedTopic> Topics => _topics;

    private bool IsResponsible =>
        context
            .Metadata.Image.Cluster.Brokers.Where(static entry => !entry.Value.Fenced)
            .Where(static entry => entry.Value.SupportedFeatures.ContainsKey(RemoteLogMetadataGuard.BrokerFeature))
            .All(entry => entry.Key >= context.LocalId);

    public async Task RunAsync(CancellationToken stopping)
    {
        for (var (scannedAt, pause) = (0L, TimeSpan.Zero); ; )
        {
            await Task.Delay(Tick, context.Time, stopping);
            if (!IsResponsible)
                (_topics, pause) = ([], TimeSpan.Zero);
            else if (context.Segments.UnloadedCount == 0 && (pause == TimeSpan.Zero || context.Time.GetElapsedTime(scannedAt) >= pause))
                (pause, scannedAt) = (await ScanAsync(stopping), context.Time.GetTimestamp());
        }
    }

    /// <returns>The time until the next scan.</returns>
    private async Task<TimeSpan> ScanAsync(CancellationToken stopping)
    {
        var interval = TimeSpan.FromTicks(Math.Clamp(context.TaskInterval.Ticks, TimeSpan.TicksPerSecond / 2, TimeSpan.TicksPerHour));
        try
        {
            var found = await UnexplainedSegments.FindAsync(await ListTopicsAsync(stopping), ViewOf(context.Metadata.Image), ReadViewAsync, stopping);
            List<UnexplainedTopic> topics =
            [
                .. found
                    .Where(segments => !removed.Contains(segments.Partition.TopicId))
                    .GroupBy(static segments => (segments.Partition.Topic, segments.Partition.TopicId, segments.Kind))
                    .Select(static topic => new UnexplainedTopic(
                        topic.Key.Topic,
                        topic.Key.TopicId,
                        (UnexplainedReason)topic.Key.Kind,
                        topic.Sum(static segments => segments.Ids.Count)
                    ))
                    .OrderBy(static topic => topic.Reason)
                    .Take(StoreStatus.MaxTopics),
            ];
            await LogAsync([.. topics.ExceptBy(_topics.Select(static topic => (topic.Id, topic.Reason)), static topic => (topic.Id, topic.Reason))], stopping);
            _topics = topics;
            return interval * (topics.Exists(static topic => topic.Reason != UnexplainedReason.UnknownTopic) ? TaskIntervalsPerRescan : TaskIntervalsPerScan);
        }
        catch (Exception error) when (TieringContext.IsExpected(error))
        {
            OwnershipLogMessages.ScanFailed(context.Logger, options.Location, error.Message.TrimEnd('.'));
            return interval * TaskIntervalsPerRescan;
        }

        async Task<ClusterView> ReadViewAsync()
        {
            await Task.Delay(ReplayDelay, context.Time, stopping);
            var image = await context.FetchCurrentImageAsync(stopping);
            return context.Segments.UnloadedCount == 0 ? ViewOf(image) : throw new IOException($"{RemoteLogRecords.Topic} is not loaded");
        }
    }

    private async Task<List<StoredTopic>> ListTopicsAsync(CancellationToken stopping)
    {
        try
        {
            return await StoredTopic.ListAsync(context.Layout.Store, options.KeyPrefix, name: null, stopping);
        }
        catch (RestoreException)
        {
            // The location has no topics.
            return [];
        }
    }

    private ClusterView ViewOf(MetadataImage image) =>
        new(id => image.Topics.Find(id)?.Name, [.. context.Segments.Replays.Select(static replay => replay.Catalog)]);

    private async Task LogAsync(List<UnexplainedTopic> topics, CancellationToken stopping)
    {
        var isShared = topics.Exists(static topic => topic.Reason == UnexplainedReason.UnknownTopic) && await HasOtherClusterAsync(stopping);
        foreach (var (name, id, reason, segments) in topics)
        {
            if (reason == UnexplainedReason.UnlistedSegments)
                OwnershipLogMessages.UnlistedSegments(context.Logger, segments, name, id, options.Location);
            else if (reason == UnexplainedReason.UnknownTopic && isShared)
                OwnershipLogMessages.TopicOfAnotherCluster(context.Logger, segments, name, id, options.Location);
            else
                OwnershipLogMessages.MissingTopic(context.Logger, segments, name, id, options.Location);
        }
    }

    private async Task<bool> HasOtherClusterAsync(CancellationToken stopping)
    {
        var parent = options.KeyPrefix[..(options.KeyPrefix.LastIndexOf('/') + 1)];
        var markers = options.KeyPrefix[parent.Length..] + OwnerMarker.NamePrefix;
        var own = markers + (context.Metadata.Image.Topics.Find(RemoteLogRecords.Topic)?.Id ?? Protocol.Uuid.Zero);
        var names = await context.Layout.Store.ListAsync(parent, stopping);
        return names.Any(name => name.StartsWith(markers, StringComparison.Ordinal) && !name.StartsWith(own, StringComparison.Ordinal));
    }
}
