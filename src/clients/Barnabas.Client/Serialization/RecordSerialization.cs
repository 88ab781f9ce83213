using System.Buffers;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;

namespace Barnabas.Client.Serialization;

/// <summary>Converts whole records to and from bytes, for components that store or route records outside a typed client.</summary>
internal static class RecordSerialization
{
    public static ValueTask<ProducerRecord<byte[]?, byte[]?>> SerializeAsync<TKey, TValue>(
        ProducerRecord<TKey, TValue> record,
        ISerializer<TKey> keys,
        ISerializer<TValue> values,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        var key = BytesOf(keys, record.Key, new SerializationContext(record.Topic, IsKey: true));
        var value = BytesOf(values, record.Value, new SerializationContext(record.Topic, IsKey: false));
        return new(
            new ProducerRecord<byte[]?, byte[]?>(record.Topic, key, value)
            {
                Partition = record.Partition,
                Timestamp = record.Timestamp,
                Headers = record.Headers,
            }
        );
    }

    public static ValueTask<ConsumeResult<TKey, TValue>> DeserializeAsync<TKey, TValue>(
        ConsumeResult<byte[]?, byte[]?> raw,
        IDeserializer<TKey> keys,
        IDeserializer<TValue> values,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        var key = keys.Deserialize(raw.Key, raw.Key is null, new SerializationContext(raw.Topic, IsKey: true));
        var value = values.Deserialize(raw.Value, raw.Value is null, new SerializationContext(raw.Topic, IsKey: false));
        return new(ConsumeResult<TKey, TValue>.FromRaw(raw, key, value));
    }

    private static byte[]? BytesOf<T>(ISerializer<T> serializer, T data, SerializationContext context)
    {
        var buffer = new ArrayBufferWriter<byte>();
        return serializer.Serialize(data, buffer, context) ? buffer.WrittenSpan.ToArray() : null;
    }
}
