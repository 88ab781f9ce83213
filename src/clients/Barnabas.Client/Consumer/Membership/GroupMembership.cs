using System.Runtime.ExceptionServices;
using Barnabas.Client.Consumer.Assignors;
using Barnabas.Client.Groups;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>
/// Manages group membership with the classic protocol. Assignment changes and listener calls happen inside the poll. Joins and heartbeats run in the
/// background, so retained partitions are consumed during a rebalance (KIP-429).
/// </summary>
internal sealed partial class GroupMembership : IGroupMembership, IClassicGroup
{
    private readonly ConsumerContext _context;
    private readonly ConsumerOptions _options;
    private readonly string _group;
    private readonly IReadOnlyList<IPartitionAssignor> _assignors;
    private readonly bool _isCooperative;
    private readonly Lock _gate = new();
    private readonly ClassicGroupMember _member;
    private string? _rejoinReason;
    private Task<JoinOutcome>? _join;
    private CancellationTokenSource? _joinCancellation;
    private bool _isPrepared;
    private bool _wasLost;
    private HashSet<string> _subscribedAtJoin = [];
    private List<TopicPartition> _ownedAtJoin = [];
    private long _triedMetadataVersion = -1;
    private Dictionary<string, int> _partitionsAtAssignment = [];
    private Dictionary<TopicPartition, IReadOnlySet<string>> _racksAtAssignment = [];
    private HashSet<string> _groupTopics = [];

    public GroupMembership(ConsumerContext context)
    {
        _context = context;
        _options = context.Options;
        _group = context.Options.GroupId!;
        _assignors = _options.Assignor is { } own ? [own] : _options.Resolved.Guard(() => AssignorCatalog.Resolve(_options.AssignmentStrategies));
        // Members must agree on the rebalance protocol. Use eager unless every assignor supports cooperative (KIP-429).
        _isCooperative = _assignors.All(assignor => assignor.SupportsCooperative);
        _member = new ClassicGroupMember(
            context.Cluster,
            new ClassicGroupOptions
            {
                GroupId = _group,
                GroupInstanceId = _options.GroupInstanceId,
                SessionTimeout = _options.SessionTimeout,
                RebalanceTimeout = _options.MaxPollInterval,
                HeartbeatInterval = _options.HeartbeatInterval,
            },
            this,
            context.Logger
        );
        Committer = new OffsetCommitter(context, () => Current, OnMembershipError);
        AutoCommitter = new AutoCommitter(context, Committer);
        Polls = new PollTimer(context.Time, _options.MaxPollInterval);
    }

    public OffsetCommitter Committer { get; }

    public AutoCommitter AutoCommitter { get; }

    public PollTimer Polls { get; }

    public Generation Current => _member.Current;

    public Generation Latest => _member.Latest;

    public bool IsRebalancing
    {
        get
        {
            lock (_gate)
                return _rejoinReason is not null || _join is not null;
        }
    }

    public void SubscriptionChanged() => RequestRejoin("the subscription changed");

    private void RequestRejoin(string reason)
    {
        lock (_gate)
            _rejoinReason ??= reason;
        _context.Signal.Set();
    }

    public async ValueTask AdvanceAsync(CancellationToken cancellationToken)
    {
        if (SubscribedTopics.Match(_context))
            RequestRejoin("the topics that match the pattern changed");
        if (!_context.Subscription.IsSubscribed)
            return;
        _member.StartHeartbeats(_context.Stopping.Token);
        lock (_gate)
        {
            if (!Current.IsMember && _join is null)
                _rejoinReason ??= "not a member yet";
        }

        CheckMetadata();
        if (_join is null)
        {
            if (_rejoinReason is null)
                return;
            await StartJoinAsync(cancellationToken);
        }

        if (_join is { IsCompleted: true } join)
            await CompleteAsync(join, cancellationToken);
    }

    private async ValueTask StartJoinAsync(CancellationToken cancellationToken)
    {
        if (!_isPrepared)
        {
            await PrepareAsync(cancellationToken);
            _isPrepared = true;
        }

        await Committer.Background.DrainAsync(cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        string reason;
        lock (_gate)
        {
            reason = _rejoinReason ?? "";
            _rejoinReason = null;
        }

        lock (_context.Subscription.Gate)
        {
            _subscribedAtJoin = [.. _context.Subscription.Topics];
            _ownedAtJoin = _context.Subscription.Partitions();
        }

        // One source serves all joins until one is abandoned.
        _joinCancellation ??= CancellationTokenSource.CreateLinkedTokenSource(_context.Stopping.Token);
        _join = WakeAfterAsync(JoinAsync(reason, _joinCancellation.Token));
    }

    private async Task<JoinOutcome> JoinAsync(string reason, CancellationToken cancellationToken)
    {
        // A custom assignor may leave partitions unassigned on purpose.
        var mayResume = _options is { GroupInstanceId: not null, Assignor: null } && Current.MemberId.Length == 0;
        var outcome = await _member.JoinAsync(reason, endsWhenLost: _ownedAtJoin.Count > 0, cancellationToken);
        if (
            mayResume
            && outcome.Assignment is not null
            && await GroupCoverage.FindGapAsync(_context.Cluster, _group, _subscribedAtJoin, cancellationToken) is { } gap
        )
        {
            // The next subscription carries this generation, so the coordinator sees a change and starts a rebalance.
            RequestRejoin(gap);
        }

        return outcome;
    }

    private async Task<JoinOutcome> WakeAfterAsync(Task<JoinOutcome> join)
    {
        try
        {
            return await join;
        }
        finally
        {
            _context.Signal.Set();
        }
    }

    // Commits offsets and revokes partitions as required before a join.
    private async ValueTask PrepareAsync(CancellationToken cancellationToken)
    {
        List<TopicPartition> assigned;
        lock (_context.Subscription.Gate)
            assigned = _context.Subscription.Partitions();
        var isMember = Current.IsMember;
        if (isMember)
            await AutoCommitter.CommitBeforeRebalanceAsync(cancellationToken);
        if (TakeLoss() || (!isMember && assigned.Count > 0))
        {
            await LoseAsync(assigned, cancellationToken);
            return;
        }

        var revoked = _isCooperative ? assigned.FindAll(partition => !_context.Subscription.Topics.Contains(partition.Topic)) : assigned;
        var failure = await Revocation.NotifyAsync(_context.Subscription.Listener, revoked, cancellationToken);
        Drop(revoked);
        failure?.Throw();

        // The membership may have ended during the revocation. That must not be attributed to the next assignment.
        if (TakeLoss())
            await LoseAsync([.. assigned.Except(revoked)], cancellationToken);
    }

    private bool TakeLoss()
    {
        lock (_gate)
            return Interlocked.Exchange(ref _wasLost, false);
    }

    private async ValueTask LoseAsync(List<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        Drop(partitions);
        if (partitions.Count > 0 && _context.Subscription.Listener is { } listener)
            await listener.OnPartitionsLostAsync(partitions, cancellationToken);
    }

    private async ValueTask CompleteAsync(Task<JoinOutcome> join, CancellationToken cancellationToken)
    {
        _join = null;
        JoinOutcome outcome;
        try
        {
            outcome = await join;
        }
        catch (OperationCanceledException)
        {
            return;
        }
        catch (KafkaException)
        {
            RequestRejoin("the last join failed");
            throw;
        }

        if (outcome.Assignment is not { } bytes)
        {
            // Removed from the group during the join, so the owned partitions are lost.
            _wasLost = true;
            _isPrepared = false;
            RequestRejoin("the member id is no longer known");
            return;
        }

        _isPrepared = false;
        var assignment = bytes.IsEmpty ? new ConsumerProtocolAssignment() : ConsumerProtocol.ReadWholeAssignment(bytes);
        var assigned = ConsumerProtocol.Partitions(assignment);
        List<TopicPartition> owned;
        bool foreign;
        lock (_context.Subscription.Gate)
        {
            owned = _context.Subscription.Partitions();
            foreign = assigned.Exists(partition => !_context.Subscription.Topics.Contains(partition.Topic));
        }

        if (foreign && _context.Subscription.Pattern is null)
        {
            RequestRejoin("the subscription changed while joining");
            return;
        }

        var revoked = owned.Except(assigned).ToList();
        var added = assigned.Except(owned).ToList();
        ConsumerLogMessages.Assigned(_context.Logger, _group, string.Join(", ", revoked), string.Join(", ", added), assigned.Count);
        var listener = _context.Subscription.Listener;
        ExceptionDispatchInfo? failure = null;
        if (_isCooperative && revoked.Count > 0)
        {
            // The next generation gives them to others. Requested first, so that the group also recovers if the commit or the listener throws.
            RequestRejoin("need to revoke partitions and re-join");
            // Records were read while the join was in flight. A cancelled poll must not discard the assignment.
            await AutoCommitter.CommitBeforeRebalanceAsync(_context.Stopping.Token);
            failure = await Revocation.NotifyAsync(listener, revoked, cancellationToken);
        }
        else if (_isCooperative && assignment.UserData is { Length: > 0 })
        {
            // A static member that restarted in between has nothing to revoke, and no other member would trigger the follow-up rebalance.
            RequestRejoin("partitions revoked from this member need to be reassigned");
        }

        foreach (var assignor in _assignors)
        {
            if (assignor.Name == outcome.Protocol)
                assignor.OnAssignment(assignment, outcome.GenerationId);
        }

        lock (_context.Subscription.Gate)
            _context.Subscription.Replace(assigned);
        _context.Cluster.Metadata.Pin(TrackedTopics());
        if (listener is not null)
            await listener.OnPartitionsAssignedAsync(added, cancellationToken);
        failure?.Throw();
    }

    public async ValueTask LeaveAsync(string reason, CancellationToken cancellationToken)
    {
        List<TopicPartition> assigned;
        lock (_context.Subscription.Gate)
            assigned = _context.Subscription.Partitions();
        try
        {
            if (assigned.Count > 0 && _context.Subscription is { IsSubscribed: true, Listener: { } listener })
            {
                if (Current.IsMember)
                    await listener.OnPartitionsRevokedAsync(assigned, cancellationToken);
                else
                    await listener.OnPartitionsLostAsync(assigned, cancellationToken);
            }
        }
        finally
        {
            // Also if the listener throws. Otherwise the group would wait for the session timeout.
            // If the consumer has unsubscribed during the listener, its partitions are a new manual assignment.
            if (_context.Subscription.IsSubscribed)
                Drop(assigned);
            await SendLeaveAsync(reason, cancellationToken);
        }
    }

    private async Task SendLeaveAsync(string reason, CancellationToken cancellationToken)
    {
        await Committer.Background.DrainAsync(cancellationToken);
        await AbandonJoinAsync(cancellationToken);
        await _member.LeaveAsync(reason, cancellationToken);
        _member.Reset(keepsMemberId: false);
        lock (_gate)
        {
            _rejoinReason = null;
            _isPrepared = false;
            _wasLost = false;
        }
    }

    // A join that outlived the subscription would make the consumer a member again, with partitions that it never reads.
    private async Task AbandonJoinAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _join, null) is not Task join || join.IsCompleted)
            return;
        using var cancellation = Interlocked.Exchange(ref _joinCancellation, null);
        if (cancellation is not null)
            await cancellation.CancelLaterAsync();
        await join.Ended();
        if (Current.MemberId.Length == 0)
            return;
        try
        {
            // The coordinator reads no further request from this connection until the rebalance completes.
            var connection = await _context.Cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, _group, cancellationToken);
            connection.Requests.Close("the consumer left its group during a rebalance");
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            GroupLogMessages.LeaveFailed(_context.Logger, _group, error.Message);
        }
    }

    private void Drop(List<TopicPartition> partitions)
    {
        if (partitions.Count == 0)
            return;
        lock (_context.Subscription.Gate)
            _context.Subscription.Replace(_context.Subscription.Partitions().Except(partitions));
    }

    /// <summary>Handles a coordinator error indicating that this member was removed or must rejoin.</summary>
    private void OnMembershipError(ErrorCode code)
    {
        // A commit that is sent during a join carries the previous generation, and its response can be handled before the join's.
        // The join, or the first heartbeat after it, detects a real loss or another rebalance.
        if (code is ErrorCode.IllegalGeneration or ErrorCode.RebalanceInProgress && Volatile.Read(ref _join) is not null)
            return;
        if (code is ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration)
            _member.Reset(keepsMemberId: code == ErrorCode.IllegalGeneration);
        OnRejoinNeeded($"the coordinator returned {ErrorCodes.Name(code)}", wasLost: code != ErrorCode.RebalanceInProgress);
    }

    // The leader triggers a rebalance if partitions were added or topics were created or deleted.
    private void CheckMetadata()
    {
        var snapshot = _context.Cluster.Metadata.Current;
        if (snapshot.Version == _triedMetadataVersion || _join is not null)
            return;
        _triedMetadataVersion = snapshot.Version;
        if (_partitionsAtAssignment.Count > 0 || _groupTopics.Count > 0)
        {
            foreach (var topic in _groupTopics)
            {
                var count = snapshot.Topics.TryGetValue(topic, out var known) ? known.Partitions.Count : 0;
                if (count != _partitionsAtAssignment.GetValueOrDefault(topic))
                {
                    RequestRejoin($"the partitions of topic {topic} changed since the last assignment");
                    return;
                }
            }

            // As in the Java client, the leader tracks rack changes only if it has client.rack set.
            if (_options.ClientRack.Length > 0 && RacksChanged(Racks(snapshot, _groupTopics)))
            {
                RequestRejoin("the racks of replicas changed since the last assignment");
                return;
            }
        }

        bool subscriptionChanged;
        lock (_context.Subscription.Gate)
            subscriptionChanged = Current.IsMember && !_subscribedAtJoin.SetEquals(_context.Subscription.Topics);
        if (subscriptionChanged)
            RequestRejoin("the subscription changed");
    }

    private bool RacksChanged(Dictionary<TopicPartition, IReadOnlySet<string>> racks) =>
        racks.Count != _racksAtAssignment.Count
        || racks.Any(entry => !_racksAtAssignment.TryGetValue(entry.Key, out var before) || !before.SetEquals(entry.Value));

    private IEnumerable<string> TrackedTopics()
    {
        lock (_context.Subscription.Gate)
            return [.. _context.Subscription.Topics.Union(_groupTopics)];
    }
}
