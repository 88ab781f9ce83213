using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producer;

/// <summary>A record to produce.</summary>
/// <typeparam name="TKey">The type of the key.</typeparam>
/// <typeparam name="TValue">The type of the value.</typeparam>
/// <param name="Topic">The target topic.</param>
/// <param name="Key">The key. The serializer decides which values are written as null.</param>
/// <param name="Value">The value. The serializer decides which values are written as null.</param>
public readonly record struct ProducerRecord<TKey, TValue>(string Topic, TKey Key, TValue Value)
{
    /// <summary>The partition; null lets the partitioner choose.</summary>
    public int? Partition { get; init; }

    /// <summary>The timestamp in Unix epoch milliseconds, or null for the current time.</summary>
    public long? Timestamp { get; init; }

    /// <summary>The headers, in order.</summary>
    public IReadOnlyList<RecordHeader>? Headers { get; init; }
}
