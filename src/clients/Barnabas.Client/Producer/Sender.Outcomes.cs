using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producer;

// Handles produce responses. As in the Java producer, each batch is completed, retried, split or failed.
internal sealed partial class Sender
{
    private const short LowestVersionThrottledByClients = 6;

    private void Handle(ProduceOutcome outcome, long now)
    {
        outcome.Node.InFlightCount--;
        foreach (var batch in outcome.Batches)
        {
            batch.IsOnWire = false;
            batch.Queue.OnWireCount--;
        }
        if (outcome.Error is { } error)
        {
            var reason = error as KafkaException ?? new KafkaException(ErrorCode.UnknownServerError, error.Message, error);
            foreach (var batch in outcome.Batches)
            {
                batch.MarkSendEndUnknown();
                HandleError(batch, reason, hasNewLeader: false, now);
            }
            return;
        }
        if (outcome.Response is not { } response)
        {
            foreach (var batch in outcome.Batches)
                Deliver(batch, -1, -1);
            return;
        }
        if (response.ThrottleTimeMs > 0 && outcome.Version >= LowestVersionThrottledByClients)
            outcome.Node.MutedUntilMs = now + response.ThrottleTimeMs;
        var partitionResponses = Index(response, outcome.Snapshot, outcome.Version);
        foreach (var batch in outcome.Batches)
        {
            if (partitionResponses.TryGetValue(batch.Queue.Partition, out var partitionResponse))
                Handle(batch, partitionResponse, response, now);
            else
                HandleError(
                    batch,
                    new KafkaException(ErrorCode.UnknownServerError, "The produce response has no result for the partition."),
                    hasNewLeader: false,
                    now
                );
        }
    }

    private static Dictionary<TopicPartition, ProduceResponse.PartitionProduceResponse> Index(ProduceResponse response, ClusterSnapshot snapshot, short version)
    {
        var partitionResponses = new Dictionary<TopicPartition, ProduceResponse.PartitionProduceResponse>();
        foreach (var topic in response.Responses)
        {
            var name = version >= LowestVersionOfTopicIds ? snapshot.FindTopic(topic.TopicId)?.Name : topic.Name;
            if (name is null)
                continue;
            foreach (var partition in topic.PartitionResponses)
                partitionResponses[new TopicPartition(name, partition.Index)] = partition;
        }
        return partitionResponses;
    }

    private void Handle(ProducerBatch batch, ProduceResponse.PartitionProduceResponse partitionResponse, ProduceResponse response, long now)
    {
        if (partitionResponse.ErrorCode is ErrorCode.None)
        {
            Deliver(batch, partitionResponse.BaseOffset, partitionResponse.LogAppendTimeMs);
            return;
        }
        if (partitionResponse.ErrorCode is ErrorCode.DuplicateSequenceNumber && _options.IsIdempotent)
        {
            // An earlier attempt wrote the batch, but the broker no longer knows its offset.
            Deliver(batch, -1, -1);
            return;
        }
        if (partitionResponse.ErrorCode is ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition)
            batch.RejectedAttempts++;
        var error = partitionResponse.ErrorCode switch
        {
            ErrorCode.TopicAuthorizationFailed => ErrorClassification.TopicsNotAuthorized(batch.Queue.Partition.Topic),
            ErrorCode.TransactionalIdAuthorizationFailed => TransactionErrors.IdNotAuthorized(_options.TransactionalId),
            _ => partitionResponse.ErrorCode.ToException(partitionResponse.ErrorMessage),
        };
        if (batch.IsForwarded && !batch.IsDone && RejectsSizeOrEncoding(partitionResponse))
        {
            batch.Queue.Topic.HasRejectedForwardedBatch = true;
            Split(batch);
            return;
        }
        if (_options.IsolatesInvalidRecords && !batch.IsDone && MayContainValidRecords(batch, partitionResponse))
        {
            Split(batch);
            return;
        }
        if (partitionResponse.RecordErrors.Count > 0)
        {
            FailRecords(batch, partitionResponse, error);
            return;
        }
        HandleError(batch, error, TakeNewLeader(batch.Queue.Partition, partitionResponse, response), now);
    }

    private static bool RejectsSizeOrEncoding(ProduceResponse.PartitionProduceResponse response) =>
        response.ErrorCode is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord && response.RecordErrors.Count == 0;

    private static bool MayContainValidRecords(ProducerBatch batch, ProduceResponse.PartitionProduceResponse response) =>
        response.ErrorCode is ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp or ErrorCode.RecordListTooLarge
        && batch.RecordCount > Math.Max(1, response.RecordErrors.Count);

    private bool TakeNewLeader(TopicPartition partition, ProduceResponse.PartitionProduceResponse partitionResponse, ProduceResponse response)
    {
        var leader = partitionResponse.CurrentLeader;
        if (partitionResponse.ErrorCode is not (ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch) || leader is null || leader.LeaderId < 0)
            return false;
        var endpoint = response.NodeEndpoints.Find(one => one.NodeId == leader.LeaderId);
        var before = _cluster.Metadata.Current.LeaderOf(partition);
        _cluster.Metadata.UpdateLeader(
            partition,
            leader.LeaderId,
            leader.LeaderEpoch,
            endpoint is null ? null : new Node(endpoint.NodeId, endpoint.Host, endpoint.Port, endpoint.Rack)
        );
        return _cluster.Metadata.Current.LeaderOf(partition) is { } after && after != before;
    }

    private void HandleError(ProducerBatch batch, KafkaException error, bool hasNewLeader, long now)
    {
        var queue = batch.Queue;
        if (ErrorClassification.NeedsMetadataRefresh(error.ErrorCode))
            _cluster.Metadata.RequestUpdate();
        if (batch.IsDone)
        {
            // The batch expired while in flight. It is unknown whether the broker wrote it.
            Forget(batch);
            queue.NeedsNewEpoch |= batch.HasSequence;
            return;
        }
        // A batch that has grown with a backlog must not fail on a topic whose segments hold the usual size.
        var exceedsSegment = error.ErrorCode == ErrorCode.RecordListTooLarge && _options.ScalesBatchSize && batch.SizeInBytes > _accumulator.BatchBytes;
        if ((error.ErrorCode == ErrorCode.MessageTooLarge || exceedsSegment) && batch.RecordCount > 1)
        {
            var recordCount = batch.RecordCount;
            var partCount = Split(batch);
            ProducerLogMessages.Split(_logger, queue.Partition, recordCount, partCount);
            return;
        }
        batch.LastError = error;
        if (batch.CreatedMs + _deliveryMs <= now && ErrorClassification.IsRetriable(error))
        {
            // Report the same error whether the batch expires in the queue or in flight.
            Fail(batch, Expired(batch, now));
            return;
        }
        // An earlier batch has failed, and this response confirms the sequence gap. The epoch bump resolves it, so a backoff would only stall the partition.
        var confirmsGap = error.ErrorCode == ErrorCode.OutOfOrderSequenceNumber && queue.NeedsNewEpoch && !queue.IsSequenceRejected && _transactions is null;
        if (!CanRetry(batch, error, now))
        {
            Fail(batch, error);
            return;
        }
        ProducerLogMessages.Retrying(_logger, queue.Partition, batch.RecordCount, error.ErrorCode, batch.Attempts);
        batch.RetryAtMs = hasNewLeader || confirmsGap ? now : now + (long)_cluster.RetryBackoff.After(batch.Attempts).TotalMilliseconds;
        queue.Requeue(batch);
    }

    private bool CanRetry(ProducerBatch batch, KafkaException error, long now)
    {
        if (batch.CreatedMs + _deliveryMs <= now || batch.Attempts > _options.Retries || _isForced)
            return false;
        if (!batch.HasSequence)
            return ErrorClassification.IsRetriable(error);
        switch (error.ErrorCode)
        {
            case ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId when _transactions is not null:
                // Retriable if an earlier batch is being retried; otherwise the transaction has a sequence gap.
                return error.ErrorCode == ErrorCode.OutOfOrderSequenceNumber && !ReferenceEquals(batch.Queue.InFlight[0], batch);
            case ErrorCode.OutOfOrderSequenceNumber:
                // If an earlier batch failed, this one is simply retried after it. Otherwise the broker has lost earlier records, and an epoch bump is
                // required.
                if (ReferenceEquals(batch.Queue.InFlight[0], batch))
                    batch.Queue.NeedsNewEpoch = batch.Queue.IsSequenceRejected = true;
                return true;
            case ErrorCode.UnknownProducerId:
                batch.Queue.NeedsNewEpoch = batch.Queue.IsSequenceRejected = true;
                return true;
            default:
                return ErrorClassification.IsRetriable(error);
        }
    }

    private void Deliver(ProducerBatch batch, long baseOffset, long logAppendTime)
    {
        batch.Queue.HasAcknowledgedBatch |= batch.HasSequence;
        batch.Queue.Topic.AcceptedBatchBytes = Math.Max(batch.Queue.Topic.AcceptedBatchBytes, batch.SizeInBytes);
        Complete(batch, baseOffset, logAppendTime, null, null);
        Forget(batch);
    }

    private void Fail(ProducerBatch batch, KafkaException error)
    {
        _transactions?.OnBatchFailed(error);
        batch.Queue.NeedsNewEpoch |= batch.HasSequence;
        SuspendAfter(batch, error);
        Complete(batch, -1, -1, _ => error, error);
        Forget(batch);
    }

    // The broker identifies the invalid records (KIP-467). The rest of the batch fails with them.
    private void FailRecords(ProducerBatch batch, ProduceResponse.PartitionProduceResponse partitionResponse, KafkaException error)
    {
        var messages = new Dictionary<int, string?>();
        foreach (var one in partitionResponse.RecordErrors)
            messages[one.BatchIndex] = one.BatchIndexErrorMessage;
        var others = new KafkaException(
            partitionResponse.ErrorCode,
            "Failed to append record because it was part of a batch which had one more more invalid records"
        );
        batch.Queue.NeedsNewEpoch |= batch.HasSequence;
        _transactions?.OnBatchFailed(error);
        SuspendAfter(batch, error);
        Complete(
            batch,
            -1,
            -1,
            index => messages.TryGetValue(index, out var message) ? new KafkaException(partitionResponse.ErrorCode, message ?? error.Message) : others,
            error
        );
        Forget(batch);
    }

    private void SuspendAfter(ProducerBatch batch, KafkaException error)
    {
        if (_accumulator.SuspendsFailedPartitions)
            batch.Queue.Failure ??= error;
    }

    /// <returns>The number of new batches.</returns>
    private int Split(ProducerBatch batch)
    {
        var queue = batch.Queue;
        queue.Topic.CompressionRatio.Reset(batch.CompressionRatio);
        queue.Topic.HasSplitBatch = true;
        // The topic's limit may have been lowered.
        if (batch.SizeInBytes <= queue.Topic.AcceptedBatchBytes)
            queue.Topic.AcceptedBatchBytes = 0;
        // Target at most half the size, so that splitting terminates regardless of the limits.
        var uncompressed = Math.Max(batch.SizeInBytes, (int)(batch.SizeInBytes / Math.Max(batch.CompressionRatio, 0.001)));
        var options = _accumulator.BatchOptionsFor(new RecordBatch(batch.Bytes).Compression);
        var parts = batch.Split(options, Math.Min(_accumulator.BatchBytes, uncompressed / 2), queue.ProducerId, queue.ProducerEpoch);
        var place = queue.InFlight.IndexOf(batch);
        queue.InFlight.RemoveAt(place);
        foreach (var part in parts)
        {
            _accumulator.Add(part);
            if (part.HasSequence)
                queue.InFlight.Insert(place++, part);
            queue.Requeue(part);
        }
        batch.CompleteAs(parts);
        _accumulator.Remove(batch);
        return parts.Count;
    }

    private void Complete(ProducerBatch batch, long baseOffset, long logAppendTime, Func<int, KafkaException?>? errorOf, KafkaException? error)
    {
        if (!batch.IsDone)
            ClientTelemetry.CountSent(batch.Queue.Partition, batch.RecordCount, NowMs - batch.CreatedMs, error);
        if (error is not null)
            Lost.Add(batch.Queue.Partition, batch.CountWithoutHandler(), error);
        // A transaction reports its failed records when it is committed.
        if (error is not null && _transactions is null && batch.CountUnobserved(trustsTasks: true) is > 0 and var count)
            _unobserved.Add(batch.Queue.Partition.Topic, count, ErrorCodes.Name(error.ErrorCode), error.Message);
        batch.Complete(baseOffset, logAppendTime, errorOf, HandlerFailed, _accumulator.Callbacks);
    }

    private void Forget(ProducerBatch batch)
    {
        batch.Queue.InFlight.Remove(batch);
        _accumulator.Remove(batch);
    }
}
