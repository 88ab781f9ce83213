using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Detects a leader with an unrelated metadata log. Controllers that are formatted again with the same cluster id reuse epochs and offsets, so a fetch alone
/// would join the two logs. Before it changes its log, a follower therefore fetches the last batch that it would keep, and compares checksums. Used only on
/// the Raft thread.
/// </summary>
internal sealed class LogComparer(string logDirectory, ReplicaStorage storage)
{
    private bool _isCompared;

    /// <summary>Requires a new comparison. Called whenever the leader may have been replaced, and after a truncation.</summary>
    internal void Reset() => _isCompared = false;

    /// <summary>Throws if a fetch response would end the local log before its latest snapshot, whose records every leader must have.</summary>
    /// <exception cref="InvalidDataException">The leader's log cannot have the same history as this one.</exception>
    internal void EnsureCoversSnapshot(FetchResponse fetched, int leader)
    {
        if (fetched.Responses is not [{ Partitions: [{ ErrorCode: ErrorCode.None, SnapshotId: var offered, DivergingEpoch: var diverging }] }])
            return;
        var keptEnd =
            diverging.Epoch >= 0 ? Math.Min(diverging.EndOffset, storage.TruncationOffset(new OffsetAndEpoch(diverging.EndOffset, diverging.Epoch)))
            : offered.Epoch >= 0 ? offered.EndOffset
            : long.MaxValue;
        if (keptEnd < storage.Snapshots.Latest?.Offset)
            throw Unrelated(leader, keptEnd);
    }

    /// <summary>Returns the local batch to compare before a fetch response is applied, or null if no comparison is needed.</summary>
    internal RecordBatch? SelectBatch(FetchResponse fetched)
    {
        if (_isCompared)
            return null;
        if (fetched.Responses is not [{ Partitions: [{ ErrorCode: ErrorCode.None, SnapshotId.Epoch: < 0, DivergingEpoch: var diverging }] }])
            return null;
        var keptEnd = diverging.Epoch < 0 ? storage.Log.EndOffset : storage.TruncationOffset(new OffsetAndEpoch(diverging.EndOffset, diverging.Epoch));
        if (keptEnd <= storage.Log.StartOffset || FirstBatch(storage.Log.Read(keptEnd - 1, 1)) is not { } own)
        {
            _isCompared = true;
            return null;
        }
        return own;
    }

    /// <summary>Compares the selected batch with the leader's. If the request failed, the response is null and the comparison remains due.</summary>
    internal void Complete(RecordBatch own, FetchResponse? response, int leader)
    {
        if (response is not null)
            EnsureSameBatch(own, response, leader);
        _isCompared = response is not null;
    }

    /// <summary>
    /// Throws if the leader's copy of a batch differs from the local batch. A response that lacks the batch passes, because it proves nothing. A batch from
    /// a later epoch also passes, because that is ordinary log divergence.
    /// </summary>
    /// <exception cref="InvalidDataException">The leader's log cannot have the same history as this one.</exception>
    private void EnsureSameBatch(RecordBatch own, FetchResponse response, int leader)
    {
        if (response.Responses is not [{ Partitions: [{ ErrorCode: ErrorCode.None, Records: { } records }] }] || FirstBatch(records) is not { } other)
            return;
        if (other.Crc == own.Crc || other.PartitionLeaderEpoch > own.PartitionLeaderEpoch)
            return;
        if (other.BaseOffset > own.BaseOffset || other.LastOffset < own.BaseOffset)
            return;
        throw Unrelated(leader, own.BaseOffset);
    }

    private InvalidDataException Unrelated(int leader, long offset) =>
        new(
            $"The metadata log of controller {leader} is not the log that this node has replicated: they differ at offset {offset}. "
                + $"The controllers were probably formatted again with the same cluster id. {logDirectory} may be the only copy of the cluster's "
                + "metadata: restore the controller from it (docs/recovery.md)."
        );

    /// <returns>Null if there is no batch or if it is corrupt. The ordinary fetch reports corruption.</returns>
    private static RecordBatch? FirstBatch(ReadOnlyMemory<byte> records)
    {
        try
        {
            var batches = RecordBatches.EnumerateComplete(records).GetEnumerator();
            return batches.MoveNext() && batches.Current.IsValidCrc() ? batches.Current : null;
        }
        catch (Exception e) when (e is CorruptRecordException or InvalidRecordException)
        {
            return null;
        }
    }
}
