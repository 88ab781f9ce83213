using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Driver;

/// <content>Serves fetches of the metadata log (KIP-595) and its snapshots (KIP-630).</content>
public sealed partial class RaftDriver
{
    private static readonly Uuid TopicId = Uuid.One;
    private readonly List<WaitingFetch> _fetches = [];

    private sealed record WaitingFetch(long Offset, long HighWatermark, TaskCompletionSource Woken);

    /// <summary>Handles Fetch (API 1) for the metadata log. Waits for new records up to the request's maximum wait time.</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener that received the request; null if the request version has no endpoints.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async Task<FetchResponse> FetchAsync(FetchRequest request, string? listener, CancellationToken cancellation)
    {
        if (IsOtherCluster(request.ClusterId))
            return new FetchResponse { ErrorCode = ErrorCode.InconsistentClusterId };
        if (
            request.Topics is not [{ Partitions: [{ Partition: 0 } asked] } topic]
            || !(topic.TopicId == TopicId || (topic.TopicId == Uuid.Zero && topic.Topic == Topic))
        )
            return new FetchResponse { ErrorCode = ErrorCode.InvalidRequest };
        if (request.MaxWaitMs < 0 || asked.FetchOffset < 0 || asked.LastFetchedEpoch < 0 || asked.LastFetchedEpoch > asked.CurrentLeaderEpoch)
            return await OnLoopAsync(() => Response(topic, Empty(ErrorCode.InvalidRequest), listener));
        var replica = new ReplicaKey(request.ReplicaId >= 0 ? request.ReplicaId : request.ReplicaState.ReplicaId, asked.ReplicaDirectoryId);
        WaitingFetch? waiting = null;
        var response = await OnLoopAsync(() =>
        {
            var partition = Read(replica, asked);
            var isAnswer =
                partition.ErrorCode != ErrorCode.None
                || partition.Records is { Length: > 0 }
                || partition.DivergingEpoch.Epoch >= 0
                || partition.SnapshotId.Epoch >= 0
                || request.MaxWaitMs == 0
                || partition.HighWatermark > asked.HighWatermark;
            if (!isAnswer)
                _fetches.Add(waiting = new WaitingFetch(asked.FetchOffset, asked.HighWatermark, new(TaskCreationOptions.RunContinuationsAsynchronously)));
            return Response(topic, partition, listener);
        });
        if (waiting is null)
            return response;
        // Woken by an append, a leader change, the timeout or a disconnect, whichever comes first.
        using var timer = _loop.PostDelayed(TimeSpan.FromMilliseconds(request.MaxWaitMs), () => waiting.Woken.TrySetResult());
        await using (cancellation.UnsafeRegister(static state => ((TaskCompletionSource)state!).TrySetResult(), waiting.Woken))
            await waiting.Woken.Task;
        _loop.Post(() => _fetches.Remove(waiting));
        cancellation.ThrowIfCancellationRequested();
        return await OnLoopAsync(() => Response(topic, Read(replica, asked), listener));
    }

    /// <summary>Handles FetchSnapshot (API 59).</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener that received the request; null if the request version has no endpoints.</param>
    public Task<FetchSnapshotResponse> FetchSnapshotAsync(FetchSnapshotRequest request, string? listener) =>
        OnLoopAsync(() =>
        {
            if (IsOtherCluster(request.ClusterId))
                return new FetchSnapshotResponse { ErrorCode = ErrorCode.InconsistentClusterId };
            if (request.Topics is not [{ Partitions: [var asked] } topic])
                return new FetchSnapshotResponse { ErrorCode = ErrorCode.InvalidRequest };
            var partition =
                topic.Name == Topic && asked.Partition == 0
                    ? ReadSnapshot(request.MaxBytes, asked)
                    : new FetchSnapshotResponse.PartitionSnapshot
                    {
                        Index = asked.Partition,
                        ErrorCode = ErrorCode.UnknownTopicOrPartition,
                        UnalignedRecords = ReadOnlyMemory<byte>.Empty,
                    };
            if (partition.ErrorCode == ErrorCode.None)
                _node.SnapshotFetched(new ReplicaKey(request.ReplicaId, asked.ReplicaDirectoryId), NowMs);
            var response = new FetchSnapshotResponse();
            response.Topics.Add(new() { Name = topic.Name, Partitions = [partition] });
            foreach (var (id, host, port) in LeaderEndpoint(listener))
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

    private FetchResponse Response(FetchRequest.FetchTopic topic, FetchResponse.PartitionData partition, string? listener)
    {
        partition.CurrentLeader.LeaderId = _node.LeaderId ?? -1;
        partition.CurrentLeader.LeaderEpoch = _node.Epoch;
        var response = new FetchResponse();
        response.Responses.Add(
            new()
            {
                Topic = Topic,
                TopicId = topic.TopicId,
                Partitions = [partition],
            }
        );
        foreach (var (id, host, port) in LeaderEndpoint(listener))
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

    private static FetchResponse.PartitionData Empty(ErrorCode error) =>
        new()
        {
            ErrorCode = error,
            HighWatermark = -1,
            Records = ReadOnlyMemory<byte>.Empty,
        };

    private FetchResponse.PartitionData Read(ReplicaKey replica, FetchRequest.FetchPartition asked)
    {
        if (_node.CheckLeads(asked.CurrentLeaderEpoch) is { } error)
            return Empty(error);
        RecordStaticVoterDirectory(replica);
        var partition = Empty(ErrorCode.None);
        partition.HighWatermark = _leader.HighWatermark ?? -1;
        partition.LogStartOffset = _log.StartOffset;
        if (RequiredSnapshot(asked) is { } snapshot)
        {
            partition.SnapshotId.EndOffset = snapshot.Offset;
            partition.SnapshotId.Epoch = snapshot.Epoch;
            return partition;
        }
        var end = EndOffsetFor(asked.LastFetchedEpoch);
        var isStart = _log.StartOffset == 0 && asked is { FetchOffset: 0, LastFetchedEpoch: 0 };
        if (!isStart && (end.Epoch != asked.LastFetchedEpoch || end.Offset < asked.FetchOffset))
        {
            partition.DivergingEpoch.Epoch = end.Epoch;
            partition.DivergingEpoch.EndOffset = end.Offset;
            return partition;
        }
        ExecuteActions(_node.Fetched(replica, asked.FetchOffset, _log.EndOffset, NowMs));
        partition.HighWatermark = _leader.HighWatermark ?? -1;
        partition.Records = _log.Read(asked.FetchOffset, MaxReadBytes);
        return partition;
    }

    /// <summary>Returns the snapshot that a replica must fetch if its log is empty or the leader's log cannot serve its offset.</summary>
    private OffsetAndEpoch? RequiredSnapshot(FetchRequest.FetchPartition asked)
    {
        if (_snapshots.Latest is not { } latest || latest == OffsetAndEpoch.Bootstrap)
            return null;
        if (asked.FetchOffset == 0)
            return latest;
        // The log may begin at a newer snapshot than the earliest that is kept.
        var earliest = _snapshots.At(_log.StartOffset) ?? _snapshots.Earliest!.Value;
        return
            asked.FetchOffset < _log.StartOffset
            || (asked.FetchOffset == _log.StartOffset && asked.LastFetchedEpoch != earliest.Epoch)
            || asked.LastFetchedEpoch < earliest.Epoch
            ? latest
            : null;
    }

    /// <summary>Returns the end offset of the epoch, or of the closest earlier epoch in this log.</summary>
    private OffsetAndEpoch EndOffsetFor(int epoch)
    {
        var end = _log.EndOffsetFor(epoch);
        if (end is null)
            return new OffsetAndEpoch(_log.EndOffset, LastEpoch);
        return end.Value.Epoch == epoch && end.Value.Offset == _log.StartOffset && _snapshots.At(end.Value.Offset) is { } start ? start : end.Value;
    }

    private FetchSnapshotResponse.PartitionSnapshot ReadSnapshot(int maxBytes, FetchSnapshotRequest.PartitionSnapshot asked)
    {
        var partition = new FetchSnapshotResponse.PartitionSnapshot { UnalignedRecords = ReadOnlyMemory<byte>.Empty };
        partition.CurrentLeader.LeaderId = _node.LeaderId ?? -1;
        partition.CurrentLeader.LeaderEpoch = _node.Epoch;
        var id = new OffsetAndEpoch(asked.SnapshotId.EndOffset, asked.SnapshotId.Epoch);
        partition.ErrorCode = _node.CheckLeads(asked.CurrentLeaderEpoch)
            // The bootstrap snapshot is never served, because the first leader copies its content to the log.
            ?? (
                id == OffsetAndEpoch.Bootstrap || _snapshots.SizeOf(id) is not { } size ? ErrorCode.SnapshotNotFound
                : asked.Position < 0 || asked.Position >= size ? ErrorCode.PositionOutOfRange
                : ErrorCode.None
            );
        if (partition.ErrorCode != ErrorCode.None)
            return partition;
        partition.SnapshotId.EndOffset = id.Offset;
        partition.SnapshotId.Epoch = id.Epoch;
        partition.Size = _snapshots.SizeOf(id)!.Value;
        partition.Position = asked.Position;
        partition.UnalignedRecords = _snapshots.Slice(id, asked.Position, Math.Clamp(maxBytes, 0, MaxReadBytes));
        return partition;
    }

    private void CompleteFetches(bool all)
    {
        var highWatermark = _leader.HighWatermark ?? -1;
        foreach (var fetch in _fetches)
        {
            if (all || fetch.Offset < _log.EndOffset || fetch.HighWatermark < highWatermark)
                fetch.Woken.TrySetResult();
        }
    }
}
