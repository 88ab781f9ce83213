using System.Collections.Concurrent;
using System.IO.Hashing;
using Barnabas.Client.Metadata;

namespace Barnabas.Client.Producer;

/// <summary>
/// librdkafka's default partitioner: a key selects a partition by its CRC-32. Records without a key stick to one partition for about one batch, and then move
/// to the next partition that has a leader. Thread-safe.
/// </summary>
internal sealed class ConsistentRandomPartitioner : IPartitioner
{
    private const int StickyBytes = 16 * 1024;
    private const int RecordOverheadBytes = 16;

    // The bytes of the keyless records of each topic. The first value determines the start, so that short-lived producers use different partitions.
    private readonly ConcurrentDictionary<string, long> _positions = new(StringComparer.Ordinal);

    public int Partition(TopicMetadata topic, bool hasKey, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var partitions = topic.Partitions;
        if (key.Length > 0)
            return (int)(Crc32.HashToUInt32(key) % (uint)partitions.Count);
        if (!_positions.ContainsKey(topic.Name))
            _positions.TryAdd(topic.Name, (long)Crc32.HashToUInt32(value) * StickyBytes);
        var position = _positions.AddOrUpdate(
            topic.Name,
            static (_, size) => size,
            static (_, sum, size) => sum + size,
            Math.Min(StickyBytes, value.Length + RecordOverheadBytes)
        );
        var first = (int)(position / StickyBytes % partitions.Count);
        for (var tried = 0; tried < partitions.Count; tried++)
        {
            if (partitions[(first + tried) % partitions.Count] is { LeaderId: >= 0 } available)
                return available.Partition;
        }

        return first;
    }
}
