using System.Buffers;
using Barnabas.Client.Serialization;

namespace Barnabas.SchemaRegistry.Tests.Support;

/// <summary>Invokes serializers and deserializers the way the clients do.</summary>
internal static class Bytes
{
    public static readonly SerializationContext OrdersValue = new("orders", IsKey: false);

    /// <summary>Serializes a record, preserving null.</summary>
    public static byte[]? Of<T>(ISerializer<T> serializer, T data, SerializationContext? context = null)
    {
        var output = new ArrayBufferWriter<byte>();
        return serializer.Serialize(data, output, context ?? OrdersValue) ? output.WrittenSpan.ToArray() : null;
    }

    public static T Read<T>(IDeserializer<T> deserializer, byte[]? data, SerializationContext? context = null) =>
        deserializer.Deserialize(data, data is null, context ?? OrdersValue);
}
