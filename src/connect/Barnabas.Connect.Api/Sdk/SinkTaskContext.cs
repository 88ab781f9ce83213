using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Barnabas.Client;
using Barnabas.Connect.Errors;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Sdk;

/// <summary>The worker's services for a sink task. Thread-safe: seeks and pauses are recorded here, and the worker applies them before its next poll.</summary>
public sealed class SinkTaskContext
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, long> _seeks = [];
    private readonly HashSet<TopicPartition> _paused = [];

    // Replaced, never modified, so that the task can keep a reference.
    private volatile HashSet<TopicPartition> _assignment = [];
    private volatile bool _isCommitRequested;
    private volatile int _pauseVersion;

    /// <summary>The connector's name.</summary>
    public required string ConnectorName { get; init; }

    /// <summary>The task's number, from 0.</summary>
    public required int TaskNumber { get; init; }

    /// <summary>Handles records that the sink cannot write; null if errors are not tolerated.</summary>
    public required IErrantRecordReporter? Errants { get; init; }

    /// <summary>Like <see cref="Errants"/>, but independent of <c>errors.tolerance</c>: for sinks that have their own tolerance setting.</summary>
    internal IErrantRecordReporter? Reporter { get; init; }

    /// <summary>Returns the ID of the topic that a partition was last fetched from; zero before the first fetch, or if the cluster has no IDs.</summary>
    internal Func<TopicPartition, Uuid> TopicIdOf { get; init; } = _ => Uuid.Zero;

    /// <summary>Whether the partitions passed to the current <see cref="SinkTask.PreCommitAsync"/> call will be closed after that call.</summary>
    internal bool IsFinalPreCommit { get; set; }

    /// <summary>The time after which a sink that sets <see cref="DurableRecords"/> should return from a put, so that the worker can poll and commit.</summary>
    internal TimeSpan PutTimeSlice { get; init; } = TimeSpan.MaxValue;

    /// <summary>
    /// The number of records at the start of the batch that are durable, so that the worker can commit their offsets. A put sets this if it returns or throws
    /// before it has written its whole batch. Unless the task ends, the worker puts the whole batch again after <see cref="RetryDelay"/>.
    /// </summary>
    internal int? DurableRecords { get; set; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>The task's logger.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>The environment for Kafka clients that the task creates. Defaults to the operating system's network and <see cref="Time"/>.</summary>
    [AllowNull]
    public ClientEnvironment ClientEnvironment
    {
        get => field ??= ClientEnvironment.ForProgram() with { Time = Time };
        init;
    }

    /// <summary>The meter for the task's own instruments. The worker tags it with the connector and the task, and disposes it after the task stops.</summary>
    [AllowNull]
    public Meter Metrics
    {
        get => field ?? PluginMeter.Default;
        init;
    }

    /// <summary>
    /// Reports in the task's status, and once in the log, what blocks the task, such as an unreachable server; null ends the report. Use it for calls
    /// that the task retries internally: a <see cref="RetriableException"/> is reported automatically.
    /// </summary>
    public Action<string?> WaitsFor { get; init; } = _ => { };

    /// <summary>The delay before the worker puts the same records again.</summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Set it to request a commit as soon as possible. The worker resets it before it calls <see cref="SinkTask.PreCommitAsync"/>.</summary>
    public bool IsCommitRequested
    {
        get => _isCommitRequested;
        set => _isCommitRequested = value;
    }

    /// <summary>
    /// A snapshot of the task's partitions. A partition is included from the start of <see cref="SinkTask.OpenAsync"/> to the end of
    /// <see cref="SinkTask.CloseAsync"/>.
    /// </summary>
    public IReadOnlyCollection<TopicPartition> Assignment
    {
        get => _assignment;
        init => _assignment = [.. value];
    }

    /// <summary>A snapshot of the partitions that the task has paused.</summary>
    public IReadOnlyCollection<TopicPartition> PausedPartitions
    {
        get
        {
            lock (_gate)
                return _paused.ToHashSet();
        }
    }

    /// <summary>Changes whenever <see cref="PausedPartitions"/> may have changed.</summary>
    internal int PauseVersion => _pauseVersion;

    /// <summary>
    /// Sets the offset of the next record that the task receives from a partition. If the partition is not assigned, the seek takes effect when it is opened.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The offset is negative.</exception>
    public void Seek(TopicPartition partition, long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        lock (_gate)
            _seeks[partition] = offset;
    }

    /// <summary>
    /// Stops consuming from partitions until <see cref="Resume"/>. The pause outlasts retries, a pause and resume of the connector, and rebalances that assign
    /// the partition to this task again. A batch that is waiting for a retry is still delivered in full, including the records of paused partitions.
    /// </summary>
    /// <exception cref="ConnectException">A partition is not assigned to the task.</exception>
    public void Pause(params IReadOnlyCollection<TopicPartition> partitions)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        lock (_gate)
        {
            RequireAssigned(partitions, "pause");
            _paused.UnionWith(partitions);
            _pauseVersion++;
        }
    }

    /// <summary>Ends a <see cref="Pause"/>. If the connector is paused, consumption resumes when the connector does.</summary>
    /// <exception cref="ConnectException">A partition is neither assigned to the task nor paused.</exception>
    public void Resume(params IReadOnlyCollection<TopicPartition> partitions)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        lock (_gate)
        {
            RequireAssigned(partitions.Except(_paused), "resume");
            _paused.ExceptWith(partitions);
            _pauseVersion++;
        }
    }

    /// <summary>Completes a rebalance: adds the newly assigned partitions, and clears the paused state of partitions that moved to other tasks.</summary>
    internal void Assign(IReadOnlyCollection<TopicPartition> added)
    {
        lock (_gate)
        {
            _assignment = [.. _assignment, .. added];
            _paused.IntersectWith(_assignment);
            _pauseVersion++;
        }
    }

    /// <summary>Removes closed partitions and their seeks. Their pauses remain, because an eager rebalance may assign them again.</summary>
    internal void Unassign(IReadOnlyCollection<TopicPartition> removed)
    {
        lock (_gate)
        {
            _assignment = [.. _assignment.Except(removed)];
            foreach (var partition in removed)
                _seeks.Remove(partition);
        }
    }

    /// <summary>Removes and returns the seeks of assigned partitions.</summary>
    internal IReadOnlyList<KeyValuePair<TopicPartition, long>> TakeSeeks()
    {
        lock (_gate)
        {
            if (_seeks.Count == 0)
                return Array.Empty<KeyValuePair<TopicPartition, long>>();
            var taken = _seeks.Where(seek => _assignment.Contains(seek.Key)).ToList();
            foreach (var (partition, _) in taken)
                _seeks.Remove(partition);
            return taken;
        }
    }

    private void RequireAssigned(IEnumerable<TopicPartition> partitions, string action)
    {
        if (partitions.Except(_assignment).ToList() is { Count: > 0 } unassigned)
            throw new ConnectException($"SinkTasks may not {action} partitions that are not currently assigned to them: {string.Join(", ", unassigned)}");
    }
}
