using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Transport.Requests;

namespace Barnabas.Client.Consumer.Fetching;

// Per-partition handling of fetch responses. Everything here runs under the subscription lock.
internal sealed partial class Fetcher
{
    private void Handle(Node node, FetchSession session, PooledResponse<FetchResponse> pooled)
    {
        var frame = new SharedFrame(pooled);
        try
        {
            var response = frame.Response;
            session.NotBeforeTimestamp = response.ThrottleTimeMs > 0 ? context.TimestampAfter(TimeSpan.FromMilliseconds(response.ThrottleTimeMs)) : 0;
            if (response.ErrorCode != ErrorCode.None)
            {
                ConsumerLogMessages.FetchRefused(context.Logger, node, response.ErrorCode);
                session.Failed(response.ErrorCode);
                if (response.ErrorCode is ErrorCode.UnknownTopicId or ErrorCode.InconsistentTopicId or ErrorCode.FetchSessionTopicIdError)
                    context.Cluster.Metadata.RequestUpdate();
                if (response.ErrorCode is not (ErrorCode.FetchSessionIdNotFound or ErrorCode.InvalidFetchSessionEpoch))
                    session.NotBeforeTimestamp = Math.Max(
                        session.NotBeforeTimestamp,
                        context.TimestampAfter(context.Cluster.RetryBackoff.After(++session.Failures))
                    );
                return;
            }

            if (_stopped)
            {
                session.Completed(response);
                return;
            }

            // A throttled response can omit partitions that have records.
            if (response.ThrottleTimeMs == 0)
                ConfirmPositions(session);
            foreach (var topic in response.Responses)
            {
                var name = topic.Topic.Length > 0 ? topic.Topic : session.NameOf(topic.TopicId);
                if (name is null)
                    continue;
                foreach (var partition in topic.Partitions)
                {
                    var key = new TopicPartition(name, partition.PartitionIndex);
                    if (!session.RequestedPartitions.TryGetValue(key, out var target))
                        continue;
                    if (
                        context.Subscription.Find(key) is not { } state
                        || state.PositionVersion != target.PositionVersion
                        || state.FetchOffset != target.Offset
                    )
                        continue;
                    Handle(state, target, partition, response, frame);
                }
            }

            session.Completed(response);
        }
        finally
        {
            frame.Release();
        }
    }

    // An incremental response omits unchanged partitions, so it confirms every requested position unless it has an error for the partition.
    private void ConfirmPositions(FetchSession session)
    {
        foreach (var target in session.RequestedPartitions.Values)
        {
            if (
                context.Subscription.Find(target.Partition) is { } state
                && state.PositionVersion == target.PositionVersion
                && state.FetchOffset == target.Offset
            )
                state.IsPositionConfirmed = true;
        }
    }

    private void Handle(PartitionState state, FetchTarget target, FetchResponse.PartitionData partition, FetchResponse response, SharedFrame frame)
    {
        state.IsPositionConfirmed = partition.ErrorCode == ErrorCode.None;
        switch (partition.ErrorCode)
        {
            // Metadata can be stale, but either response proves that the topic with the new ID exists.
            case ErrorCode.None or ErrorCode.OffsetOutOfRange when target.Offset > 0 && state.IsPositionOfAnotherTopic(target.TopicId):
                OutOfRange(state, target, isRecreated: true);
                return;
            case ErrorCode.None:
                Accept(state, target, partition, frame);
                return;
            case ErrorCode.OffsetOutOfRange:
                OutOfRange(state, target, isRecreated: false);
                return;
            case ErrorCode.NotLeaderOrFollower
            or ErrorCode.ReplicaNotAvailable
            or ErrorCode.KafkaStorageError
            or ErrorCode.FencedLeaderEpoch
            or ErrorCode.OffsetNotAvailable
            or ErrorCode.UnknownTopicOrPartition
            or ErrorCode.UnknownTopicId
            or ErrorCode.InconsistentTopicId:
                LeaderMoved(state, partition, response);
                break;
            case ErrorCode.UnknownLeaderEpoch or ErrorCode.UnknownServerError:
                break;
            case ErrorCode.TopicAuthorizationFailed:
                context.Report(ErrorClassification.TopicsNotAuthorized(state.Partition.Topic));
                break;
            default:
                context.Report(
                    partition.ErrorCode.ToException($"Fetch of {state.Partition} at offset {target.Offset} failed: {ErrorCodes.Message(partition.ErrorCode)}")
                );
                break;
        }

        ConsumerLogMessages.PartitionFetchFailed(context.Logger, state.Partition, target.Offset, partition.ErrorCode);
        state.PreferredReplica = -1;
        state.NotBeforeTimestamp = context.TimestampAfter(context.Cluster.RetryBackoff.After(1));
    }

    private void Accept(PartitionState state, FetchTarget target, FetchResponse.PartitionData partition, SharedFrame frame)
    {
        state.HighWatermark = partition.HighWatermark;
        state.LastStableOffset = partition.LastStableOffset;
        state.LogStartOffset = partition.LogStartOffset;
        state.FetchedTopicId = state.PositionTopicId = target.TopicId;
        if (partition.PreferredReadReplica >= 0)
        {
            state.PreferredReplica = partition.PreferredReadReplica;
            state.PreferredReplicaUntilTimestamp = context.TimestampAfter(context.Options.MetadataMaxAge);
        }

        if (partition.Records is not { Length: > 0 } records)
            return;
        long next;
        try
        {
            next = NextOffsetAfter(ref records, target.Offset);
        }
        catch (CorruptRecordException error)
        {
            context.Report(
                new KafkaException(ErrorCode.CorruptMessage, $"Records of {state.Partition} at offset {target.Offset} are corrupt: {error.Message}", error)
            );
            state.NotBeforeTimestamp = context.TimestampAfter(context.Cluster.RetryBackoff.After(1));
            return;
        }

        if (next == target.Offset)
        {
            context.Report(
                ErrorCode.RecordListTooLarge.ToException(
                    $"Failed to make progress reading messages at {state.Partition}={target.Offset}. "
                        + $"Received a non-empty fetch response from the server, but no complete records were found."
                )
            );
            state.NotBeforeTimestamp = context.TimestampAfter(context.Cluster.RetryBackoff.After(1));
            return;
        }

        var aborted = context.Options.IsolationLevel == IsolationLevel.ReadCommitted ? new AbortedTransactions(partition.AbortedTransactions) : null;
        _buffered.AddLast(new FetchedPartition(state, target.Offset, records, frame, aborted, context.Options.CheckCrcs));
        state.BufferedBytes += records.Length;
        state.AdvanceFetch(next);
    }

    // Replaces records that have messages of format v0 or v1 with their conversion.
    private long NextOffsetAfter(ref ReadOnlyMemory<byte> records, long fetchOffset)
    {
        try
        {
            var next = fetchOffset;
            foreach (var batch in RecordBatches.EnumerateComplete(records))
                (next, _batchBytes) = (Math.Max(next, batch.NextOffset), batch.SizeInBytes);
            return next;
        }
        catch (UnsupportedForMessageFormatException)
        {
            records = LegacyMessageConverter.Convert(records, fetchOffset, context.Options.CheckCrcs);
            return NextOffsetAfter(ref records, fetchOffset);
        }
    }

    private void OutOfRange(PartitionState state, FetchTarget target, bool isRecreated)
    {
        if (state.PreferredReplica >= 0)
        {
            // A follower may lag, so check with the leader before resetting the position.
            state.PreferredReplica = -1;
            return;
        }

        // Records buffered before that offset are still valid.
        if (state.BufferedBytes > 0)
        {
            state.NotBeforeTimestamp = context.TimestampAfter(context.Cluster.RetryBackoff.After(1));
            return;
        }

        // Every record of a re-created topic is unread, so a reset to the latest offset would skip some.
        if (isRecreated && context.ResetPolicyFor(state) != OffsetReset.None)
        {
            ConsumerLogMessages.PositionOfDeletedTopic(context.Logger, state.Partition, target.Offset);
            state.RequestReset(OffsetReset.Earliest);
            return;
        }

        ConsumerLogMessages.OffsetOutOfRange(context.Logger, state.Partition, target.Offset, context.ResetPolicyFor(state).Name);
        state.NotBeforeTimestamp = context.TimestampAfter(context.Options.RetryBackoffMax);
        context.ResetOrReport(state, () => new OffsetOutOfRangeException(state.Partition, target.Offset));
    }

    private void LeaderMoved(PartitionState state, FetchResponse.PartitionData partition, FetchResponse response)
    {
        var leader = partition.CurrentLeader;
        if (leader.LeaderId >= 0 && leader.LeaderEpoch >= 0)
        {
            var endpoint = response.NodeEndpoints.Find(node => node.NodeId == leader.LeaderId);
            var node = endpoint is null ? null : new Node(endpoint.NodeId, endpoint.Host, endpoint.Port, endpoint.Rack);
            context.Cluster.Metadata.UpdateLeader(state.Partition, leader.LeaderId, leader.LeaderEpoch, node);
        }

        context.Cluster.Metadata.RequestUpdate();
    }
}
