using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;

namespace Barnabas.Streams.Running;

/// <summary>Restores the stores of active tasks from their changelogs, and keeps those of standby tasks up to date. Not thread-safe.</summary>
internal sealed class Restorer(StreamsInstance instance, int thread) : IAsyncDisposable
{
    private const long NoEnd = long.MaxValue;

    private readonly Consumer<byte[]?, byte[]?> _consumer = new(
        instance.Clients.RestoreConsumer(thread),
        Deserializers.ByteArray,
        Deserializers.ByteArray,
        instance.Environment
    );

    private readonly IStateRestoreListener? _listener = instance.Options.RestoreListener;
    private readonly Dictionary<TopicPartition, Restoration> _open = [];
    private readonly Dictionary<StreamTask, long> _restoredRecords = [];
    private readonly List<StreamTask> _newStandbys = [];

    /// <summary>Whether any active task is being restored.</summary>
    public bool IsBusy => _restoredRecords.Count > 0;

    /// <summary>Starts restoring the stores of tasks, from their local state to the current ends of their changelogs.</summary>
    public async Task RestoreAsync(IReadOnlyCollection<ActiveTask> tasks, CancellationToken abort)
    {
        var latest = tasks.SelectMany(active => active.Task.Changelogs).ToDictionary(changelog => changelog.Partition, _ => OffsetSpec.Latest);
        // Not the last stable offset: the marker of a committed transaction may still be in flight.
        var ends = latest.Count == 0 ? null : await instance.Admin.ListOffsetsAsync(latest, IsolationLevel.ReadUncommitted, cancellationToken: abort);
        await VerifyAsync(tasks.Select(active => active.Task), abort);
        foreach (var active in tasks)
        {
            _newStandbys.Remove(active.Task);
            _restoredRecords[active.Task] = 0;
            foreach (var changelog in active.Task.Changelogs)
            {
                var end = ends![changelog.Partition].Value.Offset;
                Open(new(active.Task, changelog, changelog.IsSource ? Math.Min(end, active.CommittedOf(changelog.Partition.Topic)) : end));
            }
        }
    }

    /// <summary>Follows the changelogs of a standby task, starting with the next poll.</summary>
    public void Follow(StreamTask task) => _newStandbys.Add(task);

    /// <summary>Polls once, and applies the records fetched from one changelog to its store.</summary>
    /// <returns>Whether there were records.</returns>
    public async ValueTask<bool> PollAsync(TimeSpan timeout, CancellationToken abort)
    {
        if (_newStandbys.Count > 0)
            await OpenStandbysAsync(abort);
        if (_open.Count == 0)
            return false;
        try
        {
            var (applied, count) = await ApplyAsync(timeout, abort);
            foreach (var (partition, open) in _open)
            {
                var changelog = open.Changelog;
                // Use the consumer position, because the last offsets may be transaction markers or aborted records.
                if (_consumer.KnownPosition(partition) is { } position)
                    changelog.Offset = changelog.IsSource ? Math.Min(position, open.End) : position;
                changelog.Lag = open.IsStandby ? _consumer.CurrentLag(partition) ?? changelog.Lag : open.Remaining;
                if (open == applied && open.IsStandby)
                    _listener?.OnStandbyUpdated(partition, changelog.Store, changelog.Offset, count);
                else if (open == applied)
                    _listener?.OnBatchRestored(partition, changelog.Store, changelog.Offset, count);
                if (changelog.Offset >= open.End)
                    Complete(open);
            }
            return applied is not null;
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

    /// <summary>The tasks that have become fully restored, each with its number of restored records.</summary>
    public IReadOnlyList<(StreamTask Task, long Records)> TakeRestored()
    {
        var done = _restoredRecords.Keys.Except(_open.Values.Select(open => open.Task)).Select(task => (task, _restoredRecords[task])).ToList();
        foreach (var (task, _) in done)
            _restoredRecords.Remove(task);
        return done;
    }

    /// <summary>Stops reading for a task.</summary>
    public void Remove(StreamTask task)
    {
        _restoredRecords.Remove(task);
        _newStandbys.Remove(task);
        foreach (var changelog in task.Changelogs)
            if (Close(changelog.Partition) is { IsStandby: false } open)
                _listener?.OnRestoreSuspended(changelog.Partition, changelog.Store, open.Records);
    }

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    // A standby does not follow input topics, because it would run ahead of the active task.
    private async Task OpenStandbysAsync(CancellationToken abort)
    {
        await VerifyAsync(_newStandbys, abort);
        foreach (var task in _newStandbys)
        foreach (var changelog in task.Changelogs.Where(changelog => !changelog.IsSource))
            Open(new(task, changelog, NoEnd));
        _newStandbys.Clear();
    }

    private Task VerifyAsync(IEnumerable<StreamTask> tasks, CancellationToken abort) =>
        TaskStore.VerifyAsync([.. tasks.SelectMany(task => task.Stores)], instance, abort);

    private async ValueTask<(Restoration? Applied, int Count)> ApplyAsync(TimeSpan timeout, CancellationToken abort)
    {
        using var batches = await _consumer.PollBatchesAsync(timeout, abort);
        if (batches is null)
            return default;
        var open = _open[batches.TopicPartition];
        using var source = open.Changelog.IsSource ? new SourceTableReader(instance, batches.TopicPartition.Topic, open.Task) : null;
        var count = open.Task.Restore(open.Changelog, batches, open.Changelog.IsSource ? open.End : NoEnd, source);
        open.Records += count;
        if (_restoredRecords.ContainsKey(open.Task))
            _restoredRecords[open.Task] += count;
        StreamsTelemetry.Restored(open.Task, count);
        return (open, count);
    }

    private void Open(Restoration open)
    {
        var changelog = open.Changelog;
        _open[changelog.Partition] = open;
        _consumer.Assign([.. _open.Keys]);
        if (changelog.Offset > open.End)
            StartOver(changelog.Partition);
        else if (changelog.Offset >= 0)
            _consumer.Seek(changelog.Partition, changelog.Offset);
        else
            _consumer.SeekToBeginning(changelog.Partition);
        if (open.IsStandby)
            return;
        changelog.Lag = open.Remaining;
        _listener?.OnRestoreStart(changelog.Partition, changelog.Store, Math.Max(0, changelog.Offset), open.End);
        if (open.Remaining == 0)
            Complete(open);
    }

    private void Complete(Restoration open)
    {
        Close(open.Changelog.Partition);
        _listener?.OnRestoreEnd(open.Changelog.Partition, open.Changelog.Store, open.Records);
    }

    private Restoration? Close(TopicPartition partition)
    {
        if (_open.Remove(partition, out var open))
            _consumer.Assign([.. _open.Keys]);
        return open;
    }

    private void StartOver(TopicPartition partition)
    {
        if (!_open.TryGetValue(partition, out var open))
            return;
        StreamsLogMessages.StoreStartsOver(instance.Logger, open.Changelog.Store, open.Task.Id, open.Changelog.Offset, partition);
        open.Task.ClearStore(open.Changelog);
        _consumer.SeekToBeginning(partition);
    }

    private sealed class Restoration(StreamTask task, Changelog changelog, long end)
    {
        public StreamTask Task => task;

        public Changelog Changelog => changelog;

        public long End => end;

        public bool IsStandby => end == NoEnd;

        public long Remaining => Math.Max(0, end - Math.Max(0, changelog.Offset));

        public long Records { get; set; }
    }
}
