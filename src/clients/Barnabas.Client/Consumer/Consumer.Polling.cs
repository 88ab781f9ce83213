using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Barnabas.Client.Consumer.Fetching;
using Barnabas.Client.Consumer.Membership;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer;

public sealed partial class Consumer<TKey, TValue>
{
    // How long ReadAllAsync returns buffered records before it checks for commits and rebalances again.
    private static readonly TimeSpan ReadAllPollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// Whether the consumer is joining a classic group. A commit sent now would wait for the join and then fail, because its generation would be outdated.
    /// </summary>
    internal bool IsJoining => _membership is GroupMembership { IsRebalancing: true };

    /// <summary>
    /// Returns up to <c>max.poll.records</c> records, or none if the timeout expires. A poll also stops adding records once their total decompressed size
    /// reaches <see cref="ConsumerOptions.FetchMaxBytes"/>. Rebalance listeners run inside this call. If an asynchronous deserializer has to wait, the poll
    /// ends before that record, and a later poll returns it. The call confirms that the records of the previous poll have been handled, so automatic commits
    /// cover them, unless its token is already cancelled. If a <c>foreach</c> over those records has ended early, the ones that it did not reach are returned
    /// again.
    /// </summary>
    /// <param name="timeout">How long to wait for the first record.</param>
    /// <param name="cancellationToken">Cancels the poll without losing records.</param>
    /// <exception cref="KafkaException">A non-retriable error occurred: authorization failure, fencing, corrupt records or no starting offset.</exception>
    /// <exception cref="RecordDeserializationException">
    /// Thrown only with <see cref="ConsumerOptions.StopOnDeserializationError"/>; the position stays at the record.
    /// </exception>
    public async ValueTask<IReadOnlyList<ConsumeResult<TKey, TValue>>> PollAsync(TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        OneThread.LeaveCallersContext();
        using var entry = Enter();
        if (await WaitAsync(timeout, static consumer => consumer.Drain(results: null), cancellationToken) is not { } records)
            return [];
        return _polled = new(records);
    }

    /// <summary>Returns raw record batches from one partition, or null on timeout. Dispose the result before the next poll.</summary>
    /// <inheritdoc cref="PollAsync" path="/param"/>
    /// <exception cref="KafkaException">See <see cref="PollAsync"/>.</exception>
    [Experimental("BARNABAS002")]
    public async ValueTask<FetchedBatches?> PollBatchesAsync(TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        OneThread.LeaveCallersContext();
        using var entry = Enter();
        return await WaitAsync(
            timeout,
            static consumer => consumer.TakeUndeserialized() is { } fetched ? new FetchedBatches(fetched, consumer._options.GroupId, consumer.Release) : null,
            cancellationToken
        );
    }

    /// <summary>
    /// Like <see cref="PollAsync"/>, but appends to the caller's list. This avoids a new list, which would be allocated on the large object heap if it held
    /// more than about 1,000 records.
    /// </summary>
    internal async ValueTask PollIntoAsync(List<ConsumeResult<TKey, TValue>> results, int maxRecords, TimeSpan timeout, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        using var entry = Enter();
        await WaitAsync(timeout, consumer => consumer.Drain(results, maxRecords), cancellationToken);
    }

    /// <summary>Returns at most <c>max.poll.records</c> records of one partition without copying them; null on timeout.</summary>
    /// <exception cref="KafkaException">As <see cref="PollAsync"/>.</exception>
    internal async ValueTask<FetchedRecords?> PollInPlaceAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        using var entry = Enter();
        return await WaitAsync(
            timeout,
            static consumer => consumer.TakeUndeserialized() is { } fetched ? new FetchedRecords(fetched, consumer._options, consumer.ReleaseRead) : null,
            cancellationToken
        );
    }

    /// <summary>
    /// Returns records one by one until cancelled. A record counts as consumed when the caller's loop requests the next record. A commit therefore covers only
    /// the records before the current one, and the current record is returned again if the loop exits early. To commit the current record too, use
    /// <see cref="CommitAsync(ConsumeResult{TKey, TValue}, CancellationToken)"/>. Automatic commits and rebalances can happen between any two records, so
    /// <c>max.poll.interval.ms</c> limits the processing time of one record.
    /// </summary>
    /// <exception cref="KafkaException">As <see cref="PollAsync"/>.</exception>
    public async IAsyncEnumerable<ConsumeResult<TKey, TValue>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        while (true)
        {
            OneThread.LeaveCallersContext();
            FetchedPartition? fetched;
            using (Enter())
                fetched = await WaitAsync(Timeout.InfiniteTimeSpan, static consumer => consumer._reader.Take(), cancellationToken);
            if (fetched is null)
                continue;
            var isDone = false;
            var isDelivering = false;
            var count = 0;
            var nextPollTimestamp = _context.TimestampAfter(ReadAllPollInterval);
            try
            {
                for (; count < _options.MaxPollRecords && (count == 0 || _context.Time.GetTimestamp() < nextPollTimestamp); count++)
                {
                    // Check before advancing, or the next record would be lost.
                    cancellationToken.ThrowIfCancellationRequested();
                    // A seek or rebalance in the loop body invalidates previously fetched data.
                    if (!fetched.IsCurrent || fetched.State.IsPaused || !_reader.MoveNext(fetched))
                    {
                        isDone = !fetched.State.IsPaused;
                        break;
                    }

                    if (!_reader.TryDeserialize(fetched, out var result))
                        break;
                    isDelivering = true;
                    _currentFetch = fetched;
                    _context.TransactionInput.OnRead(fetched.State, result.Offset, result.Offset);
                    yield return result;
                    _currentFetch = null;
                    isDelivering = false;
                    _reader.Advance(fetched);
                }
            }
            finally
            {
                _currentFetch = null;
                ClientTelemetry.CountConsumed(fetched.State.Partition, isDelivering ? count + 1 : count, _options.GroupId);
                if (isDelivering)
                    _reader.GoBack(fetched);
                Release(fetched, isDone);
            }
        }
    }

    private async ValueTask<T?> WaitAsync<T>(TimeSpan timeout, Func<Consumer<TKey, TValue>, T?> take, CancellationToken cancellationToken)
        where T : class
    {
        OneThread.LeaveCallersContext();
        var start = _context.Time.GetTimestamp();
        RewindToUnread();
        _polled = null;
        // A cancellation may have interrupted the handling of the previous records.
        if (!cancellationToken.IsCancellationRequested)
            ConfirmPolled();
        _membership?.Polls.Enter();
        try
        {
            await EndLeavingAsync(cancellationToken);
            while (true)
            {
                cancellationToken.ThrowIfCancellationRequested();
                ObjectDisposedException.ThrowIf(_disposed != 0, this);
                _context.ThrowReported();
                if (_context.Cluster.Metadata.TakeFatalError(_context.Subscription.IncludesTopic) is { } refusal)
                    throw refusal;
                RequireSomethingToRead();
                if (_membership is not null)
                {
                    // The listener may have been about to seek, so no record is returned before it has completed.
                    if (_context.Subscription.Listener is CallbackScope { Interrupted: { } interrupted } listener)
                        await listener.OnPartitionsAssignedAsync([.. interrupted.Intersect(Assignment)], cancellationToken);
                    await _membership.AdvanceAsync(cancellationToken);
                    if (!IsJoining)
                        _membership.AutoCommitter.CommitWhenDue();
                }

                var finding = _positions.Start();
                _fetcher.SendFetches();
                if (take(this) is { } taken)
                {
                    _fetcher.SendFetches();
                    return taken;
                }

                // The position may have passed transaction markers or aborted records.
                ConfirmPolled();
                var left = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout - _context.Time.GetElapsedTime(start);
                if (left <= TimeSpan.Zero)
                    return null;
                await _context.Signal.WaitAsync(Min(left, LongestWait(finding)), cancellationToken);
            }
        }
        finally
        {
            _membership?.Polls.Leave();
        }
    }

    private FetchedPartition? TakeUndeserialized() => MarkUnconfirmed(_reader.TakeUndeserialized());

    // These records advance the position before the application handles them.
    private FetchedPartition? MarkUnconfirmed(FetchedPartition? fetched)
    {
        if (fetched is not null)
            _context.Unconfirmed.Begin(fetched.State);
        return fetched;
    }

    // A completed fetch, position lookup or join wakes the poll; an expired backoff does not.
    private TimeSpan LongestWait(Task finding)
    {
        var longest = _fetcher.IsWaiting || !finding.IsCompleted || _membership?.IsRebalancing == true ? TimeSpan.FromSeconds(1) : _options.RetryBackoff;
        return _membership?.AutoCommitter.UntilNext is { } commit && commit > TimeSpan.Zero ? Min(longest, commit) : longest;
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private void RequireSomethingToRead()
    {
        if (!_context.Subscription.IsSubscribed && !_context.Subscription.IsManual)
            throw new InvalidOperationException("Consumer is not subscribed to any topics or assigned any partitions");
    }

    // Returns null if there are no records. Creates the list if none is given.
    private List<ConsumeResult<TKey, TValue>>? Drain(List<ConsumeResult<TKey, TValue>>? results, int maxRecords = int.MaxValue)
    {
        if (_loan?.TryBegin() == false)
            return null;
        var maxBytes = _options.MaxPollBytes;
        var bytesLeft = maxBytes;
        try
        {
            return Drain(results, Math.Min(_options.MaxPollRecords, maxRecords), ref bytesLeft);
        }
        finally
        {
            _loan?.End(maxBytes - bytesLeft);
        }
    }

    private List<ConsumeResult<TKey, TValue>>? Drain(List<ConsumeResult<TKey, TValue>>? results, int limit, ref long bytesLeft)
    {
        var count = 0;
        while (count < limit && bytesLeft > 0 && MarkUnconfirmed(_reader.Take()) is { } fetched)
        {
            var isDone = false;
            var isRead = false;
            var before = count;
            try
            {
                while (count < limit && bytesLeft > 0)
                {
                    if (!_reader.MoveNext(fetched))
                    {
                        isDone = true;
                        break;
                    }

                    if (!_reader.TryDeserialize(fetched, out var result))
                        break;
                    // Presize from the previous poll to avoid resizing.
                    (results ??= new List<ConsumeResult<TKey, TValue>>(Math.Min(_lastPollCount, limit))).Add(result);
                    count++;
                    bytesLeft -= fetched.RecordMemoryBytes;
                    isRead = true;
                }
            }
            catch (Exception error) when (error is KafkaException or RecordDeserializationException && count > 0)
            {
                // Return the records read so far. The next poll hits the error again at the same position.
                return results;
            }
            finally
            {
                ClientTelemetry.CountConsumed(fetched.State.Partition, count - before, _options.GroupId);
                if (isRead)
                    _context.TransactionInput.OnRead(fetched.State, results![^(count - before)].Offset, results[^1].Offset);
                // Advance once for all records, because the lock is shared with the fetcher.
                if (isRead && !isDone)
                    _reader.Advance(fetched);
                Release(fetched, isDone, isBorrowed: _loan is not null);
            }
        }

        if (count == 0)
            return null;
        _lastPollCount = count;
        return results;
    }

    private void ReleaseRead(FetchedPartition fetched, bool isDone)
    {
        if (!isDone)
            _reader.Advance(fetched);
        Release(fetched, isDone);
    }

    private void Release(FetchedPartition fetched, bool isDone) => Release(fetched, isDone, isBorrowed: false);

    private void Release(FetchedPartition fetched, bool isDone, bool isBorrowed)
    {
        if (isDone)
            _reader.Advance(fetched);
        if (isDone || !fetched.IsCurrent)
        {
            _fetcher.Finish(fetched);
        }
        else
        {
            _fetcher.Requeue(fetched, isBorrowed);
        }
    }
}
