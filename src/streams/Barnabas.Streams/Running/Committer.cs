using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Streams.Running;

/// <summary>Commits the tasks of a stream thread and purges consumed records from repartition topics. Used only on that thread.</summary>
internal sealed class Committer(
    StreamsInstance instance,
    Consumer<byte[]?, byte[]?> consumer,
    RecordCollector collector,
    CommitPacer pacer,
    Signal asyncProgress
)
{
    private readonly Dictionary<TopicPartition, long> _purgeable = [];
    private Task<IEnumerable<KeyValuePair<TopicPartition, long>>>? _purging;
    private long _lastCommit = instance.Time.GetTimestamp();
    private long _lastPurge = instance.Time.GetTimestamp();

    /// <summary>Whether any offset has been committed.</summary>
    public bool HasCommitted { get; private set; }

    public bool IsDue => instance.Time.GetElapsedTime(_lastCommit) >= instance.Options.TimeBetweenCommits;

    /// <summary>Flushes all output, then commits the offsets. After a failure between the two steps, the records are processed again.</summary>
    /// <param name="tasks">All tasks that have processed anything since the last commit: they share one transaction.</param>
    /// <param name="mayWait">Whether the offsets may be deferred to the next commit if the group is rebalancing.</param>
    /// <param name="abort">Cancels the commit.</param>
    /// <exception cref="KafkaException">The commit was rejected or timed out. The tasks' stores are ahead of the committed state.</exception>
    public async Task CommitAsync(IReadOnlyCollection<ActiveTask> tasks, bool mayWait, CancellationToken abort)
    {
        var began = instance.Time.GetTimestamp();
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata>();
        await FinishProcessingAsync(tasks, abort);
        foreach (var active in tasks)
            active.AddOffsets(offsets);
        await collector.FlushAsync(abort);
        var isCommitted = await TryCommitAsync(offsets, mayWait, abort);
        _lastCommit = instance.Time.GetTimestamp();
        if (!isCommitted)
            return;
        foreach (var active in tasks)
            active.OnCommitted(offsets);
        foreach (var (partition, offset) in offsets)
            if (instance.Layout.IsRepartitionTopic(partition.Topic))
                _purgeable[partition] = offset.Offset;
        HasCommitted |= offsets.Count > 0;
        if (offsets.Count > 0)
            StreamsTelemetry.Committed(instance.Options.ApplicationId, instance.Time.GetElapsedTime(began));
        await PurgeWhenDueAsync(abort);
    }

    /// <summary>Awaits all asynchronous calls and flushes all caches, until neither causes more work for the other.</summary>
    public async Task FinishProcessingAsync(IReadOnlyCollection<ActiveTask> tasks, CancellationToken abort)
    {
        var began = instance.Time.GetTimestamp();
        // This also moves to the stream thread, if the caller is a rebalance callback.
        await collector.SendAsync(abort);
        do
        {
            while (HasAsyncCalls(tasks))
            {
                abort.ThrowIfCancellationRequested();
                if (tasks.Count(active => active.Task.ResumeAsyncCalls()) == 0)
                    await asyncProgress.WaitAsync(Timeout.InfiniteTimeSpan, abort);
                await collector.SendAsync(abort);
            }
            foreach (var active in tasks)
            {
                active.Task.Flush();
                await collector.SendAsync(abort);
            }
        } while (HasAsyncCalls(tasks));
        pacer.OnFlushed(instance.Time.GetElapsedTime(began));
    }

    private static bool HasAsyncCalls(IReadOnlyCollection<ActiveTask> tasks) => tasks.Any(static active => active.Task.HasAsyncCalls);

    private async Task<bool> TryCommitAsync(Dictionary<TopicPartition, OffsetAndMetadata> offsets, bool mayWait, CancellationToken abort)
    {
        if (instance.Options.IsExactlyOnce)
        {
            await collector.CommitAsync(offsets, consumer.GroupMetadata, abort);
            return true;
        }
        try
        {
            await consumer.CommitAsync(offsets, cancellationToken: abort);
            return true;
        }
        catch (KafkaException error) when (mayWait && error.ErrorCode is ErrorCode.RebalanceInProgress or ErrorCode.StaleMemberEpoch)
        {
            return false;
        }
    }

    // Repartition topics have infinite retention, so only purging shrinks them. Purging does not block processing.
    private async Task PurgeWhenDueAsync(CancellationToken abort)
    {
        if (_purging is { IsCompleted: false } || instance.Time.GetElapsedTime(_lastPurge) < instance.Options.RepartitionPurgeInterval)
            return;
        foreach (var (partition, offset) in _purging is null ? [] : await _purging)
            _purgeable.TryAdd(partition, offset);
        _purging = _purgeable.Count == 0 ? null : PurgeAsync(new(_purgeable), abort);
        _purgeable.Clear();
        _lastPurge = instance.Time.GetTimestamp();
    }

    // Returns what is left to purge.
    private async Task<IEnumerable<KeyValuePair<TopicPartition, long>>> PurgeAsync(Dictionary<TopicPartition, long> before, CancellationToken abort)
    {
        try
        {
            foreach (var result in (await instance.Admin.DeleteRecordsAsync(before, cancellationToken: abort)).Values)
                _ = result.Value;
            return [];
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            StreamsLogMessages.NotPurged(instance.Logger, instance.Options.ApplicationId, error.Message);
            return before;
        }
    }
}
