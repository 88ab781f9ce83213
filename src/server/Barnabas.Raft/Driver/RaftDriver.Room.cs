using Barnabas.Raft.Quorum;
using Barnabas.Storage;

namespace Barnabas.Raft.Driver;

/// <content>
/// Handles a full disk. A replica that cannot write does not lead or acknowledge records, but still tracks the leader. It resumes when
/// disk space is available.
/// </content>
public sealed partial class RaftDriver
{
    private const long MinFreeBytes = 1024 * 1024;
    private static readonly TimeSpan DiskFullBackoff = TimeSpan.FromSeconds(1);

    private ElectionState _electionState = ElectionState.Initial;
    private bool _isSaved = true;
    private bool _isFull;

    /// <summary>Persists the election state. If this fails, the node must not send its vote.</summary>
    private bool Save(ElectionState state)
    {
        _electionState = state;
        try
        {
            _disk.WriteAtomically(Path.Combine(_options.LogDirectory, ElectionState.FileName), state.ToJson(_history.KRaftVersion, _history.Latest));
            return _isSaved = true;
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            BecomeFull(e);
            return _isSaved = false;
        }
    }

    /// <summary>Whether this replica can write. Re-checks the free space if the disk was full.</summary>
    private bool CanWrite()
    {
        if (!_isFull)
            return true;
        if (_disk.Space(_options.LogDirectory).UsableBytes < MinFreeBytes || !Save(_electionState))
            return false;
        _isFull = false;
        RaftDriverLogMessages.HasRoom(_logger, _options.NodeId);
        return true;
    }

    private void BecomeFull(Exception cause)
    {
        if (!_isFull)
            RaftDriverLogMessages.Full(_logger, _options.NodeId, cause.Message);
        _isFull = true;
    }

    /// <summary>Resigns and notifies the other voters, if any.</summary>
    private void ResignLeadership()
    {
        if (!_node.Voters.IsOnlyVoter(_node.Self))
            SendEndQuorumEpoch();
        ExecuteActions(_node.Resign());
    }
}
