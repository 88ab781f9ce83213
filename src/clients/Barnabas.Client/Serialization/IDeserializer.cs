namespace Barnabas.Client.Serialization;

/// <summary>Deserializes keys or values. Implementations must be thread-safe.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
public interface IDeserializer<out T>
{
    /// <summary>Deserializes the bytes. The result must not reference <paramref name="data"/>, because its memory is reused.</summary>
    /// <param name="data">The bytes; empty when <paramref name="isNull"/>.</param>
    /// <param name="isNull">True when the record has no key or no value.</param>
    /// <param name="context">The topic, the headers, and whether the data is a key.</param>
    /// <exception cref="SerializationException">The bytes are invalid for this type.</exception>
    T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context);
}
