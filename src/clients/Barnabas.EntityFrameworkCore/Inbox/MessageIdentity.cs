using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Consumer;

namespace Barnabas.EntityFrameworkCore.Inbox;

/// <summary>
/// Computes the inbox's primary key. Stored rows depend on this computation, so it must not change. It is a cryptographic hash, because the header is untrusted
/// input of any length.
/// <para>
/// The topic, key and value are part of the identity: a service that forwards a record's headers copies its message ID to different records, and a re-created
/// topic reuses offsets. Treating such a record as a duplicate would lose it.
/// </para>
/// </summary>
internal static class MessageIdentity
{
    public static Guid Of(string groupId, in ConsumeResult<byte[]?, byte[]?> record)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Append(hash, Encoding.UTF8.GetBytes(groupId));
        Append(hash, Encoding.UTF8.GetBytes(record.Topic));
        var messageId = record.Headers.LastOrDefault(static header => header.Key == MessageHeaders.Id).Value.GetValueOrDefault();
        Append(hash, messageId.Span);
        if (messageId.IsEmpty)
        {
            Append(hash, record.Partition);
            Append(hash, record.Offset);
            Append(hash, record.Timestamp);
        }
        Append(hash, record.Key, record.Key is null);
        Append(hash, record.Value, record.Value is null);
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hash.GetHashAndReset(digest);
        return new Guid(digest[..16], bigEndian: true);
    }

    private static void Append(IncrementalHash hash, ReadOnlySpan<byte> field, bool isNull = false)
    {
        Append(hash, isNull ? -1 : field.Length);
        hash.AppendData(field);
    }

    private static void Append(IncrementalHash hash, long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        hash.AppendData(bytes);
    }
}
