using Barnabas.Client.Groups;
using Barnabas.Client.Networking;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Distributed;

/// <summary>
/// This worker's membership in the group. One loop joins, revokes and calls the listener; it logs every error and rejoins, and only disposal ends it.
/// Other threads read immutable snapshots and request rejoins.
/// </summary>
internal sealed class WorkerCoordinator : IWorkerGroup, IClassicGroup
{
    // As in Apache Kafka's worker.
    private const int SyncRetries = 5;
    private static readonly TimeSpan StableTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FailureBackoff = TimeSpan.FromSeconds(1);

    private readonly WorkerGroupOptions _options;
    private readonly ClusterClient _cluster;
    private readonly IConfigStore _configs;
    private readonly ClassicGroupMember _member;
    private readonly RejoinRequests _rejoin;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private IWorkerGroupListener? _listener;
    private Task _loop = Task.CompletedTask;
    private volatile View _view;
    private volatile bool _isStayingOut;
    private volatile bool _isPreparingToJoin;
    private volatile string? _lastError;
    private ClusterConfigState _configAtJoin = ClusterConfigState.Empty;
    private GroupLeader? _leader;
    private long? _rejoinAtMs;
    private long? _awaitedOffset;
    private long _syncRetryAtMs;
    private int _syncFailures;
    private int _mismatches;

    /// <summary>Creates the coordinator, which owns the client. It sends nothing before <see cref="Start"/>.</summary>
    public WorkerCoordinator(WorkerGroupOptions options, ClusterClient cluster, IConfigStore configs, ILogger logger)
    {
        _options = options;
        _cluster = cluster;
        _configs = configs;
        _logger = logger;
        _view = new View(new WorkerAssignment(0, IsLeader: false, ConnectorsAndTasks.Empty, -1), null, options.Protocol, Placement.Empty);
        _member = new ClassicGroupMember(cluster, options.Group with { HeartbeatsWhileJoining = true }, this, logger);
        _rejoin = new RejoinRequests(cluster.Time);
    }

    /// <inheritdoc/>
    public WorkerAssignment Assignment => _view.Assignment;

    /// <inheritdoc/>
    public string? Problem =>
        _isStayingOut
            ? "The worker could not read the config topic within worker.sync.timeout.ms, and has left the group for worker.unsync.backoff.ms."
                + (ConfigProblem is { } cause ? $" {cause}" : "")
        : _lastError is { } error ? $"The worker cannot join the group: {error}"
        : _listener is not null && HasSessionExpired ? "The group coordinator has been unreachable for longer than session.timeout.ms."
        : ConfigProblem;

    /// <inheritdoc/>
    public bool IsLeader => Assignment.IsLeader;

    private string? ConfigProblem => (_configs as KafkaConfigStore)?.Problem;

    /// <inheritdoc/>
    public string? LeaderUrl => _view.Received?.LeaderUrl;

    /// <inheritdoc/>
    public bool SignsRequests => _view.Version >= ConnectProtocol.Sessioned;

    string IClassicGroup.ProtocolType => ConnectProtocol.ProtocolType;

    private bool HasSessionExpired => _member.SinceLastHeartbeat > _options.Group.SessionTimeout;

    private long NowMs => _cluster.Time.GetTimestamp() / (_cluster.Time.TimestampFrequency / 1000);

    /// <inheritdoc/>
    public string? OwnerUrl(string connector) => _view.Placement.Connectors.GetValueOrDefault(connector);

    /// <inheritdoc/>
    public string? OwnerUrl(ConnectorTaskId task) => _view.Placement.Tasks.GetValueOrDefault(task);

    /// <inheritdoc/>
    public void Start(IWorkerGroupListener listener)
    {
        _member.StartHeartbeats(_stopping.Token);
        _listener = listener;
        _loop = RunAsync();
    }

    /// <inheritdoc/>
    public async Task AwaitStableAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _rejoin.Stable.Joined().WaitAsync(StableTimeout, _cluster.Time, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new RestException(409, "Cannot complete request momentarily due to stale configuration (typically caused by a concurrent config change)");
        }
    }

    /// <inheritdoc/>
    public void RequestRejoin(string reason) => _rejoin.Add(reason);

    /// <summary>Leaves the group. Called after the herder has stopped this worker's connectors and tasks.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelLaterAsync();
        await _loop;
        await _member.HeartbeatsEndedAsync();
        await LeaveAsync("the worker is stopping");
        await _cluster.DisposeAsync();
    }

    IReadOnlyList<KeyValuePair<string, byte[]>> IClassicGroup.Protocols(Generation current)
    {
        var view = _view;
        var holds = view.Received is { } received ? received with { Assigned = view.Work, Revoked = ConnectorsAndTasks.Empty, DelayMs = 0 } : null;
        return ConnectProtocol.SupportedProtocols(new WorkerState(_options.Url, _configAtJoin.Offset, holds), _options.Protocol);
    }

    async ValueTask<IReadOnlyDictionary<string, byte[]>> IClassicGroup.AssignAsync(JoinGroupResponse joined, CancellationToken cancellationToken)
    {
        var version = ConnectProtocol.VersionOf(joined.ProtocolName);
        var members = joined.Members.ToDictionary(member => member.MemberId, member => ConnectProtocol.ReadState(member.Metadata));
        var newest = members.Values.Max(member => member.ConfigOffset);
        var config =
            _configAtJoin.Offset >= newest ? _configAtJoin
            : await CatchUpAsync(newest) ? _configs.State
            : null;
        _leader ??= new GroupLeader(_options.MaxDelayMs);
        return _leader
            .Assign(joined.Leader, version, members, config, NowMs)
            .ToDictionary(member => member.Key, member => ConnectProtocol.WriteAssignment(member.Value, version));
    }

    void IClassicGroup.OnFollowing() => _leader = null;

    bool IClassicGroup.IsOverdue() => false;

    // The worker keeps its work and reports it when it rejoins. The leader revokes what has been assigned to others in the meantime.
    void IClassicGroup.OnRejoinNeeded(string reason, bool wasLost)
    {
        if (!_isPreparingToJoin)
            RequestRejoin(reason);
    }

    void IClassicGroup.OnFailed(Exception error)
    {
        CoordinatorLogMessages.RebalanceFailed(_logger, _options.Group.GroupId, error.Message, error);
        RequestRejoin("a heartbeat failed");
    }

    private async Task RunAsync()
    {
        OneThread.LeaveCallersContext();
        await Task.Yield();
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await RebalanceAsync(await WaitForRejoinAsync());
                _lastError = null;
            }
            catch (Exception error)
            {
                if (_stopping.IsCancellationRequested)
                    return;
                CoordinatorLogMessages.RebalanceFailed(_logger, _options.Group.GroupId, error.Message, error);
                _lastError = error.Message;
                RequestRejoin("the last rebalance failed");
                await Task.Delay(FailureBackoff, _cluster.Time, _stopping.Token).Ended();
            }
        }
    }

    private async Task<string> WaitForRejoinAsync()
    {
        while (true)
        {
            if (MustGiveUpWork)
                await GiveUpWorkAsync();
            if (_rejoinAtMs <= NowMs)
                RequestRejoin("the scheduled rebalance is due");
            if (_awaitedOffset <= _configs.State.Offset)
                RequestRejoin("the worker has caught up with the config topic");
            if (_rejoin.Take() is { } reason)
                return reason;
            var wait = UntilSessionCheck();
            if (_rejoinAtMs - NowMs is { } left && left < wait.TotalMilliseconds)
                wait = TimeSpan.FromMilliseconds(Math.Max(1, left));
            await _rejoin.WaitAsync(wait, _stopping.Token);
        }
    }

    private async Task RebalanceAsync(string reason)
    {
        (_rejoinAtMs, _awaitedOffset, _isPreparingToJoin) = (null, null, true);
        try
        {
            DropLostLeadership();
            if (_view.Version == ConnectProtocol.Eager)
                await RevokeAsync(_view.With(ConnectorsAndTasks.Empty), _view.Work);
            _configAtJoin = await _listener!.OnJoiningAsync().Joined().WaitAsync(_stopping.Token);
        }
        finally
        {
            _isPreparingToJoin = false;
        }

        if (await JoinAsync(reason) is { } outcome)
            await ApplyAsync(outcome);
    }

    // Returns null if the session expired first. The join is cancelled then, because it would report work that is being stopped.
    private async Task<JoinOutcome?> JoinAsync(string reason)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        var join = _member.JoinAsync(reason, endsWhenLost: false, cancellation.Token);
        try
        {
            while (!MustGiveUpWork)
            {
                await ((Task)join).WaitAsync(UntilSessionCheck(), _cluster.Time).Ended();
                if (join.IsCompleted)
                    return await join;
                DropLostLeadership();
            }
        }
        finally
        {
            if (!join.IsCompleted)
                await cancellation.CancelLaterAsync();
            await join.Ended();
        }

        await GiveUpWorkAsync();
        return null;
    }

    private async Task ApplyAsync(JoinOutcome outcome)
    {
        var received = ConnectProtocol.ReadAssignment(outcome.Assignment ?? throw new ConnectException("The leader sent no assignment."));
        var version = ConnectProtocol.VersionOf(outcome.Protocol);
        var isLeader = received.Leader == _member.Current.MemberId;
        var placement = isLeader && _leader is not null ? _leader.Placement : Placement.Empty;

        // The worker still holds work if the group has just switched to the eager protocol.
        var revoked = version == ConnectProtocol.Eager ? _view.Work : received.Revoked;
        var kept = _view.Work.Without(revoked);
        var assignment = new WorkerAssignment(outcome.GenerationId, isLeader, kept, Assignment.ConfigOffset) { Lost = placement.Lost };
        var view = new View(assignment, received, version, placement);
        var receivedAtMs = NowMs;
        if (!revoked.IsEmpty || _configs.State.Offset < received.ConfigOffset)
            await RevokeAsync(view, revoked);
        if (!await CatchUpAsync(received.ConfigOffset))
        {
            await BackOffAsync(received.ConfigOffset);
            return;
        }

        _syncFailures = 0;
        if (received.IsFailed)
        {
            CoordinatorLogMessages.ConfigMismatch(_logger, outcome.GenerationId, received.ConfigOffset);
            Publish(view);
            if (_mismatches++ > 0)
                await Task.Delay(_cluster.RetryBackoff.After(_mismatches), _cluster.Time, _stopping.Token);
            RequestRejoin("a member joined with an outdated configuration");
            return;
        }

        var work = kept.And(received.Assigned);
        CoordinatorLogMessages.Assigned(_logger, outcome.GenerationId, ConnectProtocol.NameOf(version), received.LeaderUrl, work, revoked, received.DelayMs);
        _mismatches = 0;
        _rejoinAtMs = received.DelayMs > 0 ? receivedAtMs + received.DelayMs : null;
        if (!received.Revoked.IsEmpty)
            RequestRejoin("the revoked work has stopped");
        Publish(view with { Assignment = assignment with { Work = work, ConfigOffset = received.ConfigOffset } });
        _rejoin.Settle();
    }

    // A read to the end suffices even below the offset, because compaction can remove tombstones from the end of the topic.
    private async Task<bool> CatchUpAsync(long offset)
    {
        if (_configs.State.Offset >= offset)
            return true;
        using var timeout = new CancellationTokenSource(_options.SyncTimeout, _cluster.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping.Token);
        try
        {
            await _configs.RefreshAsync(linked.Token);
            return true;
        }
        catch (Exception error) when (error is OperationCanceledException or ConnectException && !_stopping.IsCancellationRequested)
        {
            // The store has logged the cause.
            return _configs.State.Offset >= offset;
        }
    }

    // A worker that cannot read the config topic keeps its work during the retries, and then leaves the group.
    private async Task BackOffAsync(long offset)
    {
        // Other members may start rebalances during the backoff. Those do not count as retries.
        if (_syncFailures > 0 && NowMs < _syncRetryAtMs)
        {
            (_rejoinAtMs, _awaitedOffset) = (_syncRetryAtMs, offset);
            return;
        }

        if (_syncFailures < SyncRetries)
        {
            var backoffMs = _options.MaxDelayMs / 10 / (SyncRetries - _syncFailures++);
            CoordinatorLogMessages.SyncTimedOut(_logger, _options.SyncTimeout, backoffMs);
            _syncRetryAtMs = NowMs + backoffMs;
            (_rejoinAtMs, _awaitedOffset) = (_syncRetryAtMs, offset);
            return;
        }

        CoordinatorLogMessages.Unsynchronized(_logger, _options.Group.GroupId, _options.SyncTimeout, _options.UnsyncBackoff);
        (_syncFailures, _isStayingOut) = (0, true);
        try
        {
            await RevokeAsync(_view.Outside(), _view.Work);
            await LeaveAsync("taking too long to read the log");
            _member.Reset(keepsMemberId: false);
            await Task.Delay(_options.UnsyncBackoff, _cluster.Time, _stopping.Token);
        }
        finally
        {
            _isStayingOut = false;
        }

        RequestRejoin("worker.unsync.backoff.ms has passed");
    }

    // The coordinator may have removed this worker, so other workers may start its work.
    private bool MustGiveUpWork => HasSessionExpired && _view.Received is not null;

    private async Task GiveUpWorkAsync()
    {
        CoordinatorLogMessages.SessionLost(_logger, _options.Group.GroupId, _options.Group.SessionTimeout, _view.Work);
        RequestRejoin("the coordinator was unreachable for the session timeout");
        await RevokeAsync(_view.Outside(), _view.Work);
    }

    private TimeSpan UntilSessionCheck()
    {
        var left = _options.Group.SessionTimeout - _member.SinceLastHeartbeat + TimeSpan.FromMilliseconds(1);
        return left >= TimeSpan.FromMilliseconds(1) && left < _options.Group.HeartbeatInterval ? left : _options.Group.HeartbeatInterval;
    }

    private void DropLostLeadership()
    {
        if (IsLeader && _view.Received?.Leader != _member.Current.MemberId)
            Publish(_view.AsFollower());
    }

    private async Task RevokeAsync(View next, ConnectorsAndTasks revoked)
    {
        Publish(next);
        if (!revoked.IsEmpty)
            await _listener!.OnRevokedAsync(revoked.Connectors, revoked.Tasks).Joined().WaitAsync(_stopping.Token);
    }

    private void Publish(View view)
    {
        _view = view;
        _listener!.OnAssigned();
    }

    private async Task LeaveAsync(string reason)
    {
        using var timeout = new CancellationTokenSource(LeaveTimeout, _cluster.Time);
        await _member.LeaveAsync(reason, timeout.Token);
    }

    /// <summary>This worker's view of the group. Immutable.</summary>
    /// <param name="Assignment">The snapshot for the herder.</param>
    /// <param name="Received">The leader's last message; null outside the group.</param>
    /// <param name="Version">The version of the group's protocol.</param>
    /// <param name="Placement">Empty unless this worker is the leader.</param>
    private sealed record View(WorkerAssignment Assignment, ConnectAssignment? Received, short Version, Placement Placement)
    {
        public ConnectorsAndTasks Work => Assignment.Work!;

        public View With(ConnectorsAndTasks work) => this with { Assignment = Assignment with { Work = work } };

        public View AsFollower() =>
            this with
            {
                Assignment = Assignment with { IsLeader = false, Lost = ConnectorsAndTasks.Empty },
                Placement = Placement.Empty,
            };

        public View Outside() => AsFollower().With(ConnectorsAndTasks.Empty) with { Received = null };
    }
}
