using Barnabas.Client.Networking;

namespace Barnabas.Client.Consumer.Fetching;

// Keeps the fetches and their responses within the consumer's memory.
internal sealed partial class Fetcher
{
    private const long MinPausedBytes = 32 * 1024 * 1024;
    private const long MaxSmallBatchBytes = 1024 * 1024;

    /// <summary>The memory of the buffered responses and of their decompressed batches.</summary>
    public long HeldBytes
    {
        get
        {
            lock (context.Subscription.Gate)
            {
                // The parts of one response are adjacent, except for a few that were requeued.
                var sum = 0L;
                SharedFrame? previous = null;
                foreach (var fetched in _buffered)
                {
                    sum += fetched.DecompressedBytes + (fetched.Frame == previous ? 0 : fetched.Frame.SizeInBytes);
                    previous = fetched.Frame;
                }

                return sum;
            }
        }
    }

    /// <summary>The part of <see cref="HeldBytes"/> that is for decompressed batches.</summary>
    public long DecompressedBytes
    {
        get
        {
            lock (context.Subscription.Gate)
            {
                var sum = 0L;
                foreach (var fetched in _buffered)
                    sum += fetched.DecompressedBytes;
                return sum;
            }
        }
    }

    /// <summary>Whether <see cref="Take"/> would return a result.</summary>
    public bool HasRecords
    {
        get
        {
            lock (context.Subscription.Gate)
            {
                foreach (var fetched in _buffered)
                {
                    if (fetched is { IsCurrent: true, State.IsPaused: false })
                        return true;
                }

                return false;
            }
        }
    }

    /// <summary>Releases decompressed batches, and then responses, until they fit the consumer's memory. Does nothing while a poll reads a result.</summary>
    public void Shrink()
    {
        lock (context.Subscription.Gate)
        {
            if (_isTaken || HeldBytes <= context.Options.FetchMemoryBytes)
                return;
            foreach (var fetched in _buffered)
                fetched.Suspend();
            if (HeldBytes > context.Options.FetchMemoryBytes)
                Evict();
        }
    }

    /// <summary>Calls <see cref="Shrink"/> if only paused partitions have records.</summary>
    public void ShrinkIfPaused()
    {
        lock (context.Subscription.Gate)
        {
            if (!HasRecords)
                Shrink();
        }
    }

    // Called if only paused partitions have buffered records. They are fetched again later, because they must not keep the others from being fetched.
    private void EvictPaused()
    {
        if (!IsMemoryFull() || !context.Subscription.Assigned.Any(static state => state.IsFetchable))
            return;
        Evict();
        context.Signal.Set();
    }

    private void Evict()
    {
        while (_buffered.Last is { Value: var fetched } && IsMemoryFull())
        {
            if (fetched.IsCurrent)
                fetched.State.SeekTo(fetched.State.Position, fetched.State.PositionEpoch);
            _buffered.RemoveLast();
            fetched.Dispose();
        }
    }

    // The other half is for the fetches in flight.
    private bool IsMemoryFull() => context.Options.FetchMemoryBytes != long.MaxValue && HeldBytes >= context.Options.FetchMemoryBytes / 2;

    // Each paused partition could keep a decompressed batch. The most recently read ones do, because a suspended batch is decompressed from its start.
    private void LimitPausedBatches(LinkedListNode<FetchedPartition>? before)
    {
        var bytesLeft = Math.Min(Math.Max(MinPausedBytes, context.Options.MaxPollBytes), context.Options.FetchMemoryBytes / 4);
        // Small batches are not worth releasing, unless memory is scarce.
        var keptBytes = bytesLeft < MinPausedBytes ? 0 : MaxSmallBatchBytes;
        for (var paused = _buffered.First; paused != before; paused = paused.Next)
        {
            var bytes = paused!.Value.DecompressedBytes;
            if (bytes <= keptBytes)
                continue;
            if (bytes > bytesLeft)
                paused.Value.Suspend();
            else
                bytesLeft -= bytes;
        }
    }

    // A broker always returns a whole batch, so a small share has no space for a response from each broker. The brokers that have records take turns.
    private void LimitBacklogFetches(Dictionary<Node, List<FetchTarget>> targets)
    {
        var allowed = Math.Max(1, context.Options.FetchMemoryBytes / 2 / (_batchBytes > 0 ? _batchBytes : MaxSmallBatchBytes));
        if (allowed >= _sessions.Count)
            return;
        allowed -= _sessions.Values.Count(session => session is { IsInFlight: true, HasBacklog: true } && !IsOverdue(session));
        foreach (var node in targets.Keys.OrderBy(node => _sessions[node.Id].SentTimestamp).ToList())
        {
            if ((_sessions[node.Id].HasBacklog = targets[node].Exists(MayHaveRecords)) && allowed-- <= 0)
                targets.Remove(node);
        }
    }

    private bool MayHaveRecords(FetchTarget target) =>
        context.Subscription.Find(target.Partition) is { } state
        && (
            !target.IsEndKnown
            || target.Offset < (context.Options.IsolationLevel == IsolationLevel.ReadCommitted ? state.LastStableOffset : state.HighWatermark)
        );
}
