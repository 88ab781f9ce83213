using Barnabas.Broker.Formation;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Raft;
using Barnabas.Raft.Quorum;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Cluster;

/// <summary>
/// Maintains this controller's entry in the voter set of a dynamic quorum (KIP-853). Updates the entry's endpoints, and joins the quorum if
/// controller.quorum.auto.join.enable is set. A node that formats its storage automatically also replaces an entry that has the directory id of its previous
/// disk. Runs as one background loop.
/// </summary>
internal sealed class QuorumMembership : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly MetadataNode _quorum;
    private readonly ControllerChannel _controller;
    private readonly VoterEndpointCheck _endpoints;
    private readonly string _clusterId;
    private readonly bool _joins;
    private readonly bool _isBroker;
    private readonly bool _replacesOwnVoter;
    private readonly TimeSpan _silenceBeforeEviction;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    // The voter that has this node's id, and when the leader of that epoch first described it.
    private (int Epoch, Uuid Directory, long Since)? _predecessor;
    private volatile bool _isReplacing;
    private bool _hasWarned;

    public QuorumMembership(
        BrokerConfig config,
        string clusterId,
        MetadataNode quorum,
        ControllerChannel controller,
        VoterEndpointCheck endpoints,
        TimeProvider time,
        ILogger logger
    )
    {
        _quorum = quorum;
        _controller = controller;
        _endpoints = endpoints;
        _clusterId = clusterId;
        _joins = config.GetBoolean("controller.quorum.auto.join.enable");
        _isBroker = config.IsBroker;
        _replacesOwnVoter = config.FormatsEmptyDirectories && !config.IsSet("controller.quorum.auto.join.enable");
        _silenceBeforeEviction = 2 * TimeSpan.FromMilliseconds(config.GetInt("controller.quorum.fetch.timeout.ms"));
        _time = time;
        _logger = logger;
        _running = BackgroundLoop.RunAsync("quorum membership", RunAsync, time, logger, _stopping.Token);
    }

    /// <summary>
    /// The reason why this controller is not a working voter yet, or null if it is a voter or an intentional observer. While the value is not null, losing
    /// another voter can cost the quorum its majority. Thread-safe.
    /// </summary>
    public string? NotReady
    {
        get
        {
            var (voters, self) = (_quorum.Raft.Describe().VoterNodes, _quorum.Raft.Self.Key);
            if (_quorum.Raft.KRaftVersion == 0 || voters.IsVoter(self))
                return null;
            if (voters.Voters.TryGetValue(self.Id, out var previous))
                return $"not a voter: the quorum lists this node with its previous directory {previous.Key.DirectoryId}";
            return _joins || _isReplacing ? "not a voter: joining the controller quorum" : null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        var (isSettled, caughtUp) = (false, _quorum.Loader.CaughtUp);
        // With auto-join, a removed voter joins again, as in Apache Kafka.
        while (!isSettled || _joins)
        {
            try
            {
                await Task.Delay(Interval, _time, _stopping.Token);

                // Until the log is replicated, the local voters are outdated or empty.
                if (caughtUp.IsCompleted && _quorum.Raft.LeaderAndEpoch is { LeaderId: not null } leader)
                    isSettled = _quorum.Raft.KRaftVersion == 0 || await CheckAsync(leader);
            }
            catch (KafkaException e)
            {
                // A leader election or another voter change is in progress. The next iteration retries.
                ClusterLogMessages.MembershipDelayed(_logger, e.Message);
            }
        }
    }

    /// <returns>Whether this controller's entry in the voter set is up to date.</returns>
    private async Task<bool> CheckAsync(LeaderAndEpoch leader)
    {
        var self = _quorum.Raft.Self;
        var known = _quorum.Raft.Describe().VoterNodes.Voters.GetValueOrDefault(self.Key.Id);
        if (known?.Key == self.Key && known.Endpoints.SequenceEqual(self.Endpoints))
            return true;
        // Earlier versions stored only the leader's directory id when a static quorum became dynamic.
        if (known is not null && (known.Key == self.Key || known.Key.DirectoryId == Uuid.Zero))
        {
            await UpdateAsync(self, leader);
            return false;
        }
        _isReplacing |= _replacesOwnVoter && known is not null;
        if (!_joins && !_isReplacing)
        {
            if (known is not null)
                FormationLogMessages.StaleVoter(_logger, self.Key.Id, known.Key.DirectoryId);
            return true;
        }
        // A combined node whose broker is not registered is either starting or decommissioned, and must not count toward the majority.
        if (_isBroker && _quorum.Loader.Image.Cluster.Broker(self.Key.Id) is null)
            return false;
        if (known is null)
            await JoinAsync(self);
        else if (await IsDownAsync(known.Key))
            await RemoveAsync(known.Key);
        return false;
    }

    /// <summary>
    /// Whether the existing voter that has this node's id has stopped fetching from the leader. That voter is removed only after it has stopped, so that two
    /// running nodes with the same id do not remove each other from the quorum.
    /// </summary>
    private async Task<bool> IsDownAsync(ReplicaKey voter)
    {
        var response = await _controller.SendAsync(PeerProbe.DescribeMetadataQuorum(), _stopping.Token);
        if (response.ErrorCode != ErrorCode.None)
            throw new KafkaException(response.ErrorCode);
        if (
            response.Topics is not [{ Partitions: [{ ErrorCode: ErrorCode.None } quorum] }]
            || quorum.CurrentVoters.Find(replica => replica.ReplicaId == voter.Id && replica.ReplicaDirectoryId == voter.DirectoryId) is not { } described
        )
            return false;
        if (_predecessor is not { } seen || (seen.Epoch, seen.Directory) != (quorum.LeaderEpoch, voter.DirectoryId))
            _predecessor = seen = (quorum.LeaderEpoch, voter.DirectoryId, _time.GetTimestamp());
        var watched = _time.GetElapsedTime(seen.Since);
        // The voter has not fetched in this epoch.
        if (described.LastFetchTimestamp < 0)
            return watched >= _silenceBeforeEviction;
        // The leader reports its current time as its own last fetch.
        if (quorum.CurrentVoters.Find(replica => replica.ReplicaId == quorum.LeaderId) is not { } leader)
            return false;
        if (leader.LastFetchTimestamp - described.LastFetchTimestamp >= _silenceBeforeEviction.TotalMilliseconds)
            return true;
        if (watched >= 2 * _silenceBeforeEviction && !_hasWarned)
        {
            FormationLogMessages.VoterIdInUse(_logger, voter.DirectoryId, voter.Id);
            _hasWarned = true;
        }
        return false;
    }

    private async Task RemoveAsync(ReplicaKey voter)
    {
        var request = new RemoveRaftVoterRequest
        {
            ClusterId = _clusterId,
            VoterId = voter.Id,
            VoterDirectoryId = voter.DirectoryId,
        };
        var removed = await _controller.SendAsync(request, _stopping.Token);
        if (removed.ErrorCode != ErrorCode.None)
            throw new KafkaException(removed.ErrorCode, removed.ErrorMessage ?? ErrorCodes.Message(removed.ErrorCode));
    }

    private async Task JoinAsync(Voter self)
    {
        var request = new AddRaftVoterRequest
        {
            ClusterId = _clusterId,
            VoterId = self.Key.Id,
            VoterDirectoryId = self.Key.DirectoryId,
            AckWhenCommitted = false,
        };
        foreach (var endpoint in self.Endpoints)
            request.Listeners.Add(
                new()
                {
                    Name = endpoint.Listener,
                    Host = endpoint.Host,
                    Port = (ushort)endpoint.Port,
                }
            );
        var added = await _controller.SendAsync(request, _stopping.Token);
        if (added.ErrorCode != ErrorCode.None)
            throw new KafkaException(added.ErrorCode, added.ErrorMessage ?? ErrorCodes.Message(added.ErrorCode));
        ClusterLogMessages.Joined(_logger, self.Key.Id);
    }

    private async Task UpdateAsync(Voter self, LeaderAndEpoch leader)
    {
        var request = new UpdateRaftVoterRequest
        {
            ClusterId = _clusterId,
            CurrentLeaderEpoch = leader.Epoch,
            VoterId = self.Key.Id,
            VoterDirectoryId = self.Key.DirectoryId,
            KRaftVersionFeature = new() { MinSupportedVersion = self.MinKRaftVersion, MaxSupportedVersion = self.MaxKRaftVersion },
        };
        foreach (var endpoint in self.Endpoints)
            request.Listeners.Add(
                new()
                {
                    Name = endpoint.Listener,
                    Host = endpoint.Host,
                    Port = (ushort)endpoint.Port,
                }
            );
        // The active controller's own request bypasses the API handler, which checks those of the other voters.
        await _endpoints.CheckAsync(request, _stopping.Token);
        var response = await _controller.SendAsync(request, _stopping.Token);
        if (response.ErrorCode != ErrorCode.None)
            throw new KafkaException(response.ErrorCode);
    }
}
