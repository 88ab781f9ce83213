using System.Buffers;

namespace Barnabas.Client.Serialization;

/// <summary>Serializes keys or values. Implementations must be thread-safe.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
public interface ISerializer<in T>
{
    /// <summary>Writes the bytes of <paramref name="data"/>. To produce a null, which Kafka distinguishes from empty, write nothing and return false.</summary>
    /// <exception cref="SerializationException">The data cannot be serialized.</exception>
    bool Serialize(T data, IBufferWriter<byte> output, SerializationContext context);
}
