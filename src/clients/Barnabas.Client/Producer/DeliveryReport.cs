using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

/// <summary>The partition, offset and other metadata of a produced record.</summary>
/// <param name="TopicPartition">The partition.</param>
/// <param name="Offset">The offset, or -1 on failure or if the broker does not report it (acks=0, or a duplicate whose first response was lost).</param>
/// <param name="Timestamp">The stored timestamp, in Unix epoch milliseconds.</param>
/// <param name="SerializedKeyBytes">The size of the key, -1 for none.</param>
/// <param name="SerializedValueBytes">The size of the value, -1 for none.</param>
public readonly record struct DeliveryReport(TopicPartition TopicPartition, long Offset, long Timestamp, int SerializedKeyBytes, int SerializedValueBytes);
