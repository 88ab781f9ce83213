using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producer;

/// <summary>
/// The unsent batches of one partition, oldest first. Callers append to the last batch under the lock. The sender loop drains the queue and has exclusive
/// access to sequence numbers and in-flight state.
/// </summary>
internal sealed class PartitionQueue(TopicQueues topic, TopicPartition partition, RecordAccumulator accumulator)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<ProducerBatch> _waiting = [];
    private ProducerBatch? _open;
    private long _nextOrder;
    private bool _isActive;

    public TopicPartition Partition { get; } = partition;

    public TopicQueues Topic { get; } = topic;

    /// <summary>The encoding of new batches.</summary>
    public RecordBatchOptions BatchOptions { get; set; } = accumulator.BatchOptions;

    /// <summary>The error with which all batches fail instead of being sent, or null.</summary>
    public KafkaException? Failure
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The number of queued batches.</summary>
    public int Length => _waiting.Count;

    /// <summary>Batches that were sent or await a retry, oldest first. Sender loop only.</summary>
    public List<ProducerBatch> InFlight { get; } = [];

    /// <summary>The number of batches awaiting a response. Sender loop only.</summary>
    public int OnWireCount { get; set; }

    /// <summary>Whether the last batch that was sent may be too large for the topic, and would then be split and sent again. Sender loop only.</summary>
    public bool MaySplitLastBatch { get; set; }

    /// <summary>The producer id that the partition's sequence numbers belong to. Sender loop only, like the epoch and next sequence below.</summary>
    public long ProducerId { get; set; } = RecordBatchLayout.NoProducerId;

    public short ProducerEpoch { get; set; } = RecordBatchLayout.NoProducerEpoch;

    public int NextSequence { get; set; }

    /// <summary>Restarts sequence numbers at 0.</summary>
    public void StartSequences(long producerId, short producerEpoch) =>
        (ProducerId, ProducerEpoch, NextSequence, HasAcknowledgedBatch) = (producerId, producerEpoch, 0, false);

    /// <summary>
    /// Whether a broker has accepted a batch with this producer id and epoch. While this is false, only one batch may be in flight. The reason is that a broker
    /// without producer state accepts any sequence number, so it could accept the second batch after the first failed with a retriable error. Sender loop only.
    /// </summary>
    public bool HasAcknowledgedBatch { get; set; }

    /// <summary>The ordinal of the next batch to be assigned sequence numbers. Sender loop only.</summary>
    public long NextNumber { get; set; }

    /// <summary>Whether a failure left a sequence gap, which requires an epoch bump before the next send. Sender loop only.</summary>
    public bool NeedsNewEpoch { get; set; }

    /// <summary>
    /// Whether the broker has rejected the sequence number of the oldest in-flight batch. While this is false, the batch may already be in the log, so
    /// resending it with a new sequence number could duplicate it. Used only by the sender loop.
    /// </summary>
    public bool IsSequenceRejected { get; set; }

    /// <summary>
    /// Appends to the open batch or a new one. Returns null if <c>buffer.memory</c> is exhausted; the next call must then pass at least
    /// <paramref name="neededBytes"/> as <paramref name="reservedBytes"/>.
    /// </summary>
    public AppendResult? TryAppend(in SerializedRecord record, long nowMs, ref int reservedBytes, out int neededBytes)
    {
        ProducerBatch? filled = null;
        AppendResult? result = null;
        neededBytes = 0;
        lock (_gate)
        {
            ThrowIfClosed();
            var ratio = Topic.CompressionRatio.Estimate;
            if (_open is { } open)
            {
                if (open.TryAppend(record, ratio, accumulator.Memory))
                    return Appended(open, isNew: false, filled: null);
                filled = Close();
            }
            neededBytes = (int)Math.Clamp(RecordBatchLayout.HeaderBytes + record.UpperBoundBytes, accumulator.BatchBytes, accumulator.Memory.TotalBytes);
            if (reservedBytes < neededBytes && accumulator.Memory.TryReserve(neededBytes - reservedBytes))
                reservedBytes = neededBytes;
            if (reservedBytes >= neededBytes)
            {
                var targetBytes = ReserveTarget(ref reservedBytes);
                var batch = new ProducerBatch(this, BatchOptions, targetBytes, reservedBytes, _nextOrder, nowMs);
                batch.TryAppend(record, ratio, accumulator.Memory);
                reservedBytes = 0;
                _open = batch;
                _waiting.AddLast(batch);
                accumulator.Add(batch);
                result = Appended(batch, isNew: true, filled);
            }
        }
        filled?.Seal();
        return result;
    }

    /// <summary>Closes the open batch and appends a forwarded one, which takes over the reservation.</summary>
    public void Append(ForwardedBatch forwarded, IDeliveryHandler handler, Func<int, object?> stateOf, long nowMs, ref int reservedBytes)
    {
        ProducerBatch? closed;
        lock (_gate)
        {
            ThrowIfClosed();
            closed = Close();
            var batch = new ProducerBatch(this, forwarded, handler, stateOf, reservedBytes, _nextOrder, nowMs);
            _nextOrder += batch.RecordCount;
            _waiting.AddLast(batch);
            accumulator.Add(batch);
            reservedBytes = 0;
        }
        closed?.Seal();
    }

    /// <summary>Waits for any append in progress.</summary>
    public void WaitForAppend()
    {
        lock (_gate) { }
    }

    /// <summary>Returns the oldest queued batch and whether it is closed for appends.</summary>
    public ProducerBatch? Peek(out bool isClosed)
    {
        lock (_gate)
        {
            var first = _waiting.First?.Value;
            isClosed = first is not null && (!ReferenceEquals(first, _open) || first.IsFull);
            return first;
        }
    }

    /// <summary>Closes a queued batch for appends.</summary>
    public void Close(ProducerBatch batch)
    {
        lock (_gate)
        {
            if (ReferenceEquals(batch, _open))
                Close();
        }
    }

    public void Remove(ProducerBatch batch)
    {
        lock (_gate)
        {
            if (ReferenceEquals(batch, _open))
                Close();
            _waiting.Remove(batch);
        }
    }

    /// <summary>Re-enqueues a batch in its original order.</summary>
    public void Requeue(ProducerBatch batch)
    {
        lock (_gate)
        {
            var next = _waiting.First;
            while (next is not null && next.Value.Order < batch.Order)
                next = next.Next;
            if (next is null)
                _waiting.AddLast(batch);
            else
                _waiting.AddBefore(next, batch);
        }
    }

    /// <summary>Marks the queue as active. Returns false if it was already active.</summary>
    public bool TryActivate()
    {
        lock (_gate)
        {
            if (_isActive)
                return false;
            return _isActive = true;
        }
    }

    /// <summary>Marks the queue idle if nothing is queued or in flight, so that the sender loop can skip it.</summary>
    public bool TryDeactivate()
    {
        lock (_gate)
        {
            if (_waiting.Count > 0 || InFlight.Count > 0 || OnWireCount > 0)
                return false;
            _isActive = false;
            return true;
        }
    }

    // Each request takes one batch of a partition, so larger batches drain a backlog in fewer round trips and flushes. They never wait for memory.
    private int ReserveTarget(ref int reservedBytes)
    {
        var larger = accumulator.BacklogBatchBytes;
        var grows = _waiting.Count > 1 && larger > reservedBytes && BatchOptions.Codec.Type == CompressionType.None && !Topic.HasSplitBatch;
        return grows && accumulator.Memory.TryReserve(larger - reservedBytes) ? reservedBytes = larger : accumulator.BatchBytes;
    }

    private void ThrowIfClosed()
    {
        if (accumulator.IsClosed)
            throw new ObjectDisposedException("Producer", "Cannot perform operation after producer has been closed");
    }

    private AppendResult Appended(ProducerBatch batch, bool isNew, ProducerBatch? filled)
    {
        _nextOrder++;
        var completes = batch.IsFull || filled is not null;
        return new AppendResult(isNew, completes);
    }

    private ProducerBatch? Close()
    {
        var open = _open;
        _open = null;
        return open;
    }
}
