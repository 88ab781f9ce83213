using System.Runtime.CompilerServices;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Sharing;

// The loop over single records. A record is delivered only when the loop returns it.
public sealed partial class ShareConsumer<TKey, TValue>
{
    // In explicit mode, how long the loop waits for more records before it concludes that the caller will not acknowledge the previous ones.
    private static readonly TimeSpan UnacknowledgedTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns records until cancelled. In implicit mode, a record is accepted when the loop moves past it. If the loop ends in its body, by an exception or
    /// <c>break</c>, that record is released unless it has been acknowledged or committed. The loop acquires only as many records as it expects to finish soon,
    /// up to <c>max.poll.records</c>. It sends acknowledgements and renews locks in the background, so a record can take up to <c>max.poll.interval.ms</c>.
    /// </summary>
    /// <exception cref="InvalidOperationException">Not subscribed; or, in explicit mode, the returned records are not acknowledged.</exception>
    /// <exception cref="Protocol.KafkaException">A non-retriable error occurred.</exception>
    public async IAsyncEnumerable<ShareConsumeResult<TKey, TValue>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        // An earlier enumerator may have been abandoned without being disposed.
        using (Enter())
            ReleaseCurrent();
        var loop = ++_loops;
        _fetcher.KeepLocks(isEnabled: true);
        try
        {
            while (true)
            {
                OneThread.LeaveCallersContext();
                var result = await NextAsync(cancellationToken);
                var (delivery, start) = (_current!, _fetcher.Now);
                yield return result;
                MovePast(delivery, _fetcher.Now - start);
            }
        }
        finally
        {
            if (_disposed == 0 && loop == _loops)
            {
                _fetcher.KeepLocks(isEnabled: false);
                ReleaseCurrent();
                _fetcher.Flush();
            }
        }
    }

    private async ValueTask<ShareConsumeResult<TKey, TValue>> NextAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var entry = Enter();
        if (_delivered.Count == 0 && _undelivered.Count == 0 && !_isRenewing && _fetcher.TryTake(out var next))
        {
            _undelivered.Enqueue(next);
            _fetcher.Membership.Polls.Touch();
            _fetcher.Membership.Polled();
            ReportOutcomes(results: null);
        }
        else
        {
            next = await WaitForNextAsync(cancellationToken);
        }

        var result = await DeserializeAsync(next, cancellationToken);
        _current = Deliver(result);
        return result;
    }

    private async ValueTask<ShareDelivery> WaitForNextAsync(CancellationToken cancellationToken)
    {
        await AcknowledgeDeliveredAsync(cancellationToken);
        // In explicit mode, the caller may collect up to one poll of records before it acknowledges them.
        if (_delivered.Count < _options.MaxPollRecords)
        {
            var size = _fetcher.Window.Size;
            var timeout = _delivered.Count > 0 ? UnacknowledgedTimeout : Timeout.InfiniteTimeSpan;
            await FillAsync(maxRecords: 1, size < _options.MaxPollRecords ? size : null, timeout, cancellationToken);
        }

        return _undelivered.TryPeek(out var next) ? next : throw new InvalidOperationException(UnacknowledgedRecords);
    }

    private void MovePast(ShareDelivery delivery, TimeSpan duration)
    {
        using var entry = Enter();
        _fetcher.Window.RecordFinished(duration, delivery.DeliveryCount);
        if (_current != delivery)
            return;
        _current = null;
        if (IsImplicit)
            delivery.Type ??= ImplicitTypeOf(delivery);
        // A commit in the loop's body has taken the record and reported the result to the caller, which may rely on a redelivery after a failure.
        if (delivery.Type is not { } type || !_delivered.Remove((delivery.Partition.Partition, delivery.Offset)))
            return;
        delivery.IsFinished = true;
        Send(delivery, type);
    }

    private void ReleaseCurrent()
    {
        if (_current is not { } delivery)
            return;
        _current = null;
        delivery.Type ??= AcknowledgeType.Release;
        // In explicit mode, a catch block outside the loop can still change the acknowledgement.
        if (IsImplicit)
            TakeAcknowledgements();
    }
}
