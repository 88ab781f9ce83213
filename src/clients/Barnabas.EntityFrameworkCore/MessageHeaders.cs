using System.Buffers.Binary;
using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.EntityFrameworkCore;

/// <summary>The message ID header, and the stored form of headers: each name and value follows its big-endian 32-bit length, which is -1 for null.</summary>
internal static class MessageHeaders
{
    public const string Id = "Message-Id";

    public static RecordHeader IdHeader(Guid id) => new(Id, Encoding.UTF8.GetBytes(id.ToString()));

    public static byte[] Encode(IReadOnlyList<RecordHeader> headers)
    {
        var bytes = new byte[headers.Sum(static header => 2 * sizeof(int) + Encoding.UTF8.GetByteCount(header.Key) + (header.Value?.Length ?? 0))];
        var rest = bytes.AsSpan();
        foreach (var (key, value) in headers)
        {
            var keyLength = Encoding.UTF8.GetBytes(key, rest[sizeof(int)..]);
            BinaryPrimitives.WriteInt32BigEndian(rest, keyLength);
            rest = rest[(sizeof(int) + keyLength)..];
            BinaryPrimitives.WriteInt32BigEndian(rest, value?.Length ?? -1);
            value.GetValueOrDefault().Span.CopyTo(rest[sizeof(int)..]);
            rest = rest[(sizeof(int) + (value?.Length ?? 0))..];
        }
        return bytes;
    }

    /// <exception cref="FormatException">The bytes are not the result of <see cref="Encode"/>.</exception>
    public static List<RecordHeader> Decode(ReadOnlyMemory<byte> bytes)
    {
        List<RecordHeader> headers = [];
        while (!bytes.IsEmpty)
        {
            var key = ReadField(ref bytes) ?? throw Invalid();
            headers.Add(new(Encoding.UTF8.GetString(key.Span), ReadField(ref bytes)));
        }
        return headers;
    }

    private static ReadOnlyMemory<byte>? ReadField(ref ReadOnlyMemory<byte> bytes)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(bytes.Span, out var length) || length < -1 || length > bytes.Length - sizeof(int))
            throw Invalid();
        bytes = bytes[sizeof(int)..];
        if (length < 0)
            return null;
        var field = bytes[..length];
        bytes = bytes[length..];
        return field;
    }

    private static FormatException Invalid() => new("The row's Headers column is invalid.");
}
