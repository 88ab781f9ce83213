using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Hosting.Dispatching;

/// <summary>
/// Decides for one consumer which records are handled next, what happens after a failure, which partitions are paused and which offsets can be
/// committed. A state machine without I/O, threads or a clock: the caller passes the time since a fixed origin. Not thread-safe.
/// </summary>
/// <param name="options">The handler's options.</param>
/// <param name="isBatched">Whether the handler takes batches.</param>
internal sealed class Dispatcher(HandlerOptions options, bool isBatched)
{
    /// <summary>
    /// The maximum time for which one partition may block the others. A partition blocks them if it fills the buffer or, with the default concurrency, occupies
    /// the only call slot.
    /// </summary>
    public static readonly TimeSpan MaxBlockingTime = TimeSpan.FromSeconds(3);

    /// <summary>How long a poll is delayed while a partition's queue is full. After this time, the partition is paused.</summary>
    public static readonly TimeSpan MaxPollDelay = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<TopicPartition, PartitionQueue> _queues = [];
    private readonly HashSet<Call> _calls = [];

    // An eager rebalance revokes every partition. That must not reset the attempts or the backoff of a record that is redelivered.
    private readonly Dictionary<TopicPartition, List<(RecordId Id, Failure Failure)>> _failuresAtRevocation = [];
    private readonly HashSet<Uuid> _deletedTopicIds = [];
    private HashSet<Uuid> _suspectedTopicIds = [];
    private Call? _latestCall;
    private int _slotsInUse;
    private TimeSpan _leastUsedTime;
    private TimeSpan? _fullSince;

    public bool IsKeyOrdered { get; } = options is { Concurrency: > 1, PreservePartitionOrder: false } && !isBatched;

    public int MaxAttempts => options.Attempts;

    /// <summary>The memory that the incomplete records of all partitions take.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>When to retry after <see cref="TryStart"/> returned null, or <see cref="TimeSpan.MaxValue"/> to wait for another event.</summary>
    public TimeSpan NextStart { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Whether the buffer has regained capacity since the last <see cref="PlanFetching"/>.</summary>
    public bool HasNewCapacity { get; private set; }

    public IReadOnlyCollection<TopicPartition> Partitions => _queues.Keys;

    private long BytesPerPartition => Math.Max(1, options.MaxBufferedBytes / Math.Max(1, _queues.Count));

    public void Assign(TopicPartition partition)
    {
        _queues.Add(partition, new(partition, options, IsKeyOrdered, isBatched) { AbandonedCalls = _calls.Count(call => call.Partition == partition) });
        if (_failuresAtRevocation.Remove(partition, out var failures))
            _queues[partition].ImportFailures(failures);
    }

    /// <summary>Adds a polled record. Every polled record must be added, because an empty queue means that the consumer's position can be committed.</summary>
    /// <param name="record">The record.</param>
    /// <param name="topicId">The ID of the topic that it was fetched from.</param>
    /// <param name="now">The time.</param>
    /// <param name="delay">The time until a record of a retry topic is due; null for other records.</param>
    public void Add(in ConsumeResult<byte[]?, byte[]?> record, Uuid topicId, TimeSpan now, TimeSpan? delay = null)
    {
        var queue = _queues[record.TopicPartition];
        var before = queue.SizeBytes;
        queue.Add(record, topicId, now, delay);
        Resize(queue, queue.SizeBytes - before, now);
    }

    /// <summary>
    /// Starts a handler call for the partition with the fewest calls in progress. Ties go to the partition that has used the least handler time. Returns null
    /// if no call can start.
    /// </summary>
    public Call? TryStart(TimeSpan now)
    {
        NextStart = TimeSpan.MaxValue;
        if (options.Concurrency is null && _latestCall is { HoldsSlot: true } latest)
        {
            if (now - latest.StartedAt >= MaxBlockingTime)
                ReleaseSlot(latest);
            else
                NextStart = latest.StartedAt + MaxBlockingTime;
        }

        if (_slotsInUse >= (options.Concurrency ?? 1))
            return null;
        PartitionQueue? chosen = null;
        foreach (var queue in _queues.Values)
        {
            var start = queue.NextStart(now);
            if (start > now)
                NextStart = start < NextStart ? start : NextStart;
            else if (chosen is null || queue.Calls < chosen.Calls || (queue.Calls == chosen.Calls && queue.UsedTime < chosen.UsedTime))
                chosen = queue;
        }

        if (chosen is null)
            return null;
        // An idle partition does not accumulate scheduling credit.
        if (chosen.UsedTime < _leastUsedTime)
            chosen.UsedTime = _leastUsedTime;
        _leastUsedTime = chosen.UsedTime;
        _slotsInUse++;
        _calls.Add(_latestCall = chosen.Start(now));
        return _latestCall;
    }

    /// <summary>Ends a call whose records were handled, skipped or stored in the dead letter topic.</summary>
    public void Complete(Call call, TimeSpan now)
    {
        if (!End(call, now))
            return;
        var before = call.Queue.SizeBytes;
        call.Queue.Complete(call);
        Resize(call.Queue, call.Queue.SizeBytes - before, now);
    }

    /// <summary>Records a failed call, and ends it unless the result is <see cref="FailureAction.Reject"/>.</summary>
    /// <param name="call">The call.</param>
    /// <param name="error">The exception of the handler or of a deserializer.</param>
    /// <param name="kind">Its classification.</param>
    /// <param name="isDeserialization">Whether the handler was not called. A batch is then split at once, so that its valid records proceed.</param>
    /// <param name="now">The time.</param>
    public FailureAction Fail(Call call, Exception error, FailureKind kind, bool isDeserialization, TimeSpan now)
    {
        var earlier = call.First.Failure;
        if (kind == FailureKind.Interrupted || call.Queue.IsCancelled)
        {
            if (End(call, now))
                call.Queue.Retry(call, now + MaxBlockingTime);
            return FailureAction.Redeliver;
        }

        var isOutage = kind == FailureKind.Outage;
        var (attempts, outages) = (Count(earlier?.Attempts, !isOutage), Count(earlier?.Outages, isOutage));
        var isFinal = !isOutage && (kind == FailureKind.NonRetriable || attempts >= options.Attempts || _deletedTopicIds.Contains(call.First.TopicId));
        // A part of a failed batch gets one attempt, and only a single record gets all of them.
        if (call.Records.Count > 1 && (isFinal || (!isOutage && (isDeserialization || call.First.PartSize is not null))))
        {
            if (End(call, now))
                call.Queue.Split(call);
            return FailureAction.Split;
        }

        call.First.Failure = new Failure(error, attempts, earlier?.Since ?? now, isFinal)
        {
            Outages = outages,
            IsNonRetriable = kind == FailureKind.NonRetriable,
            PartSize = call.First.PartSize,
            RetryAt = isFinal ? now : now + Backoff(attempts + outages),
        };
        if (isFinal)
        {
            ReleaseSlot(call);
            return FailureAction.Reject;
        }

        if (End(call, now))
            call.Queue.Retry(call, call.First.Failure.RetryAt);
        return FailureAction.Retry;

        static int Count(int? before, bool isAdded) => Math.Min((before ?? 0) + (isAdded ? 1 : 0), int.MaxValue / 2);
    }

    /// <summary>
    /// Finds failing records whose topic was re-created. They get no further retries, because they would block the new topic forever. A topic counts as
    /// re-created only if two consecutive checks find a changed topic ID, because the metadata of one broker can lag.
    /// </summary>
    /// <param name="currentTopicId">Returns a topic's ID in the latest metadata; zero if it is unknown.</param>
    /// <returns>Whether any record is failing, so that the metadata must be refreshed before the next check.</returns>
    public bool CheckTopics(Func<string, Uuid> currentTopicId)
    {
        var failing = _queues
            .Values.Select(static queue => (queue.Partition.Topic, Id: queue.FirstFailed?.TopicId ?? Uuid.Zero))
            .Where(static topic => topic.Id != Uuid.Zero)
            .ToList();
        HashSet<Uuid> suspected =
        [
            .. failing.Where(topic => currentTopicId(topic.Topic) is var id && id != Uuid.Zero && id != topic.Id).Select(static topic => topic.Id),
        ];
        _deletedTopicIds.IntersectWith(_queues.Values.Select(static queue => queue.FirstIncomplete?.TopicId ?? Uuid.Zero));
        _deletedTopicIds.UnionWith(suspected.Intersect(_suspectedTopicIds));
        _suspectedTopicIds = suspected;
        return failing.Count > 0;
    }

    /// <summary>
    /// Records that a rejected record was passed to the producer. It holds back the commit until its call ends. It holds back later records only while its
    /// destination has not proved to work, because they are handled again if the write never succeeds.
    /// </summary>
    public void BeginDeadLetter(Call call)
    {
        ReleaseSlot(call);
        if (call.Queue.StoresRejections && call.First.Failure!.DeadLetterAttempts == 0)
            call.Queue.ReleaseLane(call);
    }

    /// <summary>Ends a call whose record a retry or dead letter topic did not accept. Only the send is retried.</summary>
    public void FailDeadLetter(Call call, string topic, Exception error, TimeSpan now)
    {
        var failure = call.First.Failure!;
        var retryAt = now + Backoff(failure.DeadLetterAttempts + 1);
        call.Queue.StoresRejections = false;
        call.First.Failure = failure with { DeadLetterError = (topic, error), DeadLetterAttempts = failure.DeadLetterAttempts + 1, RetryAt = retryAt };
        if (End(call, now))
            call.Queue.Retry(call, retryAt);
    }

    public TimeSpan Backoff(int failures) => ExponentialBackoff.After(failures, options.RetryBackoff, options.RetryBackoffMax);

    /// <summary>The offset and topic ID of the first incomplete record; null if all polled records are complete.</summary>
    public (OffsetAndMetadata Position, Uuid TopicId)? FirstIncomplete(TopicPartition partition) =>
        _queues[partition].FirstIncomplete is { } first ? (new OffsetAndMetadata(first.Record.Offset, first.Record.LeaderEpoch), first.TopicId) : null;

    /// <summary>The offset of the first incomplete record; null if there is none, or the partition is not assigned.</summary>
    public long? FirstPendingOffset(TopicPartition partition) => _queues.GetValueOrDefault(partition)?.FirstIncomplete?.Id.Offset;

    public FetchPlan PlanFetching(TimeSpan now)
    {
        Dictionary<TopicPartition, OffsetAndMetadata> seeks = [];
        if (now - _fullSince is { } fullFor && _queues.Values.Any(queue => queue.FirstIncomplete is null && !queue.IsEvicted(now)))
        {
            // A poll can take a partition far beyond its share. Slow partitions return the excess, so that the others can be fetched.
            foreach (var queue in _queues.Values.Where(queue => queue.SizeBytes > BytesPerPartition))
            {
                var before = queue.SizeBytes;
                if (Shrink(queue, isOverdue: fullFor >= MaxBlockingTime, now) is { } position)
                    seeks[queue.Partition] = position;
                Resize(queue, queue.SizeBytes - before, now);
            }
        }

        HasNewCapacity = false;
        HashSet<TopicPartition> paused = [];
        var delaysPoll = false;
        foreach (var queue in _queues.Values)
        {
            // A resumed partition has to wait for the broker's long poll of the others, which would throttle a fast handler.
            if (queue.IsBrieflyFull(now))
                delaysPoll = true;
            else if (queue.IsEvicted(now) || queue.IsFull || _fullSince is not null)
                paused.Add(queue.Partition);
        }

        return new FetchPlan(seeks, paused, delaysPoll);
    }

    /// <inheritdoc cref="PartitionQueue.Drain"/>
    public void Drain(TopicPartition partition) => _queues[partition].Drain();

    /// <inheritdoc cref="PartitionQueue.CatchUp"/>
    public void CatchUp(TopicPartition partition, long endOffset) => _queues[partition].CatchUp(endOffset);

    /// <summary>The offset after the last record that has started, and the offset of the first failing record, if there is one.</summary>
    public (long FirstUnstarted, long? FirstFailed) ProgressOf(TopicPartition partition) =>
        (_queues[partition].FirstUnstartedOffset, _queues[partition].FirstFailure?.Offset);

    public bool IsDrained(TopicPartition partition) => _queues[partition].IsDrained;

    /// <summary>Stops starting handler calls for a partition. Failures of the calls that are still in progress do not count as attempts.</summary>
    /// <returns>Whether a call is in progress.</returns>
    public bool Cancel(TopicPartition partition)
    {
        _queues[partition].Cancel();
        return _queues[partition].Calls > 0;
    }

    /// <summary>
    /// Drops a partition's records and abandons its calls in progress. The caller must still end those calls, but ending them does not mark any record as
    /// complete.
    /// </summary>
    public void Remove(TopicPartition partition, TimeSpan now)
    {
        var queue = _queues[partition];
        _queues.Remove(partition);
        queue.Cancel();
        if (queue.ExportFailures() is { Count: > 0 } failures)
            _failuresAtRevocation[partition] = failures;
        Resize(queue, -queue.SizeBytes, now);
    }

    /// <summary>The first failing record of each partition that has one.</summary>
    public IEnumerable<(TopicPartition Partition, long Offset, Failure Failure)> FindFailures() =>
        from queue in _queues.Values
        let first = queue.FirstFailure
        where first is not null
        select (queue.Partition, first.Value.Offset, first.Value.Failure);

    /// <summary>The longest-running call of each partition, if it started before a time.</summary>
    public IEnumerable<Call> FindCallsStartedBefore(TimeSpan time) =>
        _calls.Where(call => call.StartedAt < time).OrderBy(static call => call.StartedAt).DistinctBy(static call => call.Partition);

    // Trimming keeps at least one record. If that exceeds the share, many waiting partitions together would exceed the buffer.
    private OffsetAndMetadata? Shrink(PartitionQueue queue, bool isOverdue, TimeSpan now)
    {
        if (!isOverdue)
            return queue.FirstIncomplete!.SizeBytes > BytesPerPartition ? queue.Evict(now) : null;
        var lastInProgress = _calls.Where(call => call.Queue == queue).Max(static call => (long?)call.Records[^1].Sequence) ?? -1;
        var trimmed = queue.Trim(BytesPerPartition / 2, lastInProgress);
        return queue.SizeBytes > BytesPerPartition ? queue.Evict(now) ?? trimmed : trimmed;
    }

    private void ReleaseSlot(Call call)
    {
        if (call.HoldsSlot)
            _slotsInUse--;
        call.HoldsSlot = false;
    }

    // Returns false if the call was abandoned.
    private bool End(Call call, TimeSpan now)
    {
        ReleaseSlot(call);
        _calls.Remove(call);
        if (!_queues.TryGetValue(call.Partition, out var queue))
            return false;
        if (queue != call.Queue)
        {
            queue.AbandonedCalls--;
            return false;
        }

        queue.UsedTime += TimeSpan.FromTicks(Math.Clamp((now - call.StartedAt).Ticks, 1, MaxBlockingTime.Ticks));
        return true;
    }

    private void Resize(PartitionQueue queue, long addedBytes, TimeSpan now)
    {
        var (wasQueueFull, wasFull) = (queue.IsFull, _fullSince is not null);
        SizeBytes += addedBytes;
        queue.UpdateFullness(BytesPerPartition, now);
        _fullSince = SizeBytes >= options.MaxBufferedBytes ? _fullSince ?? now : null;
        HasNewCapacity |= (wasQueueFull && !queue.IsFull) || (wasFull && (_fullSince is null || queue.FirstIncomplete is null));
    }
}

/// <summary>Instructions for the consumer before its next poll.</summary>
/// <param name="Seeks">The positions of records that were dropped from the buffer.</param>
/// <param name="Paused">The partitions to pause. All others are resumed.</param>
/// <param name="DelaysPoll">Whether to wait for capacity and plan again, instead of polling.</param>
internal sealed record FetchPlan(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> Seeks, IReadOnlySet<TopicPartition> Paused, bool DelaysPoll);
