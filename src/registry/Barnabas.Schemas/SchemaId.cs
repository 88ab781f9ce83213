using System.Buffers.Binary;
using Barnabas.SchemaRegistry;

namespace Barnabas.Schemas;

/// <summary>A record's schema identifier: magic byte 0 and a numeric ID, or magic byte 1 and a GUID.</summary>
internal readonly record struct SchemaId(int Id, Guid? Guid = null)
{
    private const int GuidPrefixBytes = 17;

    public static string HeaderName(bool isKey) => isKey ? "__key_schema_id" : "__value_schema_id";

    /// <summary>Reads the identifier from the record header if there is one, and otherwise from the start of the data.</summary>
    /// <param name="data">The record's key or value.</param>
    /// <param name="header">The value of the last header named <see cref="HeaderName"/>, or empty.</param>
    /// <param name="id">The identifier.</param>
    /// <param name="payload">The data without the identifier. It starts with Protobuf's message indexes, even if they were in the header.</param>
    public static bool TryRead(ReadOnlyMemory<byte> data, ReadOnlySpan<byte> header, out SchemaId id, out ReadOnlyMemory<byte> payload)
    {
        var prefix = header.IsEmpty ? data.Span : header;
        (id, var length) = prefix switch
        {
            [0, ..] when prefix.Length >= WireFormat.HeaderBytes => (new SchemaId(BinaryPrimitives.ReadInt32BigEndian(prefix[1..])), WireFormat.HeaderBytes),
            [1, ..] when prefix.Length >= GuidPrefixBytes => (new SchemaId(0, new Guid(prefix[1..GuidPrefixBytes], bigEndian: true)), GuidPrefixBytes),
            _ => (default(SchemaId), 0),
        };
        payload = header.IsEmpty ? data[length..] : data;
        if (length > 0 && header.Length > length)
            payload = (byte[])[.. header[length..], .. data.Span];
        return length > 0;
    }

    /// <summary>Prefixes a payload with this identifier.</summary>
    public byte[] Frame(ReadOnlySpan<byte> payload) =>
        Guid is { } guid ? [1, .. guid.ToByteArray(bigEndian: true), .. payload] : [.. WireFormat.CreateHeader(Id), .. payload];

    public override string ToString() => Guid?.ToString() ?? $"{Id}";
}
