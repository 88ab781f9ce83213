namespace Confluent.Kafka;

/// <summary>Consuming or deserializing failed. The next call continues after the error.</summary>
public class ConsumeException : KafkaException
{
    /// <summary>Creates the exception with a cause, such as a deserializer's exception.</summary>
    public ConsumeException(ConsumeResult<byte[], byte[]> consumerRecord, Error error, Exception innerException)
        : base(error, innerException) => ConsumerRecord = consumerRecord;

    /// <summary>Creates the exception.</summary>
    public ConsumeException(ConsumeResult<byte[], byte[]> consumerRecord, Error error)
        : base(error) => ConsumerRecord = consumerRecord;

    /// <summary>The raw record and its position. Has no message if the error does not concern one.</summary>
    public ConsumeResult<byte[], byte[]> ConsumerRecord { get; }
}
