using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Executes Raft actions synchronously on the Raft thread. The caller must tolerate re-entrancy: a leader change restarts the fetch loop before the call
/// returns. Even with an empty list of actions, the call starts a fetch if one is due.
/// </summary>
internal delegate void ActionExecutor(IReadOnlyList<RaftAction> actions);

/// <content>Executes the state machine's actions and writes the leader's batches, on the Raft thread.</content>
public sealed partial class RaftDriver
{
    private void Initialize()
    {
        try
        {
            var lastEpoch = _storage.LastEpoch;
            // Flush any records that the previous run left unflushed before acknowledging anything.
            _storage.Log.Flush();
            ExecuteActions(_node.Initialize(_stateStore.State, lastEpoch, _storage.VoterHistory.Latest));
        }
        catch (Exception e)
        {
            RaftDriverLogMessages.Failed(_logger, e);
            throw;
        }
    }

    /// <summary>Executes the state machine's actions, then notifies listeners and waiting fetches.</summary>
    /// <param name="actions">The actions.</param>
    /// <param name="written">The batches just written, which caught-up listeners receive directly.</param>
    private void ExecuteActions(IReadOnlyList<RaftAction> actions, List<CommittedBatch>? written = null)
    {
        var hasEpochFailed = false;
        foreach (var action in actions)
        {
            FailurePoint.Reach("raft.action");
            // Unlike a switch statement, a switch expression fails to compile if a case is missing.
            Action execute = action switch
            {
                RaftAction.Persist persist => () => _stateStore.Save(persist.State),
                RaftAction.StartEpoch start => () => hasEpochFailed = !TryStartEpoch(start),
                RaftAction.AdvanceHighWatermark advance => () => AdvanceHighWatermark(advance.Offset, written),
                RaftAction.LeaderChanged changed => () => OnLeaderChanged(changed.Leader),
                RaftAction.AwaitElection wait => () => _electionTimer.Reset(wait),
                RaftAction.RequestVotes election => () => _voteRequester.RequestVotes(election),
            };
            execute();
            if (hasEpochFailed)
            {
                _leadership.Resign();
                return;
            }
        }
        _fetcher.MaybeFetch();
    }

    private void AdvanceHighWatermark(long offset, List<CommittedBatch>? written)
    {
        _storage.Log.UpdateHighWatermark(offset);
        _recovery.RecordCommitted(offset);
        _status.SetHighWatermark(offset);
        Metrics.OnCommitted(offset);
        _listeners.NotifyAll(written);
        _fetchHandler.CompleteDelayedFetches(all: false);
        // A leader that was removed from the voter set resigns once the removal is committed.
        if (_node.Role == RaftRole.Leader && !_node.IsVoter && _storage.VoterHistory.LatestOffset < offset)
            _ = ResignAsync();
    }

    private void OnLeaderChanged(LeaderAndEpoch leader)
    {
        RaftDriverLogMessages.LeaderChanged(_logger, leader.LeaderId is { } id ? $"{id}" : "unknown", leader.Epoch);
        _appends.ChangeLeader(leader);
        Metrics.OnLeaderChanged();
        _fetchHandler.CompleteDelayedFetches(all: true);
        _listeners.NotifyAll();
        if (leader.IsLeader(_options.NodeId))
            _leadership.StartQuorumChecks();
        else
            _fetcher.Restart();
    }

    /// <returns>False if the disk is full.</returns>
    private bool TryStartEpoch(RaftAction.StartEpoch start)
    {
        _electionTimer.Cancel();
        if (_stateStore.IsDiskFull)
            return false;
        var baseOffset = _storage.Log.EndOffset;
        var voters = _storage.VoterHistory.Latest;
        var version = _storage.VoterHistory.KRaftVersion;
        var isBootstrap = _storage.VoterHistory.LatestIsBootstrap;
        List<(ControlRecordType, ReadOnlyMemory<byte>)> records = [KRaftControl.LeaderChangeRecord(_node.Self.Id, voters, start.GrantingVoters)];
        // Copy the voters from the bootstrap snapshot to the log, so that they are replicated.
        if (isBootstrap)
            records.AddRange([KRaftControl.KRaftVersionRecord(version), KRaftControl.VotersRecord(voters)]);
        try
        {
            _storage.Log.Append(RaftBatch.Control(baseOffset, start.Epoch, _time.GetUtcNow().ToUnixTimeMilliseconds(), records), start.Epoch);
        }
        catch (Exception e) when (e.IsDiskFull())
        {
            _stateStore.MarkDiskFull(e);
            return false;
        }
        if (isBootstrap)
        {
            _storage.VoterHistory.AddVersion(baseOffset + 1, version);
            _storage.VoterHistory.AddVoters(baseOffset + 2, voters);
        }
        _storage.Log.Flush();
        _node.EpochStarted(baseOffset);
        ExecuteActions(_node.Flushed(_storage.Log.EndOffset));
        return true;
    }

    private void DrainAppends()
    {
        var appends = _appends.TakeAll();
        try
        {
            var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
            List<CommittedBatch> written = new(appends.Count);
            foreach (var append in appends)
            {
                // Offsets were assigned in this order, and there is no other writer while this node is the leader.
                var bytes = append.Build(now);
                Metrics.OnAppending(append.BaseOffset, append.LastOffset);
                _storage.Log.Append(bytes, append.Epoch);
                FailurePoint.Reach("raft.append.written");
                if (append is PendingAppend.Voters change)
                    ApplyVoterChange(change);
                var records = append is PendingAppend.Data data ? data.Records : [];
                written.Add(new CommittedBatch(append.BaseOffset, append.LastOffset, append.Epoch, now, bytes.Length, records));
            }
            if (written.Count == 0)
                return;
            _storage.Log.Flush();
            FailurePoint.Reach("raft.append.flushed");
            ExecuteActions(_node.Flushed(_storage.Log.EndOffset), written);
            // Send the uncommitted records to the followers; their next fetches commit them.
            _fetchHandler.CompleteDelayedFetches(all: false);
        }
        catch (Exception e) when (e.IsDiskFull())
        {
            _stateStore.MarkDiskFull(e);
            // Resign immediately, because later batches have already been assigned offsets.
            _leadership.Resign();
        }
        catch (Exception e)
        {
            RaftDriverLogMessages.Failed(_logger, e);
            throw;
        }
    }

    private void ApplyVoterChange(PendingAppend.Voters change)
    {
        var wasOnlyVoter = _node.Voters.IsOnlyVoter(_node.Self);
        if (change.KRaftVersion is { } version)
            _storage.VoterHistory.AddVersion(change.BaseOffset, version);
        _storage.VoterHistory.AddVoters(change.LastOffset, change.Set);
        ExecuteActions(_node.ChangeVoters(change.Set));
        // A sole voter runs no quorum check, so start it now.
        if (wasOnlyVoter)
            _leadership.StartQuorumChecks();
        RaftDriverLogMessages.VotersChanged(_logger, change.Set.Voters.Count, _storage.VoterHistory.KRaftVersion, change.LastOffset);
    }
}
