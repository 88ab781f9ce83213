#nullable enable
using System.Collections.Concurrent;
using System.IO.Hashing;
using Barnabas.Client.Metadata;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Records;

namespace Confluent.Kafka;

/// <summary>Implements librdkafka's built-in partitioners and invokes custom ones.</summary>
internal sealed class KeyPartitioner(
    string name,
    TimeSpan stickiness,
    IReadOnlyDictionary<string, PartitionerDelegate> byTopic,
    PartitionerDelegate? otherwise,
    Random random
) : IPartitioner
{
    private readonly string _name = name.ToLowerInvariant();
    private readonly ConcurrentDictionary<string, Choice> _choices = new(StringComparer.Ordinal);

    public int Partition(Barnabas.Client.Metadata.TopicMetadata topic, bool hasKey, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var count = topic.Partitions.Count;
        // As in librdkafka, custom partitioners are skipped for keyless messages if sticky partitioning is enabled.
        if ((hasKey || stickiness == TimeSpan.Zero) && (byTopic.GetValueOrDefault(topic.Name) ?? otherwise) is { } own)
        {
            var chosen = own(topic.Name, count, key, !hasKey).Value;
            return chosen >= 0 && chosen < count ? chosen : throw new KafkaException(ErrorCode.Local_UnknownPartition);
        }
        return _name switch
        {
            "consistent" => Crc(key, count),
            "consistent_random" when key.Length > 0 => Crc(key, count),
            "murmur2" => Murmur2.PartitionForKey(key, count),
            "murmur2_random" when hasKey => Murmur2.PartitionForKey(key, count),
            "fnv1a" => Fnv1a(key, count),
            "fnv1a_random" when hasKey => Fnv1a(key, count),
            _ => NextStickyPartition(topic),
        };
    }

    private static int Crc(ReadOnlySpan<byte> key, int count) => (int)(Crc32.HashToUInt32(key) % (uint)count);

    private static int Fnv1a(ReadOnlySpan<byte> key, int count)
    {
        var hash = 0x811c9dc5;
        foreach (var one in key)
            hash = (hash ^ one) * 0x01000193;
        return (int)((uint)Math.Abs((long)(int)hash) % (uint)count);
    }

    // Sticks to a random partition for a while, so that batches fill.
    private int NextStickyPartition(Barnabas.Client.Metadata.TopicMetadata topic)
    {
        var now = TimeProvider.System.GetTimestamp();
        if (
            _choices.TryGetValue(topic.Name, out var choice)
            && choice.Partition < topic.Partitions.Count
            && TimeProvider.System.GetElapsedTime(choice.Since, now) < stickiness
        )
            return choice.Partition;
        int partition;
        lock (random)
            partition = random.Next(topic.Partitions.Count);
        if (topic.Partitions[partition].LeaderId < 0 && topic.Partitions.FirstOrDefault(other => other.LeaderId >= 0) is { } led)
            partition = led.Partition;
        _choices[topic.Name] = new Choice(partition, now);
        return partition;
    }

    private sealed record Choice(int Partition, long Since);
}
