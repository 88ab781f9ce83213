using Barnabas.Client.Admin;
using Barnabas.Connect.Mirror.Formats;

namespace Barnabas.Connect.Mirror.Checkpoints;

/// <summary>
/// Tracks whether a group's offset for one target partition was committed by the mirror or by a client, and decides whether a checkpoint replaces it.
/// No I/O; not thread-safe.
/// </summary>
internal sealed class SyncedOffset
{
    // The latest checkpoint that is known or assumed to have been committed. A client's commit takes precedence until the source group moves again.
    private Checkpoint? _delivered;

    /// <summary>The checkpoints that the target may have as the committed offset, oldest first. There are several if a commit's outcome is unknown.</summary>
    private IReadOnlyList<Checkpoint> Candidates { get; set; } = [];

    /// <summary>Restores the state from a record of the checkpoints topic. Records must be passed oldest first.</summary>
    /// <param name="checkpoint">The checkpoint, which its task may or may not have committed.</param>
    /// <param name="headers">The record's headers, or null if its writer did not add them.</param>
    /// <param name="committed">The group's offset on the target, or null if it has none or is unavailable.</param>
    public void Restore(Checkpoint checkpoint, SyncedHeaders? headers, OffsetAndMetadata? committed)
    {
        Candidates = [.. headers?.Earlier ?? Matching(committed), checkpoint];
        // If the target still has the offset that the checkpoint was to replace, its writer stopped before the commit.
        _delivered = headers is null || (committed is not null && committed.Offset == headers.Replaced) ? null : checkpoint;
    }

    /// <summary>Returns the headers for a checkpoint's record.</summary>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="committed">The group's offset on the target, or null if it has none or is unavailable.</param>
    public SyncedHeaders HeadersOf(Checkpoint checkpoint, OffsetAndMetadata? committed) => new(Candidates, checkpoint == _delivered ? null : committed?.Offset);

    /// <summary>Returns whether to commit a checkpoint. If so, the checkpoint becomes a candidate.</summary>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="isExact">Whether its translation is exact.</param>
    /// <param name="committed">The group's offset on the target, or null.</param>
    /// <param name="isEcho">Whether the opposite flow committed the source offset. It then came from the target, so it replaces nothing there.</param>
    public bool TryBeginCommit(Checkpoint checkpoint, bool isExact, OffsetAndMetadata? committed, bool isEcho = false)
    {
        if (IsCommitted(checkpoint, committed))
        {
            OnCommitted(checkpoint);
            return false;
        }

        Candidates = Matching(committed);
        if (committed is not null && (isEcho || !Replaces(checkpoint, isExact, committed, Candidates.SingleOrDefault())))
            return false;
        Candidates = [.. Candidates, checkpoint];
        return true;
    }

    public void OnCommitted(Checkpoint checkpoint) => (Candidates, _delivered) = ([checkpoint], checkpoint);

    private static bool IsCommitted(Checkpoint? checkpoint, OffsetAndMetadata? committed) =>
        checkpoint is not null && checkpoint.Downstream == committed?.Offset && checkpoint.Metadata == committed.Metadata;

    // An inexact translation can be lower than an earlier one although the source group has not been rewound.
    private bool Replaces(Checkpoint checkpoint, bool isExact, OffsetAndMetadata committed, Checkpoint? synced) =>
        checkpoint.Downstream < committed.Offset
            ? synced is not null && (isExact || checkpoint.Upstream < synced.Upstream)
            : IsCommitted(synced, committed) || checkpoint != _delivered;

    private Checkpoint[] Matching(OffsetAndMetadata? committed) =>
        [.. Candidates.Where(candidate => candidate.Downstream == committed?.Offset).OrderBy(candidate => IsCommitted(candidate, committed)).TakeLast(1)];
}
