namespace Confluent.Kafka;

/// <summary>A message was not produced.</summary>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public class ProduceException<TKey, TValue> : KafkaException
{
    /// <summary>Creates the exception with its cause.</summary>
    public ProduceException(Error error, DeliveryResult<TKey, TValue> deliveryResult, Exception innerException)
        : base(error, innerException) => DeliveryResult = deliveryResult;

    /// <summary>Creates the exception.</summary>
    public ProduceException(Error error, DeliveryResult<TKey, TValue> deliveryResult)
        : base(error) => DeliveryResult = deliveryResult;

    /// <summary>The message and its target partition.</summary>
    public DeliveryResult<TKey, TValue> DeliveryResult { get; }
}
