using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Barnabas.Client;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Sdk;

/// <summary>The worker's services for a sink task. Thread-safe: seeks and pauses are recorded here, and the worker applies them before its next poll.</summary>
public sealed class SinkTaskContext
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, long> _seeks = [];
    private readonly HashSet<TopicPartition> _paused = [];
    private readonly HashSet<(string Topic, int Partition, long Offset)> _acknowledged = [];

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
    [Experimental(Experiments.ConnectorHooks)]
    public IErrantRecordReporter? Reporter { get; init; }

    /// <summary>Returns the ID of the topic that a partition was last fetched from; zero before the first fetch, or if the cluster has no IDs.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public Func<TopicPartition, Uuid> TopicIdOf { get; init; } = _ => Uuid.Zero;

    /// <summary>Returns the number of offsets of an assigned partition that the worker has yet to poll; null if it is unknown. Call it during a put.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public Func<TopicPartition, long?> LagOf { get; init; } = _ => null;

    /// <summary>Returns the offset of an assigned partition's first record in this put, or else of its next one; null if it is unknown.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public Func<TopicPartition, long?> PositionOf { get; init; } = _ => null;

    /// <summary>
    /// Asks the group coordinator whether the task still owns its partitions, and throws <see cref="RetriableException"/> unless it does. Success proves that
    /// no later owner had written anything before the call. Call it during a put, and not concurrently.
    /// </summary>
    [Experimental(Experiments.ConnectorHooks)]
    public Func<CancellationToken, Task> ConfirmAssignment { get; init; } = _ => Task.CompletedTask;

    /// <summary>The consumer group of the connector; null if the task has no worker.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public string? GroupId { get; init; }

    /// <summary>Whether the connector subscribes to a topic, which need not exist.</summary>
    internal Func<string, bool> IsInput { get; init; } = _ => false;

    /// <summary>Returns the cluster's source connectors that read database tables: the same list until the cluster's configuration changes.</summary>
    internal Func<IReadOnlyList<CapturingConnector>> CapturingConnectors { get; init; } = () => [];

    /// <summary>Whether the partitions passed to the current <see cref="SinkTask.PreCommitAsync"/> call will be closed after that call.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public bool IsFinalPreCommit { get; internal set; }

    /// <summary>The time after which a sink that sets <see cref="IsPutIncomplete"/> should return from a put, so that the worker can poll and commit.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public TimeSpan PutTimeSlice { get; init; } = TimeSpan.MaxValue;

    /// <summary>
    /// Set it if a put returns before it has written its whole batch. The worker puts the records that were not acknowledged again after
    /// <see cref="RetryDelay"/>, without reporting an error, and resets it before each put.
    /// </summary>
    [Experimental(Experiments.ConnectorHooks)]
    public bool IsPutIncomplete { get; set; }

    /// <summary>The worker's record counts; null if the task has no worker.</summary>
    internal ISinkLedger? Ledger { get; init; }

    /// <summary>The worker's checks of truncations; null if the task has no worker.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public ITruncationGuard? Truncations { get; init; }

    /// <inheritdoc cref="SourceTaskContext.Warns"/>
    [Experimental(Experiments.ConnectorHooks)]
    public Action<string?> Warns { get; init; } = _ => { };

    /// <summary>Whether failed records are written to a dead letter topic, so that reporting a record does not discard it.</summary>
    public bool HasDeadLetterTopic { get; init; }

    /// <summary>
    /// Set it before a put throws <see cref="RetriableException"/> if only later records can show whether a record or the destination is at fault. The
    /// worker then keeps consuming, up to a limit, and appends the new records to the retry, which can come before <see cref="RetryDelay"/> has passed.
    /// The worker resets it before each put.
    /// </summary>
    public bool IsReadAheadRequested { get; set; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>The task's share of the worker's memory budget.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public TaskMemory Memory { get; init; } = TaskMemory.Unlimited;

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

    /// <summary>
    /// Reports that a record of the current put needs no further work: it is durable in the destination, or was reported or skipped. A retry of the put omits
    /// it. If the put fails the task, the offsets of each partition's leading acknowledged records are still committed, unless the task overrides
    /// <see cref="SinkTask.FlushAsync"/> or <see cref="SinkTask.PreCommitAsync"/>. A put that returns need not acknowledge its records.
    /// </summary>
    public void Acknowledge(SinkRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        lock (_gate)
            _acknowledged.Add(IdOf(record));
        Ledger?.Deliver(record);
    }

    /// <summary>Counts a record that the sink ignores on purpose, such as a tombstone. Report a bad record to <see cref="Errants"/> instead.</summary>
    /// <param name="record">A record that the task has received and not yet flushed.</param>
    /// <param name="reason">A sentence for the task's status. It should name the responsible setting, and must not quote the record.</param>
    public void Skip(SinkRecord record, string reason)
    {
        ArgumentNullException.ThrowIfNull(record);
        ArgumentNullException.ThrowIfNull(reason);
        Ledger?.Skip(record, reason);
    }

    /// <summary>Like <see cref="Skip"/>, but for a bad record that the sink's own settings drop. It adds to the connector's lost records.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public void Discard(SinkRecord record, string reason)
    {
        ArgumentNullException.ThrowIfNull(record);
        ArgumentNullException.ThrowIfNull(reason);
        Ledger?.Discard(record, reason);
    }

    /// <summary>
    /// Counts the records of all earlier puts as delivered, which a sink that buffers otherwise gets only from its next pre-commit. It commits no offset.
    /// </summary>
    public void ReportDelivered() => Ledger?.DeliverAccepted();

    /// <summary>Counts a partition's records before an offset as delivered. It commits no offset.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public void ReportDeliveredBefore(TopicPartition partition, long offset) => Ledger?.DeliverBefore(partition, offset);

    /// <summary>Sets the event that writes the buffered records, such as "1000 records (flush.size)". The status shows it while records are buffered.</summary>
    public void BufferWaitsFor(string? condition) => Ledger?.BufferWaitsFor(condition);

    /// <inheritdoc cref="ITruncationGuard.MayApplyAsync"/>
    [Experimental(Experiments.ConnectorHooks)]
    public Task<bool> MayTruncateAsync(SinkRecord record, Func<SinkRecord, bool> hasSameDestination, CancellationToken cancellationToken) =>
        Truncations?.MayApplyAsync(record, hasSameDestination, cancellationToken) ?? Task.FromResult(true);

    /// <summary>Whether the current put has passed a record to <see cref="Acknowledge"/>.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public bool IsAcknowledged(SinkRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        lock (_gate)
            return _acknowledged.Count > 0 && _acknowledged.Contains(IdOf(record));
    }

    /// <summary>Ends a put, and returns the records that it has not acknowledged: the same list if it has acknowledged none.</summary>
    internal IReadOnlyList<SinkRecord> EndPut(IReadOnlyList<SinkRecord> records)
    {
        lock (_gate)
        {
            if (_acknowledged.Count == 0)
                return records;
            List<SinkRecord> remaining = [.. records.Where(record => !_acknowledged.Contains(IdOf(record)))];
            _acknowledged.Clear();
            return remaining;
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

    private static (string Topic, int Partition, long Offset) IdOf(SinkRecord record) => (record.OriginalTopic, record.OriginalPartition, record.Offset);

    private void RequireAssigned(IEnumerable<TopicPartition> partitions, string action)
    {
        if (partitions.Except(_assignment).ToList() is { Count: > 0 } unassigned)
            throw new ConnectException($"SinkTasks may not {action} partitions that are not currently assigned to them: {string.Join(", ", unassigned)}");
    }
}

/// <summary>Receives a sink's reports about its records. A record that already has an outcome is not counted again. Thread-safe.</summary>
internal interface ISinkLedger
{
    void Deliver(SinkRecord record);

    void DeliverBefore(TopicPartition partition, long offset);

    void DeliverAccepted();

    void Skip(SinkRecord record, string reason);

    void Discard(SinkRecord record, string reason);

    void BufferWaitsFor(string? condition);
}
