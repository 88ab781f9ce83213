using System.Buffers.Binary;
using Barnabas.Client.Serialization;

namespace Barnabas.SchemaRegistry;

/// <summary>The Confluent wire format header: a zero magic byte followed by a 4-byte big-endian schema id.</summary>
internal static class WireFormat
{
    public const int HeaderBytes = 5;

    private const int GuidBytes = 17;

    public static byte[] CreateHeader(int schemaId)
    {
        var head = new byte[HeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), schemaId);
        return head;
    }

    /// <summary>Removes IDs that were copied from a consumed record, because readers prefer them to the ID in the data.</summary>
    public static void RemoveSchemaIdHeaders(SerializationContext context)
    {
        while (FindSchemaIdHeader(context) is >= 0 and var index)
            context.Headers!.RemoveAt(index);
    }

    /// <summary>Reads the schema's identifier from the record's headers if it is there, and otherwise from the start of the data.</summary>
    /// <param name="data">The key or value. It is replaced by the payload, which starts with Protobuf's message indexes even if they were in a header.</param>
    /// <param name="context">The record's headers.</param>
    /// <exception cref="SerializationException">The identifier is invalid. The message suggests the likely actual format.</exception>
    public static SchemaIdentifier ReadSchemaId(ref ReadOnlySpan<byte> data, SerializationContext context)
    {
        if (FindSchemaIdHeader(context) is >= 0 and var index && context.Headers![index].Value is { IsEmpty: false } header)
        {
            var (id, length) = header.Span switch
            {
                [0, ..] when header.Length >= HeaderBytes => (new SchemaIdentifier(BinaryPrimitives.ReadInt32BigEndian(header.Span[1..])), HeaderBytes),
                [1, ..] when header.Length >= GuidBytes => (new(0, new Guid(header.Span[1..GuidBytes], bigEndian: true)), GuidBytes),
                _ => throw new SerializationException($"The {DescribeData(context)} has an invalid header {context.Headers[index].Key}."),
            };
            if (header.Length > length)
                data = (byte[])[.. header.Span[length..], .. data];
            return id;
        }
        if (data.Length >= HeaderBytes && data[0] == 0)
        {
            var id = BinaryPrimitives.ReadInt32BigEndian(data[1..]);
            data = data[HeaderBytes..];
            return new(id);
        }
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

    private static int FindSchemaIdHeader(SerializationContext context)
    {
        var index = (context.Headers?.Count ?? 0) - 1;
        while (index >= 0 && context.Headers![index].Key != (context.IsKey ? "__key_schema_id" : "__value_schema_id"))
            index--;
        return index;
    }
}

/// <summary>A schema's ID, or its GUID if the record has one.</summary>
internal readonly record struct SchemaIdentifier(int Id, Guid? Guid = null)
{
    public override string ToString() => Guid?.ToString() ?? $"{Id}";
}
