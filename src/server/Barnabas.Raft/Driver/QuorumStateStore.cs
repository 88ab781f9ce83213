using Barnabas.Raft.Quorum;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Persists <c>quorum-state</c> and tracks whether the disk is full. A replica that cannot write does not lead or acknowledge records, but still tracks the
/// leader. It resumes when disk space is available and its election state has been saved. Used only on the Raft thread after startup.
/// </summary>
internal sealed class QuorumStateStore(RaftOptions options, IDisk disk, VoterSetHistory history, ILogger logger)
{
    private const long MinFreeBytes = 64 * 1024;

    /// <summary>The latest election state. It is durable only if <see cref="IsSaved"/> is true.</summary>
    internal ElectionState State { get; private set; } = ElectionState.Initial;

    internal bool IsSaved { get; private set; } = true;

    internal bool IsDiskFull { get; private set; }

    internal void Load(ReplicaKey self, bool isMissingRecords)
    {
        var path = Path.Combine(options.LogDirectory, ElectionState.FileName);
        if (!disk.FileExists(path))
            return;
        try
        {
            State = ElectionState.FromJson(disk.ReadAllBytes(path));
        }
        catch (InvalidDataException e)
        {
            if (options.Endpoints.Count > 0 && (isMissingRecords || !history.Latest.IsOnlyVoter(self)))
            {
                throw new InvalidDataException(
                    $"{path} is empty or damaged. It records this node's last vote. Once the other voters have a leader, delete the file and restart.",
                    e
                );
            }
            RaftRecoveryLogMessages.ElectionStateIgnored(logger, path, e.Message);
        }
    }

    /// <summary>Persists the election state. If this fails, the node must not send its vote.</summary>
    internal bool Save(ElectionState state)
    {
        State = state;
        try
        {
            disk.WriteAtomically(Path.Combine(options.LogDirectory, ElectionState.FileName), state.ToJson(history.KRaftVersion, history.Latest));
            return IsSaved = true;
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            MarkDiskFull(e);
            return IsSaved = false;
        }
    }

    /// <summary>Whether this replica can write. Re-checks the free space if the disk was full.</summary>
    internal bool CanWrite()
    {
        if (!IsDiskFull)
            return true;
        if (disk.Space(options.LogDirectory).UsableBytes < MinFreeBytes || !Save(State))
            return false;
        IsDiskFull = false;
        RaftDriverLogMessages.HasRoom(logger, options.NodeId);
        return true;
    }

    internal void MarkDiskFull(Exception cause)
    {
        if (!IsDiskFull)
            RaftDriverLogMessages.Full(logger, options.NodeId, cause.Message);
        IsDiskFull = true;
    }
}
