using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <content>
/// Detects a leader with an unrelated metadata log. Controllers that are formatted again with the same cluster id reuse epochs and offsets, so a fetch
/// alone would join the two logs. Before it changes its log, a follower therefore fetches the last batch that it would keep, and compares checksums.
/// </content>
public sealed partial class RaftDriver
{
    // Reset whenever the leader may have been replaced, and after a truncation.
    private bool _isCompared;

    /// <summary>Starts a comparison if one is due before a fetch response is applied.</summary>
    /// <param name="server">The node that sent the response.</param>
    /// <param name="fetched">The response.</param>
    /// <param name="epoch">The epoch of its request.</param>
    /// <param name="resume">Receives the response again after the comparison, or the error of the comparison's request.</param>
    private bool TryStartComparison(VoterEndpoint server, FetchResponse fetched, int epoch, Action<FetchResponse?, KafkaException?> resume)
    {
        if (_isCompared || epoch != _node.Epoch || _node.LeaderId is not { } leader)
            return false;
        if (fetched.Responses is not [{ Partitions: [{ ErrorCode: ErrorCode.None, SnapshotId.Epoch: < 0, DivergingEpoch: var diverging }] }])
            return false;
        var keptEnd = diverging.Epoch < 0 ? _log.EndOffset : TruncationOffset(new OffsetAndEpoch(diverging.EndOffset, diverging.Epoch));
        if (keptEnd <= _log.StartOffset || FirstBatch(_log.Read(keptEnd - 1, 1)) is not { } own)
        {
            _isCompared = true;
            return false;
        }
        var request = FetchRequest(epoch);
        // Without a replica id, the leader does not take the lower offset for this node's progress.
        (request.ReplicaState.ReplicaId, request.MaxWaitMs) = (-1, 0);
        var partition = request.Topics[0].Partitions[0];
        (partition.FetchOffset, partition.LastFetchedEpoch, partition.ReplicaDirectoryId) = (own.BaseOffset, own.PartitionLeaderEpoch, Uuid.Zero);
        var round = _fetchRound;
        SendRequest(server, request, _options.RequestTimeout, (response, error) =>
        {
            if (round != _fetchRound)
                return;
            if (response is not null)
                EnsureSameBatch(own, response, leader);
            _isCompared = response is not null;
            resume(response is null ? null : fetched, error);
        });
        return true;
    }

    /// <summary>A response without the batch proves nothing, and a batch of a later epoch is an ordinary divergence.</summary>
    /// <exception cref="InvalidDataException">The leader's log cannot have the same history as this one.</exception>
    private void EnsureSameBatch(RecordBatch own, FetchResponse response, int leader)
    {
        if (response.Responses is not [{ Partitions: [{ ErrorCode: ErrorCode.None, Records: { } records }] }] || FirstBatch(records) is not { } other)
            return;
        if (other.Crc == own.Crc || other.PartitionLeaderEpoch > own.PartitionLeaderEpoch)
            return;
        if (other.BaseOffset > own.BaseOffset || other.LastOffset < own.BaseOffset)
            return;
        throw new InvalidDataException(
            $"The metadata log of controller {leader} is not the log that this node has replicated: they differ at offset {own.BaseOffset}. "
                + $"The controllers were probably formatted again with the same cluster id. {_options.LogDirectory} may be the only copy of the cluster's "
                + "metadata: restore the controller from it (docs/recovery.md)."
        );
    }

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
