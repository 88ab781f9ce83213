using Barnabas.Protocol.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Driver;

/// <content>Startup: loads the snapshots and the voter set, and checks that this node can join the quorum.</content>
public sealed partial class RaftDriver
{
    private void Load()
    {
        _disk.CreateDirectory(_options.LogDirectory);
        SnapshotFiles.DeleteLeftovers(_disk, _options.LogDirectory);
        _snapshots.Load();
        var latest = _snapshots.Latest;
        // Read first: the log may be the only intact copy.
        var snapshot = latest is { } newest ? ReadLatestSnapshot(newest) : null;
        // A crash can follow the download of a snapshot, and leave a log that is shorter or has diverged from it.
        if (latest is { } ahead && (ahead.Offset > _log.EndOffset || ahead.Epoch > _log.LastEpoch && _log.EndOffset > _log.StartOffset))
        {
            RaftDriverLogMessages.LogBehindSnapshot(_logger, ahead, _log.EndOffset);
            _log.TruncateFullyAndStartAt(ahead.Offset);
        }
        if (snapshot is { Id: var id })
        {
            var at = id == OffsetAndEpoch.Bootstrap ? VoterSetHistory.BootstrapOffset : id.Offset - 1;
            if (snapshot.KRaftVersion > 0)
                _history.AddVersion(at, snapshot.KRaftVersion);
            if (snapshot.Voters is { } voters)
                _history.AddVoters(at, voters);
        }
        if (_log.StartOffset > (latest?.Offset ?? 0))
        {
            throw new InvalidDataException(
                $"The metadata log in {_options.LogDirectory} starts at offset {_log.StartOffset}, but there is no snapshot of the records before it. "
                    + "Restore the newest .checkpoint file from a backup or from another node."
            );
        }
        ReadControlRecords(Math.Max(_log.StartOffset, latest?.Offset ?? 0));

        RaftDriverLogMessages.Opened(
            _logger,
            _options.NodeId,
            _log.StartOffset,
            _log.EndOffset,
            _snapshots.Count,
            latest?.ToString() ?? "none",
            _history.Latest.Voters.Count,
            _history.KRaftVersion
        );
        CheckForLostRecords();
        CheckQuorum();
        WarnIfStaticVotersDiffer();
        LoadElectionState();
    }

    private void ReadControlRecords(long from)
    {
        for (var offset = from; offset < _log.EndOffset; )
        {
            var bytes = _log.Read(offset, MaxReadBytes);
            if (bytes.IsEmpty)
                break;
            foreach (var batch in RecordBatches.EnumerateComplete(bytes))
            {
                if (batch.IsControl)
                {
                    foreach (var record in batch.Records(_decompression))
                        KRaftControl.Apply(record, record.Offset, _history);
                }
                offset = batch.NextOffset;
            }
        }
    }

    private void CheckQuorum()
    {
        var voters = _history.Latest;
        if (voters.Voters.Count == 0 && _options.BootstrapServers.Count == 0)
        {
            throw new RaftConfigurationException(
                "There is no quorum: set controller.quorum.voters or controller.quorum.bootstrap.servers, or format the directory with --standalone."
            );
        }
        if (voters.Voters.Count == 1 && voters.Voters.ContainsKey(_node.Self.Id) && !voters.IsVoter(_node.Self))
        {
            throw new RaftConfigurationException(
                $"Node {_node.Self.Id} is the quorum's voter with directory {voters.Voters[_node.Self.Id].Key.DirectoryId}, "
                    + $"but its metadata log is in directory {_node.Self.DirectoryId}."
            );
        }
    }
}
