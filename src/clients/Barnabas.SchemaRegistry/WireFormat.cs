using System.Buffers.Binary;
using Barnabas.Client.Serialization;

namespace Barnabas.SchemaRegistry;

/// <summary>The Confluent wire format header: a zero magic byte followed by a 4-byte big-endian schema id.</summary>
internal static class WireFormat
{
    public const int HeaderBytes = 5;

    public static byte[] CreateHeader(int schemaId)
    {
        var head = new byte[HeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), schemaId);
        return head;
    }

    /// <exception cref="SerializationException">The header is invalid. The message suggests the likely actual format.</exception>
    public static int ReadSchemaId(ReadOnlySpan<byte> data, SerializationContext context)
    {
        if (data.Length >= HeaderBytes && data[0] == 0)
            return BinaryPrimitives.ReadInt32BigEndian(data[1..]);
        var found = data switch
        {
            [] => "it is empty",
            [0, ..] => $"it has {data.Length} bytes, but the header requires {HeaderBytes}",
            [(byte)'{' or (byte)'[' or (byte)'"', ..] => $"the first byte is 0x{data[0]:X2}, not 0: this looks like plain JSON, which Deserializers.Json reads",
            [>= 0x20 and < 0x7F, ..] => $"the first byte is 0x{data[0]:X2}, not 0: this looks like text",
            _ => $"the first byte is 0x{data[0]:X2}, not 0",
        };
        throw new SerializationException($"The {DescribeData(context)} has no schema id header: {found}.");
    }

    /// <summary>Describes the key or value for error messages.</summary>
    public static string DescribeData(SerializationContext context) => $"{(context.IsKey ? "key" : "value")} of a record in topic {context.Topic}";
}
