using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;

namespace Barnabas.Raft.Driver;

/// <content>
/// Damaged files. The only voter refuses to start. Any other node fetches lost records again, and meanwhile votes as if it still had them, so that
/// it cannot help elect a leader without them.
/// </content>
public sealed partial class RaftDriver
{
    /// <summary>Whether this node has lost records of its log and has yet to fetch them. The voters that it knows may be outdated meanwhile.</summary>
    public bool IsMissingRecords => _node.IsMissingRecords;

    /// <summary>Whether <see cref="Start"/> would begin a new metadata log without asking any other node.</summary>
    public bool IsOnlyVoterWithEmptyLog => _log.EndOffset == 0 && !IsMissingRecords && _history.Latest.IsOnlyVoter(_node.Self);

    private OffsetAndEpoch LogEnd => new(_log.EndOffset, LastEpoch);

    private static bool HasConfiguredPeers(RaftOptions options) => options.Endpoints.Count == 0 || options.StaticVoters.Voters.Count > 1;

    private SnapshotReader ReadLatestSnapshot(OffsetAndEpoch id)
    {
        try
        {
            return _snapshots.Read(id);
        }
        catch (InvalidDataException e)
        {
            var isRedundant = id != OffsetAndEpoch.Bootstrap && _log.EndOffset >= id.Offset && _log.StartOffset <= (_snapshots.Before(id)?.Offset ?? 0);
            var remedy = isRedundant
                ? "The log still has its records: move the file out of the directory and restart."
                : "Restore it from a backup, or replace it with the newest snapshot of another node.";
            throw new InvalidDataException($"The metadata snapshot is corrupt. {e.Message.TrimEnd('.')}. {remedy}");
        }
    }

    private void CheckForLostRecords()
    {
        if (LogEnd >= _log.RequiredEnd)
            return;
        var path = Path.Combine(_options.LogDirectory, CommittedOffsetFile.FileName);
        if (!_log.HadPeers && !HasConfiguredPeers(_options))
        {
            throw new InvalidDataException(
                $"The metadata log in {_options.LogDirectory} ends at offset {_log.EndOffset}, but records up to offset {_log.RequiredEnd.Offset} were "
                    + $"committed: a segment file is truncated or missing. Restore it from a backup. To accept the loss instead, delete {path}."
            );
        }
        _node.IsMissingRecords = true;
        RaftRecoveryLogMessages.RecordsLost(_logger, _options.NodeId, _log.EndOffset, _log.RequiredEnd.Offset, path);
    }

    private void RecordCommitted(long highWatermark)
    {
        if (_node.IsMissingRecords)
        {
            if (LogEnd < _log.RequiredEnd)
                return;
            _log.Flush();
            _node.IsMissingRecords = false;
            RaftRecoveryLogMessages.RecordsRestored(_logger, _options.NodeId);
        }
        // After a restart, the first high watermark can be lower than the recorded one.
        if (highWatermark >= _log.RequiredEnd.Offset)
            _log.RecordCommitted(highWatermark, hasPeers: !_history.Latest.IsOnlyVoter(_node.Self));
    }

    private void LoadElectionState()
    {
        var path = Path.Combine(_options.LogDirectory, ElectionState.FileName);
        if (!_disk.FileExists(path))
            return;
        try
        {
            _electionState = ElectionState.FromJson(_disk.ReadAllBytes(path));
        }
        catch (InvalidDataException e)
        {
            if (_options.Endpoints.Count > 0 && (_node.IsMissingRecords || !_history.Latest.IsOnlyVoter(_node.Self)))
            {
                throw new InvalidDataException(
                    $"{path} is empty or damaged. It records this node's last vote. Once the other voters have a leader, delete the file and restart.",
                    e
                );
            }
            RaftRecoveryLogMessages.ElectionStateIgnored(_logger, path, e.Message);
        }
    }
}
