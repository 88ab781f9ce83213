using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Producer;

// Manages the idempotent producer's id and epoch (KIP-98). If a failure leaves a sequence gap, the epoch is bumped and the partition's sequence restarts at 0
// (KIP-360).
internal sealed partial class Sender
{
    private long _producerId = RecordBatchLayout.NoProducerId;
    private short _producerEpoch = RecordBatchLayout.NoProducerEpoch;
    private volatile Task<InitProducerIdResponse>? _obtaining;
    private int _producerIdFailures;
    private long _producerIdRetryMs;

    // The broker retains this many batches per producer and partition for deduplication. A retry of an older batch would not be detected as a duplicate.
    private const int RememberedBatches = 5;

    private bool HasProducerId => _producerId != RecordBatchLayout.NoProducerId;

    private void ObtainProducerId(long now, ref long wakeMs)
    {
        if (HasProducerId)
            return;
        if (_obtaining is { IsCompleted: true } obtained)
        {
            _obtaining = null;
            Take(obtained, now);
        }
        if (HasProducerId || _obtaining is not null)
            return;
        if (now < _producerIdRetryMs)
        {
            wakeMs = Math.Min(wakeMs, _producerIdRetryMs);
            return;
        }
        _obtaining = RequestProducerIdAsync();
        _ = SignalAfterAsync(_obtaining);
    }

    private async Task<InitProducerIdResponse> RequestProducerIdAsync()
    {
        var connection = await _cluster.ConnectToAnyAsync(_stopping.Token);
        var request = new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = int.MaxValue };
        var response = await connection.SendAsync(request, _stopping.Token);
        return response.ErrorCode == ErrorCode.None ? response : throw response.ErrorCode.ToException();
    }

    private async Task SignalAfterAsync(Task task)
    {
        await task.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        _accumulator.Signal.Set();
    }

    private void Take(Task<InitProducerIdResponse> obtained, long now)
    {
        if (obtained.IsCompletedSuccessfully)
        {
            _producerIdFailures = 0;
            (_producerId, _producerEpoch) = (obtained.Result.ProducerId, obtained.Result.ProducerEpoch);
            ProducerLogMessages.ProducerIdObtained(_logger, _producerId, _producerEpoch);
            return;
        }
        if (obtained.IsCanceled)
            return;
        var error = obtained.Exception!.InnerException!;
        ProducerLogMessages.ProducerIdFailed(_logger, error.Message);
        _producerIdRetryMs = now + (long)_cluster.RetryBackoff.After(++_producerIdFailures).TotalMilliseconds;
        if (ErrorClassification.IsRetriable(error) || error is NoNodeAvailableException or UnresolvedBootstrapException)
            return;

        // Not fatal: an ACL or a login can be corrected, and the next record then obtains an ID.
        var reason = error as KafkaException ?? new KafkaException(ErrorCode.UnknownServerError, error.Message, error);
        var failed = new List<ProducerBatch>();
        foreach (var queue in _active)
        {
            while (queue.Peek(out _) is { } waiting)
            {
                Dequeue(waiting);
                failed.Add(waiting);
            }
        }

        // After the loop, because a delivery handler can produce its record again.
        foreach (var batch in failed)
            Fail(batch, reason);
    }

    /// <summary>Whether the queue's first batch has valid sequence numbers or can be assigned them now.</summary>
    private bool PrepareSequence(PartitionQueue queue, ProducerBatch batch)
    {
        if (!HasProducerId)
            return false;
        if (queue is { NeedsNewEpoch: true, IsSequenceRejected: false, InFlight: [var oldest, ..] } && _transactions is null)
            return ReferenceEquals(oldest, batch);
        if (queue.NeedsNewEpoch && !RestartSequences(queue))
            return false;
        // Retry in order: only the oldest in-flight batch may be resent.
        if (batch.HasSequence)
            return ReferenceEquals(queue.InFlight[0], batch);
        if (queue.ProducerId == _producerId && queue.ProducerEpoch == _producerEpoch)
            return queue.InFlight.Count == 0 || (queue.HasAcknowledgedBatch && queue.NextNumber - queue.InFlight[0].Number < RememberedBatches);
        if (queue.InFlight.Count > 0)
            return false;
        queue.StartSequences(_producerId, _producerEpoch);
        return true;
    }

    private bool RestartSequences(PartitionQueue queue)
    {
        if (queue.OnWireCount > 0)
            return false;
        if (queue.ProducerId == _producerId && queue.ProducerEpoch == _producerEpoch)
        {
            // Only the coordinator bumps a transactional producer's epoch, when the transaction is aborted.
            if (_transactions is not null)
                return false;
            if (_producerEpoch == short.MaxValue)
            {
                // The epoch is exhausted. The next iteration obtains a new producer id.
                _producerId = RecordBatchLayout.NoProducerId;
                _accumulator.Signal.Set();
                return false;
            }
            _producerEpoch++;
        }
        queue.StartSequences(_producerId, _producerEpoch);
        foreach (var batch in queue.InFlight)
            AssignSequence(queue, batch);
        queue.NeedsNewEpoch = queue.IsSequenceRejected = false;
        ProducerLogMessages.SequencesRestarted(_logger, queue.Partition, _producerId, _producerEpoch);
        return true;
    }

    private static void AssignSequence(PartitionQueue queue, ProducerBatch batch)
    {
        batch.SetSequence(queue.ProducerId, queue.ProducerEpoch, queue.NextSequence);
        batch.Number = queue.NextNumber++;
        queue.NextSequence = RecordBatchLayout.IncrementSequence(queue.NextSequence, batch.RecordCount);
    }
}
