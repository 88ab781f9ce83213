using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Threading;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Serves fetches of the metadata log (KIP-595) and its snapshots (KIP-630). Requests may arrive on any thread; the log and the delayed fetches are accessed
/// only on the Raft thread.
/// </summary>
internal sealed class FetchRequestHandler(
    RaftOptions options,
    RaftNode node,
    ReplicaStorage storage,
    QuorumStatus status,
    PeerEndpoints peers,
    VoterDirectories directories,
    EventLoop loop,
    LoopInvoker invoker,
    MonotonicClock clock,
    ActionExecutor executeActions
)
{
    private readonly List<DelayedFetch> _delayedFetches = [];

    private sealed record DelayedFetch(long Offset, long HighWatermark, TaskCompletionSource Ready);

    internal async Task<FetchResponse> FetchAsync(FetchRequest request, string? listener, CancellationToken cancellation)
    {
        if (options.IsOtherCluster(request.ClusterId))
            return new FetchResponse { ErrorCode = ErrorCode.InconsistentClusterId };
        if (
            request.Topics is not [{ Partitions: [{ Partition: 0 } requested] } topic]
            || !(topic.TopicId == MetadataPartition.TopicId || (topic.TopicId == Uuid.Zero && topic.Topic == MetadataPartition.Topic))
        )
            return new FetchResponse { ErrorCode = ErrorCode.InvalidRequest };
        if (request.MaxWaitMs < 0 || requested.FetchOffset < 0 || requested.LastFetchedEpoch < 0 || requested.LastFetchedEpoch > requested.CurrentLeaderEpoch)
            return await invoker.InvokeAsync(() => BuildResponse(topic, EmptyPartition(ErrorCode.InvalidRequest), listener));
        var replica = new ReplicaKey(request.ReplicaId >= 0 ? request.ReplicaId : request.ReplicaState.ReplicaId, requested.ReplicaDirectoryId);
        DelayedFetch? delayed = null;
        var response = await invoker.InvokeAsync(() =>
        {
            var partition = Read(replica, requested);
            var canRespond =
                partition.ErrorCode != ErrorCode.None
                || partition.Records is { Length: > 0 }
                || partition.DivergingEpoch.Epoch >= 0
                || partition.SnapshotId.Epoch >= 0
                || request.MaxWaitMs == 0
                || partition.HighWatermark > requested.HighWatermark;
            if (!canRespond)
                _delayedFetches.Add(
                    delayed = new DelayedFetch(requested.FetchOffset, requested.HighWatermark, new(TaskCreationOptions.RunContinuationsAsynchronously))
                );
            return BuildResponse(topic, partition, listener);
        });
        if (delayed is null)
            return response;
        // Woken by an append, a leader change, the timeout or a disconnect, whichever comes first.
        using var timer = loop.PostDelayed(TimeSpan.FromMilliseconds(request.MaxWaitMs), () => delayed.Ready.TrySetResult());
        await using (cancellation.UnsafeRegister(static state => ((TaskCompletionSource)state!).TrySetResult(), delayed.Ready))
            await delayed.Ready.Task;
        loop.Post(() => _delayedFetches.Remove(delayed));
        cancellation.ThrowIfCancellationRequested();
        return await invoker.InvokeAsync(() => BuildResponse(topic, Read(replica, requested), listener));
    }

    internal Task<FetchSnapshotResponse> FetchSnapshotAsync(FetchSnapshotRequest request, string? listener) =>
        invoker.InvokeAsync(() =>
        {
            if (options.IsOtherCluster(request.ClusterId))
                return new FetchSnapshotResponse { ErrorCode = ErrorCode.InconsistentClusterId };
            if (request.Topics is not [{ Partitions: [var requested] } topic])
                return new FetchSnapshotResponse { ErrorCode = ErrorCode.InvalidRequest };
            var partition =
                topic.Name == MetadataPartition.Topic && requested.Partition == 0
                    ? ReadSnapshot(request.MaxBytes, requested)
                    : new FetchSnapshotResponse.PartitionSnapshot
                    {
                        Index = requested.Partition,
                        ErrorCode = ErrorCode.UnknownTopicOrPartition,
                        UnalignedRecords = ReadOnlyMemory<byte>.Empty,
                    };
            if (partition.ErrorCode == ErrorCode.None)
                node.SnapshotFetched(new ReplicaKey(request.ReplicaId, requested.ReplicaDirectoryId), clock.NowMs);
            var response = new FetchSnapshotResponse();
            response.Topics.Add(new() { Name = topic.Name, Partitions = [partition] });
            foreach (var (id, host, port) in peers.AdvertisedEndpoint(node.LeaderId, listener))
                response.NodeEndpoints.Add(
                    new()
                    {
                        NodeId = id,
                        Host = host,
                        Port = port,
                    }
                );
            return response;
        });

    /// <summary>Completes all delayed fetches, or only those with new records or a new high watermark. Called on the Raft thread.</summary>
    internal void CompleteDelayedFetches(bool all)
    {
        var highWatermark = status.HighWatermark ?? -1;
        foreach (var fetch in _delayedFetches)
        {
            if (all || fetch.Offset < storage.Log.EndOffset || fetch.HighWatermark < highWatermark)
                fetch.Ready.TrySetResult();
        }
    }

    private FetchResponse BuildResponse(FetchRequest.FetchTopic topic, FetchResponse.PartitionData partition, string? listener)
    {
        partition.CurrentLeader.LeaderId = node.LeaderId ?? -1;
        partition.CurrentLeader.LeaderEpoch = node.Epoch;
        var response = new FetchResponse();
        response.Responses.Add(
            new()
            {
                Topic = MetadataPartition.Topic,
                TopicId = topic.TopicId,
                Partitions = [partition],
            }
        );
        foreach (var (id, host, port) in peers.AdvertisedEndpoint(node.LeaderId, listener))
            response.NodeEndpoints.Add(
                new()
                {
                    NodeId = id,
                    Host = host,
                    Port = port,
                }
            );
        return response;
    }

    private static FetchResponse.PartitionData EmptyPartition(ErrorCode error) =>
        new()
        {
            ErrorCode = error,
            HighWatermark = -1,
            Records = ReadOnlyMemory<byte>.Empty,
        };

    private FetchResponse.PartitionData Read(ReplicaKey replica, FetchRequest.FetchPartition requested)
    {
        if (node.CheckLeads(requested.CurrentLeaderEpoch) is { } error)
            return EmptyPartition(error);
        directories.RecordFetch(replica);
        var partition = EmptyPartition(ErrorCode.None);
        partition.HighWatermark = status.HighWatermark ?? -1;
        partition.LogStartOffset = storage.Log.StartOffset;
        if (RequiredSnapshot(requested) is { } snapshot)
        {
            partition.SnapshotId.EndOffset = snapshot.Offset;
            partition.SnapshotId.Epoch = snapshot.Epoch;
            return partition;
        }
        var end = EndOffsetFor(requested.LastFetchedEpoch);
        var isStart = storage.Log.StartOffset == 0 && requested is { FetchOffset: 0, LastFetchedEpoch: 0 };
        if (!isStart && (end.Epoch != requested.LastFetchedEpoch || end.Offset < requested.FetchOffset))
        {
            partition.DivergingEpoch.Epoch = end.Epoch;
            partition.DivergingEpoch.EndOffset = end.Offset;
            return partition;
        }
        executeActions(node.Fetched(replica, requested.FetchOffset, storage.Log.EndOffset, clock.NowMs));
        partition.HighWatermark = status.HighWatermark ?? -1;
        partition.Records = storage.Log.Read(requested.FetchOffset, MetadataPartition.MaxReadBytes);
        return partition;
    }

    /// <summary>Returns the snapshot that a replica must fetch if its log is empty or the leader's log cannot serve its offset.</summary>
    private OffsetAndEpoch? RequiredSnapshot(FetchRequest.FetchPartition requested)
    {
        if (storage.Snapshots.Latest is not { } latest || latest == OffsetAndEpoch.Bootstrap)
            return null;
        if (requested.FetchOffset == 0)
            return latest;
        // The log may begin at a newer snapshot than the earliest that is kept.
        var earliest = storage.Snapshots.At(storage.Log.StartOffset) ?? storage.Snapshots.Earliest!.Value;
        return
            requested.FetchOffset < storage.Log.StartOffset
            || (requested.FetchOffset == storage.Log.StartOffset && requested.LastFetchedEpoch != earliest.Epoch)
            || requested.LastFetchedEpoch < earliest.Epoch
            ? latest
            : null;
    }

    /// <summary>Returns the end offset of the epoch, or of the closest earlier epoch in this log.</summary>
    private OffsetAndEpoch EndOffsetFor(int epoch)
    {
        var end = storage.Log.EndOffsetFor(epoch);
        if (end is null)
            return new OffsetAndEpoch(storage.Log.EndOffset, storage.LastEpoch);
        return end.Value.Epoch == epoch && end.Value.Offset == storage.Log.StartOffset && storage.Snapshots.At(end.Value.Offset) is { } start
            ? start
            : end.Value;
    }

    private FetchSnapshotResponse.PartitionSnapshot ReadSnapshot(int maxBytes, FetchSnapshotRequest.PartitionSnapshot requested)
    {
        var partition = new FetchSnapshotResponse.PartitionSnapshot { UnalignedRecords = ReadOnlyMemory<byte>.Empty };
        partition.CurrentLeader.LeaderId = node.LeaderId ?? -1;
        partition.CurrentLeader.LeaderEpoch = node.Epoch;
        var id = new OffsetAndEpoch(requested.SnapshotId.EndOffset, requested.SnapshotId.Epoch);
        partition.ErrorCode = node.CheckLeads(requested.CurrentLeaderEpoch)
            // The bootstrap snapshot is never served, because the first leader copies its content to the log.
            ?? (
                id == OffsetAndEpoch.Bootstrap || storage.Snapshots.SizeOf(id) is not { } size ? ErrorCode.SnapshotNotFound
                : requested.Position < 0 || requested.Position >= size ? ErrorCode.PositionOutOfRange
                : ErrorCode.None
            );
        if (partition.ErrorCode != ErrorCode.None)
            return partition;
        partition.SnapshotId.EndOffset = id.Offset;
        partition.SnapshotId.Epoch = id.Epoch;
        partition.Size = storage.Snapshots.SizeOf(id)!.Value;
        partition.Position = requested.Position;
        partition.UnalignedRecords = storage.Snapshots.Slice(id, requested.Position, Math.Clamp(maxBytes, 0, MetadataPartition.MaxReadBytes));
        return partition;
    }
}
