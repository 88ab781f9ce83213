using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Deletes the objects of deleted topics. As in Kafka, a partition's last leader does so at once. That broker may be down, and a former leader may still be
/// uploading, so the leader of the metadata partition later deletes whatever is left and records the end of the cleanup. Runs one loop.
/// </summary>
internal sealed class DeletedTopicCleaner(TieringContext context, SegmentDeleter deleter)
{
    /// <summary>Longer than an isolated controller can believe that it is active.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private readonly Signal _wake = new(context.Time);
    private readonly ConcurrentQueue<TopicIdPartition> _formerlyLed = new();
    private Dictionary<TopicIdPartition, long> _missingSince = [];

    /// <summary>Called when a topic has been deleted, for each of its partitions that this broker led.</summary>
    public void OnDeleted(TopicIdPartition partition)
    {
        _formerlyLed.Enqueue(partition);
        _wake.Set();
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            for (var count = _formerlyLed.Count; count > 0 && _formerlyLed.TryDequeue(out var partition); count--)
            {
                if (!await TryAsync(partition, () => DeleteSegmentsAsync(partition, stopping)))
                    _formerlyLed.Enqueue(partition);
            }
            foreach (var partition in FindOrphans())
            {
                // The next attempt would most likely fail in the same way, and take as long.
                if (!await TryAsync(partition, () => FinishAsync(partition, stopping)))
                    _missingSince[partition] = context.Time.GetTimestamp();
            }
            await _wake.PauseAsync(CheckInterval, stopping);
        }
    }

    private async Task<bool> TryAsync(TopicIdPartition partition, Func<Task> cleanup)
    {
        try
        {
            await cleanup();
            return true;
        }
        catch (Exception error) when (TieringContext.IsExpected(error))
        {
            context.ReportFailure("delete the remote segments of the deleted partition", partition.TopicPartition, error);
            return false;
        }
    }

    /// <summary>Returns the partitions that this broker is responsible for, and whose topics have been missing for the grace period.</summary>
    private List<TopicIdPartition> FindOrphans()
    {
        var topics = context.Metadata.Image.Topics;
        _missingSince = context
            .Segments.Replays.Where(replay => replay.IsLoaded && topics.FindPartition(replay.Id.TopicId, replay.Id.Partition)?.Leader == context.LocalId)
            .SelectMany(static replay => replay.Catalog.Partitions)
            .Where(partition => topics.Find(partition.Id.TopicId) is null)
            .ToDictionary(static partition => partition.Id, partition => _missingSince.GetValueOrDefault(partition.Id, context.Time.GetTimestamp()));
        return
        [
            .. _missingSince
                .Where(entry => context.Time.GetElapsedTime(entry.Value) >= GracePeriod)
                .Select(static entry => entry.Key)
                .OrderBy(static partition => (partition.TopicId, partition.Partition)),
        ];
    }

    private async Task FinishAsync(TopicIdPartition partition, CancellationToken stopping)
    {
        // A topic is also missing if it is so new that this broker's metadata lacks it.
        if ((await context.FetchCurrentImageAsync(stopping)).Topics.Find(partition.TopicId) is not null)
            return;
        await DeleteSegmentsAsync(partition, stopping);
        var (store, prefix) = (context.Layout.Store, context.Layout.PrefixOf(partition));
        foreach (var name in await store.ListAsync(prefix, stopping))
        {
            if (!name.EndsWith('/'))
                await store.DeleteAsync(prefix + name, stopping);
        }
        await context.Segments.AppendAsync(partition, [RemoteLogRecords.PartitionDeleted(partition, context.LocalId, context.NowMs)], stopping);
    }

    private async Task DeleteSegmentsAsync(TopicIdPartition partition, CancellationToken stopping)
    {
        while ((context.Segments.Find(partition) ?? throw new IOException("its remote log metadata is not loaded yet")) is { Usage.Count: > 0 } remote)
            await deleter.DeleteSomeAsync(partition, [.. remote.Unreadable(), .. remote.Readable()], stopping);
    }
}
