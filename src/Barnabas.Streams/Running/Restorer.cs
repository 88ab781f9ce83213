using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;

namespace Barnabas.Streams.Running;

/// <summary>Restores the stores of active tasks from their changelogs, and has those of standby tasks follow them. For one thread.</summary>
internal sealed class Restorer(StreamsInstance instance, int thread) : IAsyncDisposable
{
    private const long NoEnd = long.MaxValue;

    private readonly Consumer<byte[]?, byte[]?> _consumer =
        new(instance.Clients.RestoreConsumer(thread), Deserializers.ByteArray, Deserializers.ByteArray, instance.Environment);

    private readonly Dictionary<TopicPartition, (StreamTask Task, Changelog Changelog, long End)> _open = [];
    private readonly Dictionary<StreamTask, long> _restoredRecords = [];

    /// <summary>Whether active tasks wait for it.</summary>
    public bool IsBusy => _restoredRecords.Count > 0;

    /// <summary>Restores the stores of tasks to where their changelogs end now, each from what it has already.</summary>
    public async Task RestoreAsync(IReadOnlyCollection<ActiveTask> tasks, CancellationToken abort)
    {
        var latest = tasks.SelectMany(active => active.Task.Changelogs).ToDictionary(changelog => changelog.Partition, _ => OffsetSpec.Latest);
        // Not the last stable offset: the marker of a committed transaction may still be on its way.
        var ends = latest.Count == 0 ? null : await instance.Admin.ListOffsetsAsync(latest, IsolationLevel.ReadUncommitted, cancellationToken: abort);
        foreach (var active in tasks)
        {
            _restoredRecords[active.Task] = 0;
            foreach (var changelog in active.Task.Changelogs)
            {
                var end = ends![changelog.Partition].Value.Offset;
                Open(active.Task, changelog, changelog.IsSource ? Math.Min(end, active.CommittedOf(changelog.Partition.Topic)) : end);
            }
        }
    }

    /// <summary>Follows the changelogs of a standby task, except input topics: there it would run ahead of the active task.</summary>
    public void Follow(StreamTask task)
    {
        foreach (var changelog in task.Changelogs.Where(changelog => !changelog.IsSource)) Open(task, changelog, NoEnd);
    }

    /// <summary>Applies what one fetch has brought of one changelog.</summary>
    /// <returns>Whether there was anything.</returns>
    public async ValueTask<bool> PollAsync(TimeSpan timeout, CancellationToken abort)
    {
        if (_open.Count == 0) return false;
        try
        {
            var hasRead = await ApplyAsync(timeout, abort);
            // By the position: the last offsets may be markers or aborted records.
            foreach (var (partition, (_, changelog, end)) in _open)
            {
                if (_consumer.KnownPosition(partition) is { } position) changelog.Offset = changelog.IsSource ? Math.Min(position, end) : position;
                if (changelog.Offset >= end) Close(partition);
            }
            return hasRead;
        }
        catch (OffsetOutOfRangeException error)
        {
            StartOver(error.Partition);
        }
        catch (LogTruncationException error)
        {
            StartOver(error.Partition);
        }
        return true;
    }

    /// <summary>The tasks whose stores have become complete, each with the number of records that it took.</summary>
    public IReadOnlyList<(StreamTask Task, long Records)> TakeRestored()
    {
        var done = _restoredRecords.Keys.Except(_open.Values.Select(open => open.Task)).Select(task => (task, _restoredRecords[task])).ToList();
        foreach (var (task, _) in done) _restoredRecords.Remove(task);
        return done;
    }

    /// <summary>Stops reading for a task.</summary>
    public void Remove(StreamTask task)
    {
        _restoredRecords.Remove(task);
        foreach (var changelog in task.Changelogs) Close(changelog.Partition);
    }

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    private async ValueTask<bool> ApplyAsync(TimeSpan timeout, CancellationToken abort)
    {
        using var batches = await _consumer.PollBatchesAsync(timeout, abort);
        if (batches is null) return false;
        var (task, changelog, end) = _open[batches.TopicPartition];
        var count = task.Restore(changelog, batches, changelog.IsSource ? end : NoEnd);
        if (_restoredRecords.ContainsKey(task)) _restoredRecords[task] += count;
        StreamsTelemetry.Restored(task, count);
        return true;
    }

    private void Open(StreamTask task, Changelog changelog, long end)
    {
        _open[changelog.Partition] = (task, changelog, end);
        _consumer.Assign([.. _open.Keys]);
        if (changelog.Offset > end) StartOver(changelog.Partition);
        else if (changelog.Offset >= 0) _consumer.Seek(changelog.Partition, changelog.Offset);
        else _consumer.SeekToBeginning(changelog.Partition);
        if (Math.Max(0, changelog.Offset) == end) Close(changelog.Partition);
    }

    private void Close(TopicPartition partition)
    {
        if (_open.Remove(partition)) _consumer.Assign([.. _open.Keys]);
    }

    private void StartOver(TopicPartition partition)
    {
        if (!_open.TryGetValue(partition, out var open)) return;
        StreamsLog.StoreStartsOver(instance.Logger, open.Changelog.Store, open.Task.Id, open.Changelog.Offset, partition);
        open.Task.Forget(open.Changelog);
        _consumer.SeekToBeginning(partition);
    }
}
