using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;

namespace Barnabas.Raft.Driver;

/// <content>The follower's fetch loop. One fetch is in flight; its records are appended, flushed and acknowledged by the next fetch.</content>
public sealed partial class RaftDriver
{
    private const int MaxFetchWaitMs = 500;

    // Identifies the current fetch or backoff. Responses from earlier rounds are ignored.
    private int _fetchRound;
    private bool _isFetching;

    // A node that does not start elections has to ask the others when its leader fails.
    private bool _hasLeaderFailed;
    private bool _isCorruptionReported;

    // The last fetch error, so that a repeated error is logged only once.
    private ErrorCode _lastFetchError;

    private long _leaderHeardAtMs = -1;

    /// <summary>The time since this node last fetched from the leader or was the leader; null if it never has. Thread-safe.</summary>
    public TimeSpan? TimeSinceQuorumContact =>
        LeaderAndEpoch.LeaderId == _options.NodeId ? TimeSpan.Zero
        : Volatile.Read(ref _leaderHeardAtMs) is >= 0 and var heard ? TimeSpan.FromMilliseconds(NowMs - heard)
        : null;

    /// <summary>Abandons the in-flight fetch, which may never complete, and starts fetching from the current leader.</summary>
    private void RestartFetching()
    {
        _fetchRound++;
        _isFetching = false;
        _hasLeaderFailed = false;
        _isCompared = false;
        Follow();
    }

    private void Follow()
    {
        if (_isFetching || _node.Role is not (RaftRole.Follower or RaftRole.Unattached))
            return;
        var leader = _node.Role == RaftRole.Follower ? EndpointOf(_node.LeaderId!.Value) : null;
        var other = leader is null || _hasLeaderFailed && (!_node.IsVoter || _node.IsMissingRecords) ? NextBootstrapServer() : null;
        if ((other ?? leader) is not { } server)
            return;
        _isFetching = true;
        var (round, epoch) = (++_fetchRound, _node.Epoch);
        SendRequest(server, FetchRequest(epoch), _options.RequestTimeout, OnResponse);

        void OnResponse(FetchResponse? response, KafkaException? error)
        {
            if (round != _fetchRound)
                return;
            if (response is not null && TryStartComparison(server, response, epoch, OnResponse))
                return;
            var isAnswered = response is not null && HandleFetchResponse(response, epoch);
            // A leader change or a snapshot download has superseded this round.
            if (round != _fetchRound)
                return;
            _hasLeaderFailed = !isAnswered && other is null;
            if (!isAnswered)
            {
                Pause(error, other is null ? epoch : null);
                return;
            }
            _isFetching = false;
            Follow();
        }
    }

    private void Pause(KafkaException? error, int? epochOfLeader)
    {
        var round = ++_fetchRound;
        if (error is not null)
            _isCompared = false;
        if (error is PeerGoneException && epochOfLeader is { } epoch)
            ExecuteActions(_node.LeaderLost(epoch));
        _loop.PostDelayed(_isFull || _isCorruptionReported ? DiskFullBackoff : _options.RetryBackoff, () =>
        {
            if (round != _fetchRound)
                return;
            _isFetching = false;
            Follow();
        });
    }

    private FetchRequest FetchRequest(int epoch)
    {
        var request = new FetchRequest
        {
            ClusterId = _options.ClusterId,
            MaxWaitMs = MaxFetchWaitMs,
            MinBytes = 0,
            MaxBytes = MaxReadBytes,
        };
        request.ReplicaState.ReplicaId = _options.NodeId;
        request.Topics.Add(
            new()
            {
                Topic = Topic,
                TopicId = TopicId,
                Partitions =
                [
                    new()
                    {
                        CurrentLeaderEpoch = epoch,
                        FetchOffset = _log.EndOffset,
                        LastFetchedEpoch = LastEpoch,
                        PartitionMaxBytes = MaxReadBytes,
                        ReplicaDirectoryId = _options.DirectoryId,
                        HighWatermark = _leader.HighWatermark ?? -1,
                    },
                ],
            }
        );
        return request;
    }

    /// <returns>False if the next fetch must back off.</returns>
    private bool HandleFetchResponse(FetchResponse response, int epoch)
    {
        if (response.ErrorCode != ErrorCode.None)
        {
            if (response.ErrorCode == _lastFetchError)
                return false;
            if (response.ErrorCode == ErrorCode.InconsistentClusterId)
                RaftDriverLogMessages.OtherCluster(_logger, _options.ClusterId);
            else
                RaftDriverLogMessages.FetchRefused(_logger, response.ErrorCode);
            _lastFetchError = response.ErrorCode;
            return false;
        }
        _lastFetchError = ErrorCode.None;
        if (response.Responses is not [{ Partitions: [var partition] }])
            return false;
        foreach (var node in response.NodeEndpoints)
            Learn(node.NodeId, node.Host, node.Port);
        var leader = partition.CurrentLeader;
        if (leader.LeaderEpoch >= _node.Epoch)
            WarnIfAddressIsUnknown(leader.LeaderId);
        if (leader.LeaderEpoch > _node.Epoch || (leader.LeaderEpoch == _node.Epoch && _node.LeaderId is null && leader.LeaderId >= 0))
        {
            ExecuteActions(_node.ObserveEpoch(leader.LeaderEpoch, leader.LeaderId < 0 ? null : leader.LeaderId));
            return _node.LeaderId is not null;
        }
        if (partition.ErrorCode != ErrorCode.None || epoch != _node.Epoch || _node.Role is not (RaftRole.Follower or RaftRole.Prospective))
            return false;
        ExecuteActions(_node.LeaderHeard(epoch));
        Volatile.Write(ref _leaderHeardAtMs, NowMs);
        if (partition.DivergingEpoch.Epoch >= 0)
            Truncate(new OffsetAndEpoch(partition.DivergingEpoch.EndOffset, partition.DivergingEpoch.Epoch));
        else if (partition.SnapshotId.Epoch >= 0)
            return TryDownload(new OffsetAndEpoch(partition.SnapshotId.EndOffset, partition.SnapshotId.Epoch), epoch);
        else
            return TryAppend(partition.Records ?? default, epoch, partition.HighWatermark);
        return true;
    }

    /// <returns>False if the disk is full or the records are corrupt.</returns>
    private bool TryAppend(ReadOnlyMemory<byte> records, int epoch, long highWatermark)
    {
        var (from, size) = (_log.EndOffset, 0);
        try
        {
            foreach (var batch in RecordBatches.EnumerateComplete(records))
            {
                // A deposed leader may return records that it replicated from a newer leader.
                if (batch.PartitionLeaderEpoch > epoch)
                    break;
                batch.EnsureValid();
                size += batch.SizeInBytes;
            }
        }
        catch (Exception e) when (e is CorruptRecordException or InvalidRecordException)
        {
            ReportCorruptResponse(e);
            return false;
        }
        _isCorruptionReported = false;
        if (size > 0)
        {
            if (!CanWrite())
                return false;
            try
            {
                _log.AppendAsFollower(records[..size], epoch);
            }
            catch (Exception e) when (e.IsDiskFull())
            {
                BecomeFull(e);
                // An append that spans segments may have written its first batches.
                if (_log.EndOffset == from)
                    return false;
            }
            // The next fetch acknowledges that all records below its offset are durable.
            if (_node.IsVoter)
                _log.Flush();
            ReadControlRecords(from);
            ExecuteActions(_node.ChangeVoters(_history.Latest));
        }
        if (highWatermark > _leader.ReportedHighWatermark)
            _leader = _leader with { ReportedHighWatermark = highWatermark };
        ExecuteActions(_node.LeaderCommitted(highWatermark, _log.EndOffset));
        return true;
    }

    /// <summary>The offset to which the log must be truncated if the leader's log ends an epoch at this point.</summary>
    private long TruncationOffset(OffsetAndEpoch diverging) =>
        _log.EndOffsetFor(diverging.Epoch) is not { } own ? _log.StartOffset
        : own.Epoch == diverging.Epoch ? Math.Min(own.Offset, diverging.Offset)
        : own.Offset;

    /// <summary>Truncates the records from a previous leader that the new leader does not have.</summary>
    private void Truncate(OffsetAndEpoch diverging)
    {
        var end = TruncationOffset(diverging);
        _isCompared = false;
        if (end < (_leader.HighWatermark ?? 0))
            throw new InvalidDataException(
                $"The leader's log ends epoch {diverging.Epoch} at offset {diverging.Offset}, but records up to {_leader.HighWatermark} are committed here."
            );
        RaftDriverLogMessages.Truncating(_logger, _log.EndOffset, end, diverging.Epoch);
        _log.TruncateTo(end);
        _history.TruncateTo(end);
        ExecuteActions(_node.ChangeVoters(_history.Latest));
    }

    /// <summary>Downloads a snapshot in chunks, then restarts the log at the snapshot's end offset.</summary>
    /// <returns>False if the disk is full.</returns>
    private bool TryDownload(OffsetAndEpoch id, int epoch)
    {
        SnapshotDownload download;
        try
        {
            download = new SnapshotDownload(_disk, _snapshots.PathOf(id), id, _fetchRound);
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            BecomeFull(e);
            return false;
        }
        if (!_isCorruptionReported)
            RaftDriverLogMessages.Downloading(_logger, id, _log.EndOffset);
        _isFetching = true;
        FetchPiece(download, epoch, ++_fetchRound);
        return true;
    }

    private void ReportCorruptResponse(Exception cause)
    {
        if (!_isCorruptionReported)
            RaftRecoveryLogMessages.CorruptResponse(_logger, _node.LeaderId, cause.Message);
        _isCorruptionReported = true;
    }

    private void FetchPiece(SnapshotDownload download, int epoch, int round)
    {
        if (round != _fetchRound || epoch != _node.Epoch || _node.LeaderId is not { } leader || EndpointOf(leader) is not { } server)
        {
            download.Dispose();
            return;
        }
        var request = new FetchSnapshotRequest
        {
            ClusterId = _options.ClusterId,
            ReplicaId = _options.NodeId,
            MaxBytes = MaxReadBytes,
        };
        var partition = new FetchSnapshotRequest.PartitionSnapshot
        {
            Partition = 0,
            CurrentLeaderEpoch = epoch,
            Position = download.Position,
            ReplicaDirectoryId = _options.DirectoryId,
        };
        (partition.SnapshotId.EndOffset, partition.SnapshotId.Epoch) = (download.Id.Offset, download.Id.Epoch);
        request.Topics.Add(new() { Name = Topic, Partitions = [partition] });
        SendRequest(server, request, _options.RequestTimeout, (response, error) =>
        {
            if (
                round == _fetchRound
                && response is { ErrorCode: ErrorCode.None, Topics: [{ Partitions: [{ ErrorCode: ErrorCode.None } piece] }] }
                && piece.Position == download.Position
            )
            {
                ExecuteActions(_node.LeaderHeard(epoch));
                try
                {
                    download.Write(piece.UnalignedRecords.GetValueOrDefault().Span);
                    if (download.Position < piece.Size)
                    {
                        FetchPiece(download, epoch, round);
                        return;
                    }
                    if (TryFinish(download) is { } snapshot)
                    {
                        BeginAt(snapshot);
                        RestartFetching();
                        return;
                    }
                }
                catch (Exception e) when (e.IsDiskFull())
                {
                    BecomeFull(e);
                }
            }
            download.Dispose();
            if (round == _fetchRound)
                Pause(error, epoch);
        });
    }

    private SnapshotReader? TryFinish(SnapshotDownload download)
    {
        try
        {
            return download.Finish(_decompression);
        }
        catch (InvalidDataException e)
        {
            ReportCorruptResponse(e);
            return null;
        }
    }

    private void BeginAt(SnapshotReader snapshot)
    {
        var id = snapshot.Id;
        _isCorruptionReported = false;
        _log.TruncateFullyAndStartAt(id.Offset);
        _snapshots.Add(id, snapshot.SizeInBytes);
        _history.StartAt(id.Offset - 1, snapshot.KRaftVersion, snapshot.Voters);
        ExecuteActions(_node.ChangeVoters(_history.Latest));
        ExecuteActions(_node.LeaderCommitted(id.Offset, id.Offset));
    }
}
