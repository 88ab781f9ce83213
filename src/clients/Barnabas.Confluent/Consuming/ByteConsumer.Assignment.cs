#nullable enable
using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using System.Text.RegularExpressions;
using OffsetReset = Barnabas.Client.Consumer.OffsetReset;

namespace Confluent.Kafka;

// Subscriptions and manual assignment.
internal sealed partial class ByteConsumer
{
    private const string AssignAdvice = "Use Assign without Subscribe, or return the offsets from the partitions assigned handler.";

    private readonly ConcurrentQueue<ConsumeException> _failures = new();
    private readonly HashSet<string> _reportedMissing = new(StringComparer.Ordinal);
    private readonly HashSet<BarnabasPartition> _reportedWithoutOffset = [];

    // As in librdkafka, a partition stays paused across assignments until the application resumes it.
    private readonly HashSet<BarnabasPartition> _paused = [];
    private readonly bool _isCooperative;
    private readonly RebalanceState _rebalance = new();
    private volatile IReadOnlyList<string> _subscription = [];
    private volatile bool _isAbandoned;

    public List<string> Subscription => Open(_subscription.ToList());

    public List<TopicPartition> Assignment => Open(_progress.Assignment());

    private bool HasAssignment => _subscription.Count > 0 || _progress.Read(all => all.Count > 0);

    public void Subscribe(IEnumerable<string> topics) =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            var names = topics.ToList();
            if (names.Count == 0 || names.Exists(string.IsNullOrEmpty))
                throw new KafkaException(new Error(ErrorCode.Local_InvalidArg, "There is no topic to subscribe to."));
            if (_subscription.Count == 0 && HasAssignment)
            {
                Events.Log(
                    SyslogLevel.Warning,
                    "ASSIGN",
                    $"Subscribe discarded the partitions and offsets of an earlier Assign: {string.Join(", ", _progress.Assignment())}. {AssignAdvice}"
                );
                ReadNothing();
            }
            lock (_reportedMissing)
                _reportedMissing.Clear();
            _reportedErrors.Clear();
            JoinGroup(names);
        });

    public void Unsubscribe() =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            if (_subscription.Count > 0)
                LeaveGroup();
            else
                ReadNothing();
            ThrowHandlerFailure();
        });

    public void Assign(IEnumerable<TopicPartitionOffset> partitions) =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            var wanted = partitions.ToList();
            if (_rebalance.TryDefer(wanted, isIncremental: false))
                return;
            if (_subscription.Count > 0)
            {
                SelectFromGroupAssignment(_progress.Partitions(), wanted, isNew: false);
                return;
            }
            ReadNothing();
            Read(wanted);
        });

    public void IncrementalAssign(IEnumerable<TopicPartitionOffset> partitions) =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            var more = partitions.ToList();
            if (_rebalance.TryDefer(more, isIncremental: true))
                return;
            var before = _progress.Assignment();
            if (more.Find(partition => before.Contains(partition.TopicPartition)) is { } twice)
                throw new KafkaException(new Error(ErrorCode.Local_Conflict, $"{twice.TopicPartition} is already assigned."));
            if (_subscription.Count > 0)
                SelectFromGroupAssignment([.. more.Select(partition => partition.TopicPartition.ToBarnabas())], more, isNew: false);
            else
                Read(more);
        });

    public void IncrementalUnassign(IEnumerable<TopicPartition> partitions) =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            var less = partitions.ToList();
            var before = _progress.Assignment();
            if (less.Find(partition => !before.Contains(partition)) is { } absent)
                throw new KafkaException(new Error(ErrorCode.Local_InvalidArg, $"{absent} is not part of the assignment."));
            var gone = less.ConvertAll(partition => partition.ToBarnabas());
            if (_subscription.Count > 0)
            {
                SelectFromGroupAssignment(gone, [], isNew: false);
                return;
            }
            CommitQuietly(gone);
            _progress.Remove(gone);
            gone.ForEach(partition => _fetched.Drop(partition));
            _client.Assign(_progress.Partitions());
        });

    /// <exception cref="KafkaException">The partition is not assigned.</exception>
    public void Seek(TopicPartitionOffset target) =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            var partition = target.TopicPartition.ToBarnabas();
            if (!_progress.Of(partition, progress => progress is { IsWithheld: false }))
                throw new KafkaException(new Error(ErrorCode.Local_State, $"{target.TopicPartition} is not assigned to this consumer."));
            target = Resolve(target);
            _fetched.Drop(partition);
            SeekTo(target);
            FindEndOffsets([target]);
        });

    public void Pause(IEnumerable<TopicPartition> partitions) =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            foreach (var partition in partitions.Select(partition => partition.ToBarnabas()))
            {
                _paused.Add(partition);
                if (_client.OffsetsOf(partition) is null)
                    continue;
                // Rewind so that the discarded messages are fetched again on resume.
                if (_fetched.Drop(partition) is { } next)
                    _client.Seek(partition, next);
                _client.Pause(partition);
            }
        });

    public void Resume(IEnumerable<TopicPartition> partitions) =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            foreach (var partition in partitions.Select(partition => partition.ToBarnabas()))
            {
                _paused.Remove(partition);
                if (ShouldFetch(partition))
                    _client.Resume(partition);
            }
        });

    private bool ShouldFetch(BarnabasPartition partition) =>
        !_paused.Contains(partition) && _progress.Of(partition, progress => progress is { IsWithheld: false }) && _client.OffsetsOf(partition) is not null;

    private void JoinGroup(IReadOnlyList<string> topics)
    {
        var listener = new Listener(this);
        // As in librdkafka, if any entry is a pattern, the whole list becomes a pattern subscription.
        if (topics.Any(name => name[0] == '^'))
            _client.Subscribe(
                new Regex(string.Join('|', topics.Select(name => name[0] == '^' ? $"(?:{name})" : $"^{Regex.Escape(name)}$")), RegexOptions.CultureInvariant),
                listener
            );
        else
            _client.Subscribe(topics, listener);
        // Rewind, because the application may subscribe to a topic again before its partitions are revoked.
        foreach (var partition in _client.UnsubscribedPartitions())
        {
            if (_fetched.Drop(partition) is { } next)
                _client.Seek(partition, next);
        }
        var isMember = _subscription.Count > 0;
        _subscription = topics;
        if (!isMember)
            _rebalance.Join();
        if (isMember || Events.FatalError is not null)
            return;
        // The join starts now and continues in the background. max.poll.interval.ms applies from the first Consume call.
        Poll(TimeSpan.Zero, CancellationToken.None);
        _lastPoll = 0;
    }

    private void LeaveGroup()
    {
        try
        {
            RunWithHandlers(() => _client.UnsubscribeAsync());
        }
        finally
        {
            _subscription = [];
            _rebalance.Leave();
            _hasExceededPollInterval = Events.IsJoining = false;
        }
    }

    private void Read(List<TopicPartitionOffset> more)
    {
        var added = more.ConvertAll(partition => partition.TopicPartition.ToBarnabas());
        _progress.Add(added);
        _client.Assign(_progress.Partitions());
        _client.Pause(added.FindAll(_paused.Contains));
        more.ForEach(SeekTo);
        FindEndOffsets(more);
    }

    private void ReadNothing()
    {
        var before = _progress.Partitions();
        CommitQuietly(before);
        _progress.Remove(before);
        before.ForEach(partition => _fetched.Drop(partition));
        _client.Assign([]);
    }

    // The group determines the assignment, but the application may choose a subset and the start offsets.
    private void SelectFromGroupAssignment(List<BarnabasPartition> among, List<TopicPartitionOffset> wanted, bool isNew)
    {
        // OnRevokedOrLost commits after its handler, unless the partitions are lost.
        if (!isNew && _rebalance.Phase != RebalancePhase.InRevokedHandler)
            CommitQuietly(among);
        foreach (var partition in among)
        {
            var chosen = wanted.Find(target => target.TopicPartition.ToBarnabas() == partition);
            // Resolving can fail, and must not leave a partition readable with its position past dropped messages.
            var target = chosen is null || isNew ? chosen : Resolve(chosen);
            if (!_progress.Change(partition, progress => progress.IsWithheld = chosen is null))
                throw new KafkaException(new Error(ErrorCode.Local_State, $"The group has not assigned {partition.ToConfluent()} to this consumer."));
            _fetched.Drop(partition);
            if (target is not null)
                SeekTo(target);
            if (ShouldFetch(partition))
                _client.Resume(partition);
            else
                _client.Pause(partition);
        }
        FindEndOffsets(wanted);
        WarnIgnored(wanted.FindAll(target => !among.Contains(target.TopicPartition.ToBarnabas())), "the group has not assigned them to this consumer");
    }

    // The offsets apply only to the first assignment. By a later one, another member may have read the partitions.
    private void ApplyEarlyAssign(List<TopicPartitionOffset> early, IReadOnlyCollection<BarnabasPartition> assigned)
    {
        var isAssigned = early.ToLookup(target => assigned.Contains(target.TopicPartition.ToBarnabas()));
        foreach (var target in isAssigned[true])
            SeekTo(target);
        FindEndOffsets([.. isAssigned[true]]);
        WarnIgnored([.. isAssigned[false]], "they are not in the group's first assignment to this consumer");
    }

    private void WarnIgnored(List<TopicPartitionOffset> ignored, string reason)
    {
        if (ignored.Count > 0)
            Events.Log(SyslogLevel.Warning, "ASSIGN", $"Ignored Assign for the partitions {string.Join(", ", ignored)}, because {reason}. {AssignAdvice}");
    }

    // The underlying client resolves the start offset only for a newly assigned partition.
    private TopicPartitionOffset Resolve(TopicPartitionOffset target)
    {
        if (target.Offset >= 0 || target.Offset == Offset.Beginning || target.Offset == Offset.End)
            return target;
        var committed = Committed([target.TopicPartition], Settings.Time("socket.timeout.ms"))[0];
        if (committed.Offset >= 0)
            return committed;
        var reset = _client.Options.AutoOffsetReset;
        if (reset == OffsetReset.None)
            throw new KafkaException(
                new Error(ErrorCode.Local_AutoOffsetReset, $"{target.TopicPartition} has no committed offset, and auto.offset.reset is error.")
            );
        return new(target.TopicPartition, reset == OffsetReset.Earliest ? Offset.Beginning : Offset.End);
    }

    // The underlying client looks positions up only in a poll. An end offset that is looked up that late skips the messages produced in the meantime.
    private void FindEndOffsets(List<TopicPartitionOffset> targets)
    {
        var resetsToEnd = _client.Options.AutoOffsetReset == OffsetReset.Latest;
        if (!targets.Exists(target => target.Offset == Offset.End || (resetsToEnd && target.Offset < 0 && target.Offset != Offset.Beginning)))
            return;
        if (Blocking.Start(_client.StartPositionLookup))
            _positionRetry.Change(PositionRetryInterval, Timeout.InfiniteTimeSpan);
    }

    // Runs on a timer until every position is known or has failed. It does not wait for the lock, which Consume can hold for a long time.
    private void RetryPositions()
    {
        if (_isClosed || !_progress.Partitions().Exists(partition => _client.OffsetsOf(partition) is { Position: < 0 }))
            return;
        if (_consumerLock.TryEnter())
        {
            try
            {
                if (_isClosed || !_client.StartPositionLookup())
                    return;
            }
            finally
            {
                _consumerLock.Exit();
            }
        }
        _positionRetry.Change(PositionRetryInterval, Timeout.InfiniteTimeSpan);
    }

    private void SeekTo(TopicPartitionOffset target)
    {
        var partition = target.TopicPartition.ToBarnabas();
        _progress.Change(partition, progress => progress.End = progress.Position = Offset.Unset);
        _reportedWithoutOffset.Remove(partition);
        _reportedErrors.Remove(OutOfRangeKey(partition));
        if (target.Offset == Offset.Beginning)
            _client.SeekToBeginning(partition);
        else if (target.Offset == Offset.End)
            _client.SeekToEnd(partition);
        else if (target.Offset >= 0)
            _client.Seek(partition, target.Offset, target.LeaderEpoch ?? -1);
        // Otherwise the underlying client starts at the committed offset or applies auto.offset.reset.
    }

    private void OnAssigned(IReadOnlyCollection<BarnabasPartition> partitions)
    {
        Events.IsJoining = false;
        var early = _rebalance.OnAssigned();
        // Skip the handler for an empty cooperative assignment, or if all subscribed topics are missing.
        if (_isAbandoned || (partitions.Count == 0 && (_isCooperative || _subscription.All(IsReportedMissing))))
        {
            if (!_isAbandoned)
                ApplyEarlyAssign(early, partitions);
            return;
        }
        IEnumerable<TopicPartitionOffset>? chosen = null;
        var outer = _rebalance.EnterHandler(RebalancePhase.InAssignedHandler);
        try
        {
            chosen = _handlers.Assigned?.Invoke([.. partitions.Select(partition => partition.ToConfluent())]);
            chosen = _rebalance.Chosen ?? chosen;
        }
        finally
        {
            _rebalance.ExitHandler(outer);
            _progress.Add(partitions);
            _client.Pause([.. partitions.Where(_paused.Contains)]);
            if (chosen is null)
                ApplyEarlyAssign(early, partitions);
        }
        if (chosen is null)
        {
            FindEndOffsets([.. partitions.Select(partition => new TopicPartitionOffset(partition.ToConfluent(), Offset.Stored))]);
            return;
        }
        SelectFromGroupAssignment([.. partitions], [.. chosen], isNew: true);
        WarnIgnored(early, "the partitions assigned handler has set the offsets");
    }

    private void OnRevokedOrLost(IReadOnlyCollection<BarnabasPartition> partitions, bool isLost)
    {
        if (_isAbandoned)
            return;
        isLost |= _hasExceededPollInterval || Events.FatalError is not null;
        var handler = isLost ? _handlers.Lost ?? _handlers.Revoked : _handlers.Revoked;
        var outer = _rebalance.EnterHandler(RebalancePhase.InRevokedHandler);
        try
        {
            var positions = partitions.Select(partition => new TopicPartitionOffset(
                partition.ToConfluent(),
                _progress.Of(partition, progress => progress?.Position ?? Offset.Unset)
            ));
            // As in Confluent.Kafka, the result is ignored with an eager assignor.
            if (handler?.Invoke([.. positions])?.Any() == true && _isCooperative)
                throw new InvalidOperationException("A revoked or lost handler must not return partitions when a cooperative assignor is in use.");
            if (!isLost)
                CommitQuietly(partitions);
        }
        finally
        {
            _rebalance.ExitHandler(outer);
            _progress.Remove(partitions);
            foreach (var partition in partitions)
                _fetched.Drop(partition);
        }
    }

    private bool IsReportedMissing(string topic)
    {
        lock (_reportedMissing)
            return _reportedMissing.Contains(topic);
    }

    // Called repeatedly, on any thread, while the topic is missing.
    private void OnTopicFailed(string topic, BarnabasErrorCode code)
    {
        if (code != BarnabasErrorCode.UnknownTopicOrPartition || Settings.Is("allow.auto.create.topics") || !_subscription.Contains(topic))
            return;
        lock (_reportedMissing)
        {
            if (!_reportedMissing.Add(topic))
                return;
        }
        var error = new Error(ErrorCode.UnknownTopicOrPart, $"Subscribed topic not available: {topic}: {ErrorCode.UnknownTopicOrPart.GetReason()}");
        _failures.Enqueue(Failure(error, new(topic, Partition.Any, Offset.Unset)));
        Interrupt();
    }

    private T Open<T>(T value)
    {
        ThrowIfClosed();
        return value;
    }

    /// <summary>Runs the application's rebalance handlers on the thread that is blocked in the consumer call.</summary>
    private sealed class Listener(ByteConsumer consumer) : Barnabas.Client.Consumer.IRebalanceListener
    {
        public ValueTask OnPartitionsAssignedAsync(IReadOnlyCollection<BarnabasPartition> partitions, CancellationToken cancellationToken) =>
            RunAsync(() => consumer.OnAssigned(partitions));

        public ValueTask OnPartitionsRevokedAsync(IReadOnlyCollection<BarnabasPartition> partitions, CancellationToken cancellationToken) =>
            RunAsync(() => consumer.OnRevokedOrLost(partitions, isLost: false));

        public ValueTask OnPartitionsLostAsync(IReadOnlyCollection<BarnabasPartition> partitions, CancellationToken cancellationToken) =>
            RunAsync(() => consumer.OnRevokedOrLost(partitions, isLost: true));

        private ValueTask RunAsync(Action handle)
        {
            if (consumer._consumerLock.IsHeldByCurrentThread || consumer._isAbandoned)
            {
                Run(handle);
                return default;
            }
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            // The client recognizes calls from its listener by the execution context.
            var context = ExecutionContext.Capture();
            consumer._rebalanceCalls.Post(() =>
            {
                if (context is null)
                    Run(handle);
                else
                    ExecutionContext.Run(context, _ => Run(handle), null);
                done.SetResult();
            });
            return new ValueTask(done.Task);
        }

        // The rebalance completes even if the handler throws. The application's call throws the exception afterwards.
        private void Run(Action handle)
        {
            try
            {
                handle();
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                consumer._handlerFailure ??= ExceptionDispatchInfo.Capture(error);
            }
        }
    }
}
