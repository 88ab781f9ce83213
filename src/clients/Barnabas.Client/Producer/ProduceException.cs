using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

/// <summary>A record was not delivered. The inner exception is the cause.</summary>
public sealed class ProduceException(TopicPartition partition, KafkaException reason) : KafkaException(reason.ErrorCode, reason.Message, reason)
{
    /// <summary>The target partition.</summary>
    public TopicPartition TopicPartition { get; } = partition;
}
