using Barnabas.Client.Consumer;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>Tracks which of a sink task's records are buffered, so that each gets one outcome however often it is put or reported. Thread-safe.</summary>
internal sealed class SinkLedger(RecordLedger records) : ISinkLedger
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, Partition> _partitions = [];
    private volatile string? _bufferCondition;

    public RecordLedger Records => records;

    /// <summary>The event that the sink's own buffer waits for, or null if the sink has not named one.</summary>
    public string? BufferCondition => _bufferCondition;

    /// <summary>Whether any lost records wait for <see cref="CountLossesBefore"/>.</summary>
    public bool HasPendingLosses
    {
        get
        {
            lock (_gate)
                return _partitions.Values.Any(state => !state.Losses.IsEmpty);
        }
    }

    public void Read(List<ConsumeResult<byte[]?, byte[]?>> polled)
    {
        lock (_gate)
        {
            records.Read(polled.Count);
            (TopicPartition Id, Partition? State) last = default;
            foreach (var result in polled)
            {
                if (last.State is null || result.TopicPartition != last.Id)
                    last = (result.TopicPartition, StateOf(result.TopicPartition));

                // The log was truncated or re-created. The sink has the earlier records, but no pre-commit will cover them.
                if (result.Offset < last.State.Buffered.End)
                {
                    records.Settle(RecordOutcome.Delivered, last.State.Buffered.RemoveFrom(0));
                    last.State.Accepted = 0;
                    CountLossesBefore(last.Id, long.MaxValue);
                }
                last.State.Buffered.Add(result.Offset);
            }
        }
    }

    /// <summary>Records that the sink has accepted all records before these offsets.</summary>
    public void Accept(IReadOnlyDictionary<TopicPartition, long> offsets)
    {
        lock (_gate)
        {
            foreach (var (partition, offset) in offsets)
                _partitions.GetValueOrDefault(partition)?.Accepted = offset;
        }
    }

    /// <summary>
    /// Takes a failed record, which the caller must then settle or release. A record that already has an outcome is counted as read again, because it gets
    /// another dead letter.
    /// </summary>
    public void Take(TopicPartition partition, long offset)
    {
        if (!Remove(partition, offset))
            records.Read(1);
    }

    public void Filter(TopicPartition partition, long offset)
    {
        if (Remove(partition, offset))
            records.Settle(RecordOutcome.Filtered);
    }

    public void Deliver(SinkRecord record)
    {
        if (Remove(new TopicPartition(record.OriginalTopic, record.OriginalPartition), record.Offset))
            records.Settle(RecordOutcome.Delivered);
    }

    public void Skip(SinkRecord record, string reason)
    {
        if (!Remove(new TopicPartition(record.OriginalTopic, record.OriginalPartition), record.Offset))
            return;
        records.Explain(reason);
        records.Settle(RecordOutcome.Skipped);
    }

    public void Discard(SinkRecord record, string reason)
    {
        var partition = new TopicPartition(record.OriginalTopic, record.OriginalPartition);
        if (!Remove(partition, record.Offset))
            return;
        records.Explain(reason);
        records.Settle(RecordOutcome.Discarded);
        Lose(partition, record.Offset + 1, 1, reason);
    }

    /// <summary>Records that a number of records before an offset are lost.</summary>
    public void Lose(TopicPartition partition, long end, long count, string reason)
    {
        lock (_gate)
            StateOf(partition).Losses.Add(end, count, reason);
    }

    /// <summary>Counts the lost records before an offset that the task will not read again. Returns whether there were any.</summary>
    public bool CountLossesBefore(TopicPartition partition, long offset)
    {
        lock (_gate)
        {
            if (_partitions.GetValueOrDefault(partition)?.Losses.TakeBefore(offset) is not var (count, reason))
                return false;
            records.Lose(count, reason);
            return true;
        }
    }

    public void DeliverBefore(TopicPartition partition, long offset)
    {
        lock (_gate)
            records.Settle(RecordOutcome.Delivered, _partitions.GetValueOrDefault(partition)?.Buffered.RemoveBefore(offset) ?? 0);
    }

    public void DeliverAccepted()
    {
        lock (_gate)
        {
            foreach (var partition in _partitions.Values)
                records.Settle(RecordOutcome.Delivered, partition.Buffered.RemoveBefore(partition.Accepted));
        }
    }

    public void BufferWaitsFor(string? condition) => _bufferCondition = condition;

    /// <summary>Releases the records that a seek discards: those that are consumed again, and those that the sink has not accepted.</summary>
    public void Seek(TopicPartition partition, long offset)
    {
        lock (_gate)
        {
            if (!_partitions.TryGetValue(partition, out var state))
                return;
            records.Release(state.Buffered.RemoveFrom(state.Accepted = Math.Min(state.Accepted, offset)));
            state.Losses.RemoveFrom(offset);
        }
    }

    /// <summary>Releases the buffered records of closed partitions, which their next owner reads again.</summary>
    public void Close(IEnumerable<TopicPartition> partitions)
    {
        lock (_gate)
        {
            foreach (var partition in partitions)
            {
                if (_partitions.Remove(partition, out var state))
                    records.Release(state.Buffered.RemoveFrom(0));
            }
        }
    }

    private Partition StateOf(TopicPartition partition) => _partitions.GetValueOrDefault(partition) ?? (_partitions[partition] = new());

    private bool Remove(TopicPartition partition, long offset)
    {
        lock (_gate)
            return _partitions.TryGetValue(partition, out var state) && state.Buffered.Remove(offset);
    }

    private sealed class Partition
    {
        public OffsetSet Buffered { get; } = new();

        public PendingLosses Losses { get; } = new();

        public long Accepted { get; set; }
    }
}
