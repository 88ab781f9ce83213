using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Streams.Groups;

namespace Barnabas.Streams.Running;

/// <summary>An immutable snapshot of a thread's tasks, for interactive queries.</summary>
/// <param name="Running">The active tasks that are restored.</param>
/// <param name="Behind">Standby tasks, and active ones that are being restored.</param>
/// <param name="IsSettled">Whether the thread is running all of its assigned tasks.</param>
internal sealed record ThreadTasks(IReadOnlyList<StreamTask> Running, IReadOnlyList<StreamTask> Behind, bool IsSettled)
{
    public static ThreadTasks None { get; } = new([], [], false);

    /// <summary>Whether the thread gets no tasks, because the group runs another topology.</summary>
    public bool HasOtherTopology { get; init; }

    public static ThreadTasks Of(StreamTask task) => new([task], [], true);
}

/// <summary>
/// Opens, restores, hands over and closes a thread's active and standby tasks according to the group assignment. It is called by that thread's loop, directly
/// or from within a poll; only <see cref="Snapshot"/> is thread-safe. After an exception, only <see cref="Close"/> may be called.
/// </summary>
internal sealed class TaskManager(
    StreamsInstance instance,
    GroupView group,
    Consumer<byte[]?, byte[]?> consumer,
    RecordCollector collector,
    Restorer restorer,
    Committer committer,
    ChangelogBackfill backfill,
    FailedRecordHandler failures,
    Func<StreamTask, int, ActiveTask> activate
) : IRebalanceListener
{
    // How often stores on disk are flushed, so that a start after a crash restores only the rest.
    private static readonly TimeSpan CheckpointInterval = TimeSpan.FromSeconds(30);

    // A store that has advanced this far is checkpointed earlier, as in Java, as long as checkpoints take at most a twentieth of the time.
    private const int EarlyCheckpointOffsets = 10_000;
    private const int MinTimePerCheckpointTime = 20;

    private readonly Dictionary<TaskId, ActiveTask> _active = [];
    private readonly Dictionary<TaskId, StreamTask> _standbys = [];

    // A classic rebalance revokes all tasks and then reassigns most of them to the same member.
    private readonly Dictionary<TaskId, StreamTask> _suspended = [];
    private volatile ThreadTasks _snapshot = ThreadTasks.None;
    private GroupAssignment _followed = GroupAssignment.None;
    private long _lastCheckpoint = instance.Time.GetTimestamp();
    private TimeSpan _checkpointTime;
    private int _generation;
    private bool _isClosed;

    public ThreadTasks Snapshot => _snapshot;

    /// <summary>The active tasks that are restored.</summary>
    public ActiveTask[] Running { get; private set; } = [];

    /// <summary>The active tasks, including those that are being restored.</summary>
    public IReadOnlyCollection<ActiveTask> Active => _active.Values;

    public ActiveTask TaskOf(TopicPartition partition) => _active[instance.Layout.TaskOf(partition)];

    public async ValueTask OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        // In a generation that this member has missed, others may have run its tasks.
        var kept = consumer.GenerationId == _generation + 1 ? consumer.Assignment.Select(instance.Layout.TaskOf) : [];
        _generation = consumer.GenerationId;
        // Closing comes first: another thread of this instance may be waiting for the same stores.
        CloseClean(_suspended, _suspended.Keys.Except(kept));
        CloseUnwantedStandbys(group.Assignment);
        var added = consumer.Assignment.Where(one => _active.GetValueOrDefault(instance.Layout.TaskOf(one))?.Reads(one) is not true).ToList();
        if (added.Count > 0)
            await OpenAsync(added, cancellationToken);
        PublishSnapshot();
    }

    public async ValueTask OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        if (_isClosed)
            return;
        await SuspendAsync([.. partitions.Select(instance.Layout.TaskOf).Distinct().Where(_active.ContainsKey)], cancellationToken);
        if (!group.IsClassic)
            CloseClean(_suspended, _suspended.Keys);
        PublishSnapshot();
    }

    // The new owner reprocesses everything since the last commit, so that work must not be included in a later commit.
    public ValueTask OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
        _isClosed ? ValueTask.CompletedTask : throw new CommitFailedException(ErrorCode.UnknownMemberId);

    /// <summary>Starts restored tasks, and opens or closes standby tasks if the assignment has changed.</summary>
    public void Advance()
    {
        if (restorer.IsBusy)
            BeginRestored();
        var assignment = group.Assignment;
        if (ReferenceEquals(assignment, _followed))
            return;
        CloseUnwantedStandbys(assignment);
        foreach (var id in assignment.Standby.Where(id => !_standbys.ContainsKey(id) && !_active.ContainsKey(id) && !_suspended.ContainsKey(id)))
            restorer.Follow(_standbys[id] = NewTask(id));
        _followed = assignment;
        group.AcknowledgeStandbys(assignment.Standby);
        PublishSnapshot();
    }

    /// <summary>Commits all tasks.</summary>
    public async Task CommitAsync(CancellationToken abort)
    {
        await committer.CommitAsync(Running, mayWait: true, abort);
        // With exactly-once the store of a running task gets writes of transactions that may be aborted: it has no checkpoint until it is closed.
        var tasks = _snapshot.Behind.Concat(instance.Options.IsExactlyOnce ? [] : _snapshot.Running);
        var (began, elapsed) = (instance.Time.GetTimestamp(), instance.Time.GetElapsedTime(_lastCheckpoint));
        var isEarly =
            elapsed >= _checkpointTime * MinTimePerCheckpointTime
            && tasks.Any(task => task.Stores.Any(store => store.OffsetsSinceCheckpoint >= EarlyCheckpointOffsets));
        if (elapsed < CheckpointInterval && !isEarly)
            return;
        foreach (var task in tasks)
            task.Checkpoint(isClosing: false);
        (_lastCheckpoint, _checkpointTime) = (instance.Time.GetTimestamp(), instance.Time.GetElapsedTime(began));
    }

    /// <summary>Closes the processors of all tasks and commits, so that <see cref="Close"/> keeps their stores.</summary>
    public Task SuspendAllAsync(CancellationToken abort) => SuspendAsync([.. _active.Keys], abort);

    /// <summary>Closes all tasks. Stores with changes that were not committed get no checkpoint.</summary>
    public void Close()
    {
        (_isClosed, _snapshot) = (true, ThreadTasks.None);
        var clean = _suspended.Values.Concat(_standbys.Values).ToList();
        foreach (var task in clean.Concat(_active.Values.Select(active => active.Task)))
        {
            try
            {
                using (task)
                    if (clean.Contains(task))
                        task.Checkpoint(isClosing: true);
            }
            catch (Exception error)
            {
                // Continue, because the other tasks must still release their stores.
                StreamsLogMessages.NotClosed(instance.Logger, task.Id, error);
            }
        }
    }

    private async Task OpenAsync(List<TopicPartition> partitions, CancellationToken abort)
    {
        // The waits below may outlast an open transaction.
        await committer.CommitAsync(Running, mayWait: true, abort);
        // New topics and partitions may need changelogs.
        if (group.IsClassic)
            await InternalTopics.CreateMissingAsync(instance, abort);
        // This waits for pending offsets in an open transaction of the previous owner. After that, the changelogs contain all committed changes.
        var committed = await consumer.CommittedAsync(partitions, cancellationToken: abort);
        var opened = new List<ActiveTask>();
        foreach (var partition in partitions)
        {
            var id = instance.Layout.TaskOf(partition);
            if (!_active.TryGetValue(id, out var active))
            {
                if (!_suspended.Remove(id, out var task) && !_standbys.Remove(id, out task))
                    task = NewTask(id);
                opened.Add(_active[id] = active = activate(task, id.Part));
            }
            active.Include(partition, committed[partition]);
            active.UpdatePausedPartitions();
        }
        await backfill.RunAsync(opened, abort);
        await restorer.RestoreAsync(opened, abort);
        BeginRestored();
    }

    private void BeginRestored()
    {
        // Do not reprocess the records that caused an application shutdown.
        if (group.Failure is not null)
            return;
        foreach (var (task, records) in restorer.TakeRestored())
        {
            StreamsLogMessages.TaskBegins(instance.Logger, task.Id, instance.Options.ApplicationId, records);
            if (records > 0 && !instance.Options.IsExactlyOnce)
                task.Checkpoint(isClosing: false);
            task.Begin();
            PublishSnapshot();
        }
        foreach (var active in Running)
            active.UpdatePausedPartitions();
    }

    private async Task SuspendAsync(List<TaskId> ids, CancellationToken abort)
    {
        await committer.FinishProcessingAsync(Running, abort);
        foreach (var id in ids)
        {
            _active[id].Task.Suspend();
            _active[id].UpdatePausedPartitions();
        }
        await committer.CommitAsync(Running, mayWait: false, abort);
        foreach (var id in ids)
        {
            restorer.Remove(_suspended[id] = _active[id].Task);
            _active.Remove(id);
        }
        // A suspended task may now be assigned as a standby.
        _followed = GroupAssignment.None;
    }

    private void CloseUnwantedStandbys(GroupAssignment assignment) =>
        CloseClean(_standbys, _standbys.Keys.Except(assignment.Standby).Except(assignment.Active));

    private void CloseClean(Dictionary<TaskId, StreamTask> tasks, IEnumerable<TaskId> ids)
    {
        foreach (var id in ids.ToList())
        {
            using var task = tasks[id];
            tasks.Remove(id);
            restorer.Remove(task);
            task.Checkpoint(isClosing: true);
        }
    }

    private void PublishSnapshot()
    {
        Running = [.. _active.Values.Where(active => active.Task.IsRunning)];
        var assignment = group.Assignment;
        _snapshot = new(
            [.. Running.Select(active => active.Task)],
            [.. _active.Values.Select(active => active.Task).Where(task => !task.IsRunning), .. _standbys.Values, .. _suspended.Values],
            Running.Length == _active.Count && assignment.Active.SetEquals(_active.Keys) && (_active.Count > 0 || !assignment.IsPending)
        )
        {
            HasOtherTopology = assignment.HasOtherTopology,
        };
    }

    private StreamTask NewTask(TaskId id) =>
        new(
            instance.Topology,
            instance.Layout.Parts[id.Part],
            id.Partition,
            instance.Options,
            collector.Add,
            instance.Now,
            instance.Globals?.Task,
            failures,
            instance.Order.UncachedStores
        )
        {
            GuardsStores = true,
        };
}
