using System.Runtime.CompilerServices;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Sharing;

// The loop over single records. A record is delivered only when the loop returns it.
public sealed partial class ShareConsumer<TKey, TValue>
{
    // Half of the shortest lock duration that a broker allows.
    private static readonly TimeSpan ReadAllCommitInterval = TimeSpan.FromMilliseconds(500);

    // When the oldest lock of the received records was acquired or renewed.
    private long _lockTimestamp;

    /// <summary>
    /// Returns records until cancelled. In implicit mode, a record is accepted when the loop moves past it. If the loop ends in its body, by an exception or
    /// <c>break</c>, that record is released unless it has been acknowledged or committed. Between records, the loop sends the acknowledgements and renews the
    /// locks of the records that it has not returned yet, so only the time for one record must be shorter than the lock duration.
    /// </summary>
    public async IAsyncEnumerable<ShareConsumeResult<TKey, TValue>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        while (true)
        {
            OneThread.LeaveCallersContext();
            var delivery = await NextAsync(cancellationToken);
            var isHandled = false;
            try
            {
                yield return delivery.Result;
                isHandled = true;
                AcceptIfImplicit(delivery);
            }
            finally
            {
                if (!isHandled)
                    delivery.Type ??= AcknowledgeType.Release;
            }
        }
    }

    private async ValueTask<ShareDelivery<TKey, TValue>> NextAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var entry = Enter();
        var needsRecords = _received.Count == 0;
        if (needsRecords)
            await FillAsync(Timeout.InfiniteTimeSpan, cancellationToken);
        foreach (var renewed in _renewed)
        {
            renewed.Type = null;
            _received.Enqueue(renewed);
        }

        _renewed.Clear();
        if (needsRecords)
            _lockTimestamp = _received.Min(static received => received.Session.FetchedTimestamp);
        if (_cluster.Time.GetElapsedTime(_lockTimestamp) >= ReadAllCommitInterval)
            CommitAndRenew();
        var delivery = _received.Dequeue();
        _delivered[delivery.Key] = delivery;
        return delivery;
    }

    private void CommitAndRenew()
    {
        _lockTimestamp = _cluster.Time.GetTimestamp();
        _membership.Polls.Enter();
        _membership.Polls.Leave();
        _membership.Polled();
        AcceptIfImplicit();
        StartCommits();
        // A broker applies a partition's acknowledgements atomically, so a rejected renewal must not share a request with them.
        foreach (var waiting in _received.GroupBy(static delivery => delivery.Session))
        {
            if (waiting.Key is not { SupportsRenewal: true, Epoch: > 0, Commits.Count: <= 1 } session)
                continue;
            session.Pending.IsAutomatic = true;
            foreach (var delivery in waiting)
                session.Pending.Add(delivery.Partition, delivery.Key.Offset, (sbyte)AcknowledgeType.Renew);
            StartCommit(session);
        }
    }
}
