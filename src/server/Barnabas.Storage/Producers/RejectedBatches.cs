using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Producers;

/// <summary>
/// Remembers the idempotent batches that failed with a retriable error. A log accepts any sequence number from a producer that it does not know. If the
/// first batch were rejected and a later batch accepted, the retry of the first batch would fail. The producer would interpret that error as a duplicate
/// and lose the records. Thread-safe.
/// </summary>
internal sealed class RejectedBatches(TimeProvider time)
{
    private const int MaxEntries = 65_536;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<(TopicPartition Partition, long ProducerId), Entry> _entries = new();
    private readonly Queue<KeyValuePair<(TopicPartition, long), Entry>> _byAge = new();

    public void Add(TopicPartition partition, BatchHeader batch, ErrorCode error)
    {
        if (batch.ProducerId < 0 || ErrorOfEarlierBatch(partition, batch) is not null)
            return;
        var (key, entry) = ((partition, batch.ProducerId), new Entry(batch.ProducerEpoch, batch.BaseSequence, error, time.GetTimestamp()));
        lock (_byAge)
        {
            while (_byAge.TryPeek(out var oldest) && (_byAge.Count >= MaxEntries || IsExpired(oldest.Value)))
                _entries.TryRemove(_byAge.Dequeue());
            _entries[key] = entry;
            _byAge.Enqueue(new(key, entry));
        }
    }

    /// <summary>The error of an earlier batch of the same producer, which has to be retried first; null if there is none.</summary>
    public ErrorCode? ErrorOfEarlierBatch(TopicPartition partition, BatchHeader batch) =>
        _entries.TryGetValue((partition, batch.ProducerId), out var entry)
        && entry.Epoch == batch.ProducerEpoch
        && entry.Sequence < batch.BaseSequence
        && !IsExpired(entry)
            ? entry.Error
            : null;

    public void Remove(TopicPartition partition, long producerId)
    {
        // Unlike a removal, a lookup takes no lock.
        if (_entries.ContainsKey((partition, producerId)))
            _entries.TryRemove((partition, producerId), out _);
    }

    private bool IsExpired(Entry entry) => time.GetElapsedTime(entry.Timestamp) > Lifetime;

    private readonly record struct Entry(short Epoch, int Sequence, ErrorCode Error, long Timestamp);
}
