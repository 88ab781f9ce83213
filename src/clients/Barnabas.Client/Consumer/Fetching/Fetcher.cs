using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Transport.Requests;

namespace Barnabas.Client.Consumer.Fetching;

/// <summary>
/// Prefetches records independently of polls, keeping one fetch in flight to each broker that serves partitions with free buffer space. Each partition buffers
/// at most one fetch beyond <c>max.partition.fetch.bytes</c>, and unpaused partitions together buffer about <c>fetch.max.bytes</c> per broker. Guarded by the
/// subscription lock.
/// </summary>
internal sealed partial class Fetcher(ConsumerContext context)
{
    private static readonly TimeSpan ResponseAllowance = TimeSpan.FromSeconds(2);

    private readonly Dictionary<int, FetchSession> _sessions = [];
    private readonly LinkedList<FetchedPartition> _buffered = [];
    private readonly HashSet<Task> _running = [];
    private int _batchBytes;
    private int _rotation;
    private bool _stopped;
    private bool _isSending;
    private bool _isTaken;

    /// <summary>Whether a fetch is in flight. Its response will wake the poll.</summary>
    public bool IsWaiting
    {
        get
        {
            lock (context.Subscription.Gate)
                return _running.Count > 0;
        }
    }

    /// <summary>Sends any fetches that are due. Never blocks.</summary>
    public void SendFetches()
    {
        var hasCompleted = false;
        lock (context.Subscription.Gate)
        {
            // A fetch that completes synchronously, such as one to a broker that is down, calls this again. That call must not send to the remaining
            // brokers: each would have two fetches in flight, and the second response would be matched with a later position.
            if (_isSending || _stopped || context.Stopping.IsCancellationRequested)
                return;
            if (Targets() is not { } all)
                return;
            _isSending = true;
            try
            {
                foreach (var (node, targets) in all)
                    hasCompleted |= Send(node, targets).IsCompleted;
            }
            finally
            {
                _isSending = false;
            }
        }

        if (hasCompleted)
            context.Signal.Set();
    }

    /// <summary>Takes the next deliverable fetch result. The caller must requeue or dispose it.</summary>
    public FetchedPartition? Take()
    {
        lock (context.Subscription.Gate)
        {
            for (var node = _buffered.First; node is not null; )
            {
                var next = node.Next;
                var fetched = node.Value;
                if (!fetched.IsCurrent || context.Subscription.Find(fetched.State.Partition) != fetched.State)
                {
                    _buffered.Remove(node);
                    fetched.Dispose();
                }
                else if (!fetched.State.IsPaused)
                {
                    LimitPausedBatches(before: node);
                    _buffered.Remove(node);
                    _isTaken = true;
                    return fetched;
                }

                node = next;
            }

            LimitPausedBatches(before: null);
            EvictPaused();
            return null;
        }
    }

    /// <summary>Requeues a fetch result that still has unread records.</summary>
    /// <param name="fetched">The result.</param>
    /// <param name="isBorrowed">Whether a <see cref="PollLoan"/> covers its decompressed batch.</param>
    public void Requeue(FetchedPartition fetched, bool isBorrowed)
    {
        // Decompressing the batch again for each poll is slow, but many consumers that each kept one would exhaust the heap.
        if (!isBorrowed && fetched.DecompressedBytes / 4 > context.Options.FetchMemoryBytes)
            fetched.Suspend();
        lock (context.Subscription.Gate)
        {
            _buffered.AddFirst(fetched);
            _isTaken = false;
        }
    }

    /// <summary>Releases a fetch result that was fully read or invalidated by a position change.</summary>
    public void Finish(FetchedPartition fetched)
    {
        lock (context.Subscription.Gate)
        {
            if (fetched.IsCurrent)
                fetched.State.BufferedBytes -= fetched.SizeInBytes;
            _isTaken = false;
        }

        fetched.Dispose();
    }

    /// <summary>Describes why a partition that is not paused cannot be fetched at this moment; null if all can.</summary>
    public string? FindProblem()
    {
        lock (context.Subscription.Gate)
        {
            var snapshot = context.Cluster.Metadata.Current;
            foreach (var state in context.Subscription.Assigned)
            {
                if (state.IsPaused)
                    continue;
                if (snapshot.LeaderOf(state.Partition) is not { } leader)
                    return $"a leader for partition {state.Partition}";
                if (state.Phase != PositionPhase.Known)
                    return $"Kafka to return the starting offset of partition {state.Partition}";
                var node = state.PreferredReplica >= 0 ? state.PreferredReplica : leader.Id;
                if (!_sessions.TryGetValue(node, out var session))
                    continue;
                if (IsOverdue(session) || session.Failures > 0)
                    return $"Kafka broker {node} to respond to a fetch of partition {state.Partition}";
            }

            return null;
        }
    }

    /// <summary>Closes the fetch sessions and waits for in-flight fetches. The connections may already be closed.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        List<Task> running;
        lock (context.Subscription.Gate)
        {
            _stopped = true;
            running = [.. _running];
            foreach (var fetched in _buffered)
                fetched.Dispose();
            _buffered.Clear();
        }

        try
        {
            await Task.WhenAll(running).WaitAsync(cancellationToken);
            foreach (var (nodeId, session) in _sessions)
            {
                if (session.BuildClose(context.Options) is not { } close)
                    continue;
                var connection = await context.Cluster.ConnectAsync(nodeId, ConnectionRole.Fetch, cancellationToken);
                await connection.SendAsync(close, connection.Versions.Choose(ApiKey.Fetch, 7), cancellationToken);
            }
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            // The broker evicts the session eventually.
            ConsumerLogMessages.SessionNotClosed(context.Logger, error.Message);
        }
    }

    // Called on every poll. Returns null without allocating in the common case that all fetches are in flight.
    private Dictionary<Node, List<FetchTarget>>? Targets()
    {
        Dictionary<Node, List<FetchTarget>>? targets = null;
        HashSet<int>? full = null;
        var now = context.Time.GetTimestamp();
        var snapshot = context.Cluster.Metadata.Current;
        var missing = false;
        foreach (var state in context.Subscription.Assigned)
        {
            if (!state.IsFetchable)
                continue;
            var metadata = snapshot.Find(state.Partition);
            if (metadata is null || snapshot.LeaderOf(state.Partition) is not { } leader)
            {
                missing = true;
                continue;
            }

            if (WaitsForNewerMetadata(state, metadata.LeaderEpoch, now) || !state.MayFetchFrom(metadata.LeaderEpoch))
                continue;
            var node = leader;
            if (state.PreferredReplica >= 0)
            {
                if (now < state.PreferredReplicaUntilTimestamp && snapshot.Nodes.TryGetValue(state.PreferredReplica, out var replica))
                    node = replica;
                else
                    state.PreferredReplica = -1;
            }

            // Another partition's long poll would keep this one waiting once it is drained.
            if (IsFull(state.BufferedBytes, context.Options.MaxPartitionFetchBytes))
                (full ??= []).Add(node.Id);
            if (now < state.NotBeforeTimestamp || !CanFetchFrom(node, now))
                continue;
            targets ??= [];
            if (!targets.TryGetValue(node, out var list))
                targets[node] = list = [];
            var topicId = snapshot.Topics[state.Partition.Topic].TopicId;
            list.Add(new FetchTarget(state.Partition, topicId, state.FetchOffset, metadata.LeaderEpoch, state.PositionVersion, state.HighWatermark >= 0));
        }

        if (missing)
            context.Cluster.Metadata.RequestUpdate();
        if (targets is null || IsFull(BufferedBytes(), context.Options.FetchMaxBytes) || IsMemoryFull())
            return null;
        if (full is not null)
        {
            foreach (var node in targets.Keys.Where(node => full.Contains(node.Id)).ToList())
                targets.Remove(node);
        }

        if (context.Options.Share is not null)
            LimitBacklogFetches(targets);
        return targets;
    }

    private bool IsOverdue(FetchSession session) =>
        session.IsInFlight && context.Time.GetElapsedTime(session.SentTimestamp) > context.Options.FetchMaxWait + ResponseAllowance;

    // A limit of zero is valid: the broker then returns one batch per fetch.
    private static bool IsFull(long bufferedBytes, int limitBytes) => bufferedBytes > 0 && bufferedBytes >= limitBytes;

    // A former leader that is cut off from the controller still reports itself as the leader. It does not have the position, which would then be reset.
    // The wait is limited, because the epoch may belong to a deleted topic or to another cluster.
    private bool WaitsForNewerMetadata(PartitionState state, int leaderEpoch, long now)
    {
        if (!state.IsAheadOf(leaderEpoch))
            return false;
        if (state.MetadataDeadlineTimestamp is null)
        {
            state.MetadataDeadlineTimestamp = context.TimestampAfter(context.Options.ApiTimeout);
            ConsumerLogMessages.MetadataBehindPosition(context.Logger, state.Partition, state.PositionEpoch, leaderEpoch, context.Options.ApiTimeout);
        }

        if (now >= state.MetadataDeadlineTimestamp)
            return false;
        context.Cluster.Metadata.RequestUpdateFromNextNode();
        return true;
    }

    private bool CanFetchFrom(Node node, long now)
    {
        if (!_sessions.TryGetValue(node.Id, out var session))
            _sessions[node.Id] = session = new FetchSession();
        return !session.IsInFlight && now >= session.NotBeforeTimestamp;
    }

    // Paused partitions do not count: their reader may be waiting for the records of the others.
    private long BufferedBytes()
    {
        var sum = 0L;
        foreach (var fetched in _buffered)
            sum += fetched.State.IsPaused ? 0 : fetched.SizeInBytes;
        return sum;
    }

    private Task Send(Node node, List<FetchTarget> targets)
    {
        var session = _sessions[node.Id];
        session.IsInFlight = true;
        session.SentTimestamp = context.Time.GetTimestamp();
        var sizes = FetchSizes.Of(context.Options, _sessions.Count, targets.Count, _batchBytes);
        // A broker without fetch sessions fills a small response from the first partitions.
        if (sizes.MaxBytes < context.Options.FetchMaxBytes && (++_rotation & int.MaxValue) % targets.Count is > 0 and var first)
            targets = [.. targets[first..], .. targets[..first]];
        var fetch = FetchAsync(node, session, session.Build(targets, context.Options, sizes));
        if (fetch.IsCompleted)
            return fetch;
        _running.Add(fetch);
        _ = ForgetWhenDoneAsync(fetch);
        return fetch;
    }

    private async Task ForgetWhenDoneAsync(Task fetch)
    {
        await fetch;
        lock (context.Subscription.Gate)
            _running.Remove(fetch);
        context.Signal.Set();
    }

    // Never faults.
    private async Task FetchAsync(Node node, FetchSession session, FetchRequest request)
    {
        PooledResponse<FetchResponse>? pooled = null;
        try
        {
            var connection = await context.Cluster.ConnectAsync(node, ConnectionRole.Fetch, context.Stopping.Token);
            var version = connection.Versions.Choose(ApiKey.Fetch, 4, session.CanUseTopicIds ? short.MaxValue : (short)12);
            var timeout = context.Options.RequestTimeout + context.Options.FetchMaxWait;
            pooled = await connection.Requests.SendPooledAsync(request, version, timeout, context.Stopping.Token);
            lock (context.Subscription.Gate)
                Handle(node, session, pooled);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException or MalformedMessageException)
        {
            pooled?.Dispose();
            lock (context.Subscription.Gate)
                session.Failed(ErrorCode.NetworkException);
            if (!context.Stopping.IsCancellationRequested)
                Failed(node, session, error);
        }
        finally
        {
            lock (context.Subscription.Gate)
                session.IsInFlight = false;
            SendFetches();
        }
    }

    private void Failed(Node node, FetchSession session, Exception error)
    {
        ConsumerLogMessages.FetchFailed(context.Logger, node, error.Message);
        if (error is KafkaException kafka && !ErrorClassification.IsRetriable(kafka))
        {
            context.Report(kafka);
        }

        lock (context.Subscription.Gate)
        {
            session.NotBeforeTimestamp = context.TimestampAfter(context.Cluster.RetryBackoff.After(++session.Failures));
            // Stop using an unreachable preferred replica. The leader will select another.
            foreach (var state in context.Subscription.Assigned)
            {
                if (state.PreferredReplica == node.Id)
                    state.PreferredReplica = -1;
            }
        }

        context.Cluster.Metadata.RequestUpdate();
    }
}
