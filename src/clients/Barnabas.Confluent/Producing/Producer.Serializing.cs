#nullable enable
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;

namespace Confluent.Kafka;

// The send path for the asynchronous serializers of Barnabas.Client, such as those of Barnabas.SchemaRegistry.
internal sealed partial class Producer<TKey, TValue>
{
    private bool MayWait => keys.Waiting is not null || values.Waiting is not null;

    /// <summary>Completes when the message is enqueued. <paramref name="serialized"/> has the results of the other serializers.</summary>
    private ValueTask<Delivery> SerializeAndSendAsync(
        TopicPartition partition,
        Message<TKey, TValue> message,
        Headers? headers,
        (byte[]? Key, byte[]? Value) serialized,
        Func<int, Message<TKey, TValue>, Headers?, Delivery> createDelivery
    )
    {
        var topic = partition.Topic ?? throw new ProduceException<TKey, TValue>(ErrorCode.Local_InvalidArg, Failed(partition, message));
        var call = SerializationCall.Start(
            new ProducerRecord<TKey, TValue>(topic, message.Key, message.Value) { Headers = NativeHeaders.Of(headers) },
            keys.Waiting ?? new SerializedBytes<TKey>(serialized.Key),
            values.Waiting ?? new SerializedBytes<TValue>(serialized.Value)
        );
        if (call.IsReady && !shared.IsSerializing(topic))
        {
            var record = call.ToRecord();
            call.Release();
            return new(SendSerialized(partition, message, record, createDelivery));
        }
        return new(SendLaterAsync(partition, message, call, createDelivery));
    }

    private Task<Delivery> SendLaterAsync(
        TopicPartition partition,
        Message<TKey, TValue> message,
        SerializationCall call,
        Func<int, Message<TKey, TValue>, Headers?, Delivery> createDelivery
    )
    {
        // The application can reuse the message as soon as this returns.
        var copy = new Message<TKey, TValue>
        {
            Key = message.Key,
            Value = message.Value,
            Timestamp = message.Timestamp,
            Headers = message.Headers,
        };
        return shared.SendInOrderAsync(
            partition.Topic,
            call,
            record => SendSerialized(partition, copy, record, createDelivery),
            (code, cause) => cause is null ? new ProduceException<TKey, TValue>(code, Failed(partition, copy)) : new(code, Failed(partition, copy), cause)
        );
    }

    private Delivery SendSerialized(
        TopicPartition partition,
        Message<TKey, TValue> message,
        ProducerRecord<byte[]?, byte[]?> record,
        Func<int, Message<TKey, TValue>, Headers?, Delivery> createDelivery
    )
    {
        var headers = record.Headers is null ? null : NativeHeaders.ToHeaders(record.Headers);
        var delivery = createDelivery(SizeOf(record.Key, record.Value, headers), message, headers);
        Send(partition, message, headers, record.Key, record.Value, delivery);
        return delivery;
    }

    // As with any other message, cancellation ends only the wait.
    private async Task<DeliveryResult<TKey, TValue>> DeliverAfterSerializersAsync(
        TopicPartition partition,
        Message<TKey, TValue> message,
        Headers? headers,
        (byte[]? Key, byte[]? Value) serialized
    )
    {
        var delivery = await SerializeAndSendAsync(partition, message, headers, serialized, (size, sent, sentHeaders) =>
            shared.DeliveryReportsEnabled ? new AwaitedDelivery(size, Snapshot(partition, sent, sentHeaders), _fields) : new SilentDelivery(size)
        );
        return delivery is AwaitedDelivery awaited ? await awaited.Task : new() { TopicPartitionOffset = new(partition, Offset.Unset), Message = message };
    }

    // Produce throws serialization errors, so it has to wait, as with Confluent's AsSyncOverAsync.
    private void ProduceAfterSerializers(
        TopicPartition partition,
        Message<TKey, TValue> message,
        Headers? headers,
        (byte[]? Key, byte[]? Value) serialized,
        Action<DeliveryReport<TKey, TValue>>? handler
    )
    {
        Blocking.Run(async () =>
        {
            await SerializeAndSendAsync(partition, message, headers, serialized, CreateDelivery);
        });

        Delivery CreateDelivery(int size, Message<TKey, TValue> sent, Headers? sentHeaders) =>
            handler is null ? new SilentDelivery(size) : new HandledDelivery(size, Snapshot(partition, sent, sentHeaders), _fields, handler);
    }
}
