using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>Log messages about damaged metadata.</summary>
internal static partial class RaftRecoveryLogMessages
{
    [LoggerMessage(
        3570,
        LogLevel.Warning,
        "The metadata log of node {NodeId} ends at offset {End} but once reached {Required}. Until the node has fetched the lost records, it is not a "
            + "candidate and votes only for a candidate that has them. If no node has them, delete {Path} and restart to accept the loss."
    )]
    internal static partial void RecordsLost(ILogger logger, int nodeId, long end, long required, string path);

    [LoggerMessage(3571, LogLevel.Information, "Node {NodeId} has fetched the lost records of its metadata log and takes part in elections again.")]
    internal static partial void RecordsRestored(ILogger logger, int nodeId);

    [LoggerMessage(3572, LogLevel.Warning, "Ignoring {Path}, since no other voter depends on this node's vote: {Reason}")]
    internal static partial void ElectionStateIgnored(ILogger logger, string path, string reason);

    [LoggerMessage(3573, LogLevel.Error, "Leader {LeaderId} sent corrupt metadata: {Reason} Check the leader's disk. Retrying.")]
    internal static partial void CorruptResponse(ILogger logger, int? leaderId, string reason);

    [LoggerMessage(3574, LogLevel.Warning, "Deleting a damaged metadata snapshot that a newer one supersedes: {Reason}")]
    internal static partial void OldSnapshotDamaged(ILogger logger, string reason);

    [LoggerMessage(
        3575,
        LogLevel.Warning,
        "The controller at the address of voter {NodeId} no longer has the metadata directory {DirectoryId}, so it cannot vote. If its disk is not "
            + "mounted, mount it and restart that node. The quorum has no leader until a majority of the voters run with their directories. "
            + "If that majority is permanently lost, see docs/recovery.md#rebuilding-the-quorum."
    )]
    internal static partial void VoterDirectoryLost(ILogger logger, int nodeId, Protocol.Uuid directoryId);

    [LoggerMessage(
        3579,
        LogLevel.Warning,
        "Copied the metadata log to {Path} before replacing it with the only controller's snapshot. If that controller was formatted again, restore it "
            + "from this copy (docs/recovery.md). Otherwise, you can delete the copy"
    )]
    internal static partial void LogCopied(ILogger logger, string path);

    [LoggerMessage(
        3568,
        LogLevel.Error,
        "The metadata log {Damage}. The snapshot {Snapshot} has those records, so the log now starts at offset {Start}. "
            + "Renamed the earlier segments to *.damaged files, which you can delete. Check the disk."
    )]
    internal static partial void DamagedPrefixRemoved(ILogger logger, string damage, string snapshot, long start);

    [LoggerMessage(3569, LogLevel.Warning, "Failed to read a snapshot that could replace the damaged part of the metadata log: {Reason}")]
    internal static partial void SnapshotUnusable(ILogger logger, string reason);
}
