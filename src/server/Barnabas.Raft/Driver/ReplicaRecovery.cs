using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Loads the snapshots and the voter set at startup, and checks that this node can join the quorum. A node that has lost records fails to start if it is the
/// only voter, and fetches the records again in all other cases. Until the records are restored, the node votes as if its log were complete, so that it cannot
/// help elect a leader that lacks those records. Used only on the Raft thread after startup.
/// </summary>
internal sealed class ReplicaRecovery(RaftOptions options, RaftNode node, ReplicaStorage storage, IDisk disk, ILogger logger)
{
    internal static bool HasConfiguredPeers(RaftOptions options) => options.Endpoints.Count == 0 || options.StaticVoters.Voters.Count > 1;

    internal void Load()
    {
        disk.CreateDirectory(options.LogDirectory);
        SnapshotFiles.DeleteLeftovers(disk, options.LogDirectory);
        storage.Snapshots.Load();
        var latest = storage.Snapshots.Latest;
        // Read first: the log may be the only intact copy.
        var snapshot = latest is { } newest ? ReadLatestSnapshot(newest) : null;
        // A crash can follow the download of a snapshot, and leave a log that is shorter or has diverged from it.
        if (
            latest is { } ahead
            && (ahead.Offset > storage.Log.EndOffset || ahead.Epoch > storage.Log.LastEpoch && storage.Log.EndOffset > storage.Log.StartOffset)
        )
        {
            RaftDriverLogMessages.LogBehindSnapshot(logger, ahead, storage.Log.EndOffset);
            storage.Log.TruncateFullyAndStartAt(ahead.Offset);
        }
        if (storage.Log.StartOffset > (latest?.Offset ?? 0))
        {
            throw new InvalidDataException(
                $"The metadata log in {options.LogDirectory} starts at offset {storage.Log.StartOffset}, but there is no snapshot of the records before it. "
                    + "Restore the newest .checkpoint file from a backup or from another node."
            );
        }
        storage.LoadVoters(snapshot);

        RaftDriverLogMessages.Opened(
            logger,
            options.NodeId,
            storage.Log.StartOffset,
            storage.Log.EndOffset,
            storage.Snapshots.Count,
            latest?.ToString() ?? "none",
            storage.VoterHistory.Latest.Voters.Count,
            storage.VoterHistory.KRaftVersion
        );
        CheckForLostRecords();
        ValidateVoters();
        WarnIfStaticVotersDiffer();
    }

    internal void RecordCommitted(long highWatermark)
    {
        if (node.IsMissingRecords)
        {
            if (storage.LogEnd < storage.Log.RequiredEnd)
                return;
            storage.Log.Flush();
            node.IsMissingRecords = false;
            RaftRecoveryLogMessages.RecordsRestored(logger, options.NodeId);
        }
        // After a restart, the first high watermark can be lower than the recorded one.
        if (highWatermark >= storage.Log.RequiredEnd.Offset)
            storage.Log.RecordCommitted(highWatermark, hasPeers: !storage.VoterHistory.Latest.IsOnlyVoter(node.Self));
    }

    private SnapshotReader ReadLatestSnapshot(OffsetAndEpoch id)
    {
        try
        {
            return storage.Snapshots.Read(id);
        }
        catch (InvalidDataException e)
        {
            var isRedundant =
                id != OffsetAndEpoch.Bootstrap && storage.Log.EndOffset >= id.Offset && storage.Log.StartOffset <= (storage.Snapshots.Before(id)?.Offset ?? 0);
            var remedy = isRedundant
                ? "The log still has its records: move the file out of the directory and restart."
                : "Restore it from a backup, or replace it with the newest snapshot of another node.";
            throw new InvalidDataException($"The metadata snapshot is corrupt. {e.Message.TrimEnd('.')}. {remedy}");
        }
    }

    private void CheckForLostRecords()
    {
        if (storage.LogEnd >= storage.Log.RequiredEnd)
            return;
        var path = Path.Combine(options.LogDirectory, CommittedOffsetFile.FileName);
        if (!storage.Log.HadPeers && !HasConfiguredPeers(options))
        {
            throw new InvalidDataException(
                $"The metadata log in {options.LogDirectory} ends at offset {storage.Log.EndOffset}, but records up to offset "
                    + $"{storage.Log.RequiredEnd.Offset} were committed: a segment file is truncated or missing. Restore it from a backup. "
                    + $"To accept the loss instead, delete {path}."
            );
        }
        node.IsMissingRecords = true;
        RaftRecoveryLogMessages.RecordsLost(logger, options.NodeId, storage.Log.EndOffset, storage.Log.RequiredEnd.Offset, path);
    }

    private void ValidateVoters()
    {
        var voters = storage.VoterHistory.Latest;
        if (voters.Voters.Count == 0 && options.BootstrapServers.Count == 0)
        {
            throw new RaftConfigurationException(
                "There is no quorum: set controller.quorum.voters or controller.quorum.bootstrap.servers, or format the directory with --standalone."
            );
        }
        if (voters.Voters.Count == 1 && voters.Voters.ContainsKey(node.Self.Id) && !voters.IsVoter(node.Self))
        {
            throw new RaftConfigurationException(
                $"Node {node.Self.Id} is the quorum's voter with directory {voters.Voters[node.Self.Id].Key.DirectoryId}, "
                    + $"but its metadata log is in directory {node.Self.DirectoryId}."
            );
        }
    }

    /// <summary>
    /// Warns if controller.quorum.voters differs from the stored voter set. A dynamic quorum stores its voters in the log, so editing that setting changes
    /// nothing.
    /// </summary>
    private void WarnIfStaticVotersDiffer()
    {
        var (configured, stored) = (options.StaticVoters.Voters, storage.VoterHistory.Latest.Voters);
        if (storage.VoterHistory.KRaftVersion == 0 || configured.Count == 0 || options.Endpoints.Count == 0 || (configured.Count, stored.Count) == (1, 1))
            return;
        if (configured.Count == stored.Count && configured.Values.All(IsStored))
            return;
        var voters = stored.Values.SelectMany(voter => voter.Endpoints.Take(1).Select(endpoint => $"{voter.Key.Id}@{endpoint.Host}:{endpoint.Port}"));
        RaftDriverLogMessages.StaticVotersIgnored(logger, string.Join(',', voters));

        bool IsStored(Voter voter) =>
            stored.TryGetValue(voter.Key.Id, out var known)
            && voter.Endpoints.All(endpoint => known.Endpoints.Any(other => (other.Host, other.Port) == (endpoint.Host, endpoint.Port)));
    }
}
