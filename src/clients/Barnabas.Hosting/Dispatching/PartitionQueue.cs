using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Hosting.Dispatching;

/// <summary>
/// The pending records of one assigned partition. Each record belongs to a lane: its key, or the whole partition. Only the first incomplete record of a
/// lane is ready, in a call, or waiting for a retry. Owned by a <see cref="Dispatcher"/>; not thread-safe.
/// </summary>
internal sealed class PartitionQueue(TopicPartition partition, HandlerOptions options, bool isKeyOrdered, bool isBatched)
{
    private static readonly EqualityComparer<byte[]> LaneComparer = EqualityComparer<byte[]>.Create(
        static (left, right) => left.AsSpan().SequenceEqual(right),
        Hash
    );

    private static readonly TimeSpan MaxRefetchTime = TimeSpan.FromMinutes(1);

    // From the first incomplete record to the last one polled.
    private readonly Queue<PendingRecord> _window = new();
    private readonly PriorityQueue<PendingRecord, long> _ready = new();
    private readonly PriorityQueue<PendingRecord, TimeSpan> _retries = new();
    private readonly Dictionary<byte[], PendingRecord> _lastInLane = new(LaneComparer);

    // The outcome of records that were started and then dropped, until they are fetched again. Null means complete.
    private readonly Dictionary<RecordId, Failure?> _dropped = [];
    private Eviction? _eviction;
    private long _nextSequence;
    private long _lastOffset = -1;
    private long _rewoundAtSequence;
    private long _startedBeforeSequence;
    private long _startLimitSequence = long.MaxValue;
    private TimeSpan? _fullSince;
    private bool _emptiesQuickly;

    public TopicPartition Partition { get; } = partition;

    /// <summary>The memory that the incomplete records take.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>The number of calls in progress.</summary>
    public int Calls { get; private set; }

    /// <summary>
    /// The number of calls from an earlier assignment of this partition that are still in progress. No new call starts for the partition until they end.
    /// </summary>
    public int AbandonedCalls { get; set; }

    /// <summary>The handler time that the partition has used, for fair scheduling.</summary>
    public TimeSpan UsedTime { get; set; }

    /// <summary>Whether the calls were cancelled, so that their failures do not count.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>Whether the last rejected record was stored in its retry or dead letter topic.</summary>
    public bool StoresRejections { get; set; }

    public bool IsDraining => _startLimitSequence != long.MaxValue;

    public bool IsDrained => Calls == 0 && !HasReadyRecord;

    public bool IsFull => _fullSince is not null;

    public PendingRecord? FirstIncomplete => _window.TryPeek(out var first) ? first : null;

    public PendingRecord? FirstFailed => _window.FirstOrDefault(static record => record.Failure is not null);

    /// <summary>The first failing record, even if it was evicted; null if there is none.</summary>
    public (long Offset, Failure Failure)? FirstFailure =>
        FirstFailed is { } record ? (record.Id.Offset, record.Failure!)
        : _eviction is { } evicted && _dropped.GetValueOrDefault(evicted.First) is { } failure ? (evicted.First.Offset, failure)
        : null;

    /// <summary>The offset after the last record that has started.</summary>
    public long FirstUnstartedOffset => _window.FirstOrDefault(record => record.Sequence >= _startedBeforeSequence)?.Id.Offset ?? (_lastOffset + 1);

    private bool HasReadyRecord => _ready.TryPeek(out _, out var sequence) && sequence < _startLimitSequence;

    public void Add(in ConsumeResult<byte[]?, byte[]?> record, Uuid topicId, TimeSpan now, TimeSpan? delay)
    {
        if (record.Offset <= _lastOffset)
        {
            _rewoundAtSequence = _nextSequence;
            _dropped.Clear();
        }

        _lastOffset = record.Offset;
        // If the writer's clock was ahead, each fetch would start the delay again.
        var notBefore = _eviction?.First == new RecordId(topicId, record.Offset, record.LeaderEpoch) ? _eviction.NotBefore : now + (delay ?? TimeSpan.Zero);
        _eviction = null;
        var pending = new PendingRecord(record, topicId, isKeyOrdered ? record.Key : [], _nextSequence++, now)
        {
            NotBefore = notBefore,
            PartSize = delay is null ? null : 1,
        };
        if (_dropped.Remove(pending.Id, out var failure) && failure is null)
        {
            pending.Complete();
            _startedBeforeSequence = _nextSequence;
            if (_window.Count > 0)
                _window.Enqueue(pending);
            return;
        }

        pending.Failure = failure;
        pending.PartSize ??= failure?.PartSize;
        _window.Enqueue(pending);
        SizeBytes += pending.SizeBytes;
        if (pending.Lane is { } lane && _lastInLane.Remove(lane, out var previous))
            previous.NextInLane = pending;
        else
            MakeReady(pending);
        if (pending.Lane is not null)
            _lastInLane.Add(pending.Lane, pending);
    }

    /// <summary>The failures of the incomplete records, including those that have yet to be fetched again.</summary>
    public List<(RecordId Id, Failure Failure)> ExportFailures() =>
        [
            .. _window.Where(static record => record.Failure is not null).Select(static record => (record.Id, record.Failure!)),
            .. _dropped.Where(entry => entry.Value is not null && entry.Key.Offset > _lastOffset).Select(static entry => (entry.Key, entry.Value!)),
        ];

    /// <summary>Lets records keep their attempts and backoff from an earlier assignment of the partition.</summary>
    public void ImportFailures(List<(RecordId Id, Failure Failure)> failures)
    {
        foreach (var (id, failure) in failures)
            _dropped[id] = failure;
    }

    /// <summary>The time from which a call can start; <see cref="TimeSpan.MaxValue"/> if only another event can allow one.</summary>
    public TimeSpan NextStart(TimeSpan now)
    {
        if (AbandonedCalls > 0)
            return TimeSpan.MaxValue;
        if (IsDraining)
            return HasReadyRecord ? now : TimeSpan.MaxValue;
        while (_retries.TryPeek(out _, out var due) && due <= now)
        {
            var retried = _retries.Dequeue();
            _ready.Enqueue(retried, retried.Sequence);
        }

        if (!_ready.TryPeek(out var first, out _))
            return _retries.TryPeek(out _, out var next) ? next : TimeSpan.MaxValue;
        var lingers = isBatched && _window.Count < options.MaxBatchSize && !IsFull && first.PartSize is null;
        return lingers ? first.AddedAt + options.MaxBatchWait : now;
    }

    /// <summary>Starts a call with the earliest ready record, so that the committable offset keeps advancing.</summary>
    public Call Start(TimeSpan now)
    {
        var last = _ready.Dequeue();
        List<PendingRecord> records = [last];
        if (isBatched && last.Failure is not { IsFinal: true })
        {
            var size = last.PartSize ?? options.MaxBatchSize;
            while (records.Count < size && last.NextInLane is { } next && next.Sequence < _startLimitSequence)
                records.Add(last = next);
        }

        _startedBeforeSequence = Math.Max(_startedBeforeSequence, last.Sequence + 1);
        Calls++;
        return new Call(this, records, now);
    }

    public void Complete(Call call)
    {
        Calls--;
        StoresRejections |= call.First.Failure is { IsFinal: true };
        ReleaseLane(call);
        foreach (var record in call.Records)
        {
            SizeBytes -= record.SizeBytes;
            record.Complete();
        }

        while (FirstIncomplete is { IsComplete: true })
            _window.Dequeue();
    }

    /// <summary>Lets the record after a call's records start, even if they are incomplete.</summary>
    public void ReleaseLane(Call call)
    {
        var last = call.Records[^1];
        if (last.NextInLane is { } next)
            MakeReady(next);
        else if (last.Lane is { } lane)
            _lastInLane.Remove(lane);
        last.LeaveLane();
    }

    public void Retry(Call call, TimeSpan due)
    {
        Calls--;
        _retries.Enqueue(call.First, due);
        if (IsDraining)
            _startLimitSequence = Math.Min(_startLimitSequence, call.First.Sequence);
    }

    public void Split(Call call)
    {
        Calls--;
        var half = call.Records.Count / 2;
        (call.First.PartSize, call.Records[half].PartSize) = (half, call.Records.Count - half);
        call.First.Failure = null;
        MakeReady(call.First);
    }

    /// <summary>
    /// Limits new calls to the records that precede an already started record. Completing these records lets the commit cover all handled records, so the
    /// partition's next owner does not handle any of them again. Records after one that is waiting for a retry are not started, because the commit cannot
    /// advance past that record.
    /// </summary>
    public void Drain()
    {
        _startLimitSequence = Math.Min(_startLimitSequence, _startedBeforeSequence);
        StopAtRetries();
    }

    /// <summary>After <see cref="Drain"/>, also allows the records before an offset, until the next call of <see cref="Drain"/>.</summary>
    public void CatchUp(long endOffset)
    {
        if (IsCancelled || _window.LastOrDefault(record => record.Id.Offset < endOffset) is not { } last)
            return;
        _startLimitSequence = Math.Max(_startLimitSequence, last.Sequence + 1);
        StopAtRetries();
    }

    public void Cancel() => (IsCancelled, _startLimitSequence) = (true, 0);

    /// <summary>
    /// Updates whether the queue is full. The queue becomes full when it reaches the record limit or the byte limit, and stays full until it is down to half of
    /// both limits.
    /// </summary>
    public void UpdateFullness(long maxBytes, TimeSpan now)
    {
        if (_fullSince is not { } since)
        {
            if (_window.Count >= options.MaxBufferedRecords || SizeBytes >= maxBytes)
                _fullSince = now;
        }
        else if (_window.Count <= options.MaxBufferedRecords / 2 && SizeBytes <= maxBytes / 2)
        {
            (_fullSince, _emptiesQuickly) = (null, now - since < Dispatcher.MaxPollDelay);
        }
    }

    /// <summary>Whether the queue is full, but expected to have capacity again within <see cref="Dispatcher.MaxPollDelay"/>.</summary>
    public bool IsBrieflyFull(TimeSpan now) => _emptiesQuickly && now - _fullSince < Dispatcher.MaxPollDelay;

    /// <summary>
    /// Drops records from the end of the queue. A record that has already started is dropped only if it follows a failed record, because the commit cannot
    /// advance past the failed record anyway.
    /// </summary>
    /// <param name="keptBytes">The size of the records to keep, in addition to one more record.</param>
    /// <param name="lastInProgress">The highest sequence number in a call in progress; -1 if there is no call.</param>
    /// <returns>The position to fetch them from again; null if none was dropped.</returns>
    public OffsetAndMetadata? Trim(long keptBytes, long lastInProgress)
    {
        var keptBefore = FirstFailed is { } failed ? Math.Max(failed.Sequence, lastInProgress) + 1 : _startedBeforeSequence;
        var firstDroppable = Math.Max(keptBefore, _rewoundAtSequence);
        var bytes = 0L;
        PendingRecord? cut = null;
        foreach (var record in _window.Where(static record => !record.IsComplete))
        {
            if (bytes > keptBytes && record.Sequence >= firstDroppable)
            {
                cut = record;
                break;
            }

            bytes += record.SizeBytes;
        }

        return cut is null ? null : DropFrom(cut, bytes);
    }

    /// <summary>Drops all records if none can start before a later time. The partition is then paused until that time.</summary>
    /// <returns>The position to fetch them from again; null if none was dropped.</returns>
    public OffsetAndMetadata? Evict(TimeSpan now)
    {
        if (Calls > 0 || _ready.Count > 0 || !_retries.TryPeek(out _, out var due) || due <= now)
            return null;
        // The records before a log truncation cannot be fetched again.
        if (FirstIncomplete is not { } first || first.Sequence < _rewoundAtSequence)
            return null;
        (_eviction, _fullSince, _emptiesQuickly) = (new(first.Id, first.NotBefore, due), null, false);
        return DropFrom(first, keptBytes: 0);
    }

    /// <summary>Whether the records were evicted and are not due yet.</summary>
    public bool IsEvicted(TimeSpan now)
    {
        // Retention or compaction may have deleted the record, which must then no longer be reported as failing.
        if (now - _eviction?.Due > MaxRefetchTime)
            _eviction = null;
        return now < _eviction?.Due;
    }

    private OffsetAndMetadata DropFrom(PendingRecord cut, long keptBytes)
    {
        var kept = _window.Where(record => record.Sequence < cut.Sequence).ToList();
        var ready = _ready.UnorderedItems.Where(item => item.Priority < cut.Sequence).ToList();
        var retries = _retries.UnorderedItems.Where(item => item.Element.Sequence < cut.Sequence).ToList();
        foreach (var record in _window.Skip(kept.Count).Where(static record => record.IsComplete || record.Failure is not null))
            _dropped[record.Id] = record.Failure;
        _window.Clear();
        _ready.Clear();
        _retries.Clear();
        _lastInLane.Clear();
        _ready.EnqueueRange(ready);
        _retries.EnqueueRange(retries);
        foreach (var record in kept)
        {
            _window.Enqueue(record);
            if (record.NextInLane?.Sequence >= cut.Sequence)
                record.NextInLane = null;
            if (record.Lane is { } lane)
                _lastInLane[lane] = record;
        }

        (SizeBytes, _lastOffset) = (keptBytes, cut.Record.Offset - 1);
        return new OffsetAndMetadata(cut.Record.Offset, cut.Record.LeaderEpoch);
    }

    private void StopAtRetries()
    {
        foreach (var (record, _) in _retries.UnorderedItems)
            _startLimitSequence = Math.Min(_startLimitSequence, record.Sequence);
    }

    private void MakeReady(PendingRecord record)
    {
        if (record.Failure is { } failure)
            _retries.Enqueue(record, failure.RetryAt);
        else if (record.NotBefore > record.AddedAt)
            _retries.Enqueue(record, record.NotBefore);
        else
            _ready.Enqueue(record, record.Sequence);
    }

    private static int Hash(byte[] lane)
    {
        var hash = default(HashCode);
        hash.AddBytes(lane);
        return hash.ToHashCode();
    }

    private sealed record Eviction(RecordId First, TimeSpan NotBefore, TimeSpan Due);
}
