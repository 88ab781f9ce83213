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

    // Each retry renews an entry. After this time, the batch has probably been accepted elsewhere, and the producer must learn of the gap.
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<Key, Entry> _entries = new();
    private readonly Queue<KeyValuePair<Key, Entry>> _byAge = new();

    /// <param name="topic">The topic name, which is used only without a topic ID.</param>
    /// <param name="topicId">The topic ID, or zero if neither the request nor this broker has it.</param>
    /// <param name="partition">The partition index.</param>
    /// <param name="records">The records, which have not been validated.</param>
    /// <param name="error">The retriable error.</param>
    public void Add(string? topic, Uuid topicId, int partition, ReadOnlySpan<byte> records, ErrorCode error)
    {
        if (records.Length < BatchHeader.Size || new BatchHeader(records) is not { ProducerId: >= 0 } batch)
            return;
        var key = new Key(topicId == Uuid.Zero ? topic : null, topicId, partition, batch.ProducerId);
        if (ErrorOfEarlierBatch(key, batch) is not null)
            return;
        var entry = new Entry(batch.ProducerEpoch, batch.BaseSequence, error, time.GetTimestamp());
        lock (_byAge)
        {
            while (_byAge.TryPeek(out var oldest) && (_byAge.Count >= MaxEntries || IsExpired(oldest.Value)))
                _entries.TryRemove(_byAge.Dequeue());
            _entries[key] = entry;
            _byAge.Enqueue(new(key, entry));
        }
    }

    /// <summary>The error for a batch that would overtake a rejected one of the same producer; null if there is none.</summary>
    public ErrorCode? ErrorOfEarlierBatch(TopicPartition partition, Uuid topicId, BatchHeader batch) =>
        ErrorOfEarlierBatch(new Key(partition.Topic, Uuid.Zero, partition.Partition, batch.ProducerId), batch)
        ?? ErrorOfEarlierBatch(new Key(null, topicId, partition.Partition, batch.ProducerId), batch);

    public void Remove(TopicPartition partition, Uuid topicId, long producerId)
    {
        Remove(new Key(partition.Topic, Uuid.Zero, partition.Partition, producerId));
        Remove(new Key(null, topicId, partition.Partition, producerId));
    }

    private ErrorCode? ErrorOfEarlierBatch(Key key, BatchHeader batch) =>
        _entries.TryGetValue(key, out var entry) && entry.Epoch == batch.ProducerEpoch && entry.Sequence < batch.BaseSequence && !IsExpired(entry)
            ? time.GetElapsedTime(entry.Timestamp) < RetryPeriod
                ? entry.Error
                : ErrorCode.OutOfOrderSequenceNumber
            : null;

    private void Remove(Key key)
    {
        // Unlike a removal, a lookup takes no lock.
        if (_entries.ContainsKey(key))
            _entries.TryRemove(key, out _);
    }

    private bool IsExpired(Entry entry) => time.GetElapsedTime(entry.Timestamp) > Lifetime;

    // A broker that does not know the topic yet has only the name or only the ID, depending on the request version.
    private readonly record struct Key(string? Topic, Uuid TopicId, int Partition, long ProducerId);

    private readonly record struct Entry(short Epoch, int Sequence, ErrorCode Error, long Timestamp);
}
