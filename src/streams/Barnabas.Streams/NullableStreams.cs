using System.Buffers;
using Barnabas.Client.Serialization;

namespace Barnabas.Streams;

/// <summary>Operators for streams whose value type has no null.</summary>
public static class NullableStreams
{
    /// <summary>The same records with nullable values, so that functions can distinguish a tombstone from 0. Their bytes do not change.</summary>
    public static KStream<TKey, TValue?> AsNullable<TKey, TValue>(this KStream<TKey, TValue> stream)
        where TValue : struct
    {
        ArgumentNullException.ThrowIfNull(stream);
        return stream.ConvertValues<TValue?>(
            value => value,
            serde =>
            {
                var both = new NullableSerde<TValue>(serde);
                return new(both, both);
            }
        );
    }

    private sealed class NullableSerde<T>(Serde<T> serde) : ISerializer<T?>, IDeserializer<T?>
        where T : struct
    {
        public bool Serialize(T? data, IBufferWriter<byte> output, SerializationContext context) =>
            data is { } value && serde.Serializer.Serialize(value, output, context);

        public T? Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) =>
            isNull ? null : serde.Deserializer.Deserialize(data, isNull, context);
    }
}
