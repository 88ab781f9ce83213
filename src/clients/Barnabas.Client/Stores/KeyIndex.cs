using Barnabas.Protocol;

namespace Barnabas.Client.Stores;

/// <summary>
/// Tracks the latest record of each key of a topic-backed store. Adding partitions moves keys between partitions, whose offsets are not comparable, so such
/// records are ordered by timestamp. Not thread-safe.
/// </summary>
internal sealed class KeyIndex
{
    private readonly Dictionary<ByteKey, Latest> _live = [];
    private readonly Dictionary<ByteKey, Latest> _deleted = [];

    /// <summary>Returns a copy of the keys that have a value, with their partitions.</summary>
    public Dictionary<ByteKey, TopicPartition> CopyLiveKeys() => _live.ToDictionary(entry => entry.Key, entry => entry.Value.Partition);

    /// <summary>Makes a record the latest of its key. Returns false if another partition has a newer one.</summary>
    public bool TryAdd(ByteKey key, TopicPartition partition, long timestamp, bool isTombstone)
    {
        var isKnown = _live.TryGetValue(key, out var latest) || _deleted.TryGetValue(key, out latest);
        if (isKnown && latest.Partition != partition && latest.Timestamp > timestamp)
            return false;
        (isTombstone ? _live : _deleted).Remove(key);
        (isTombstone ? _deleted : _live)[key] = new Latest(partition, timestamp);
        return true;
    }

    /// <summary>Evicts tombstones older than the given time. All partitions must have been read up to that time.</summary>
    public void EvictTombstones(DateTimeOffset before)
    {
        foreach (var (key, latest) in _deleted)
            if (latest.Timestamp < before.ToUnixTimeMilliseconds())
                _deleted.Remove(key);
    }

    private readonly record struct Latest(TopicPartition Partition, long Timestamp);
}
