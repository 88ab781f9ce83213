using System.Buffers.Binary;
using System.Globalization;

namespace Barnabas.Transport.Server;

/// <summary>Diagnoses an invalid length prefix. For example, the first bytes of a TLS handshake read as a length of 369 MB (KIP-498).</summary>
internal static class ForeignProtocol
{
    public static FrameException ToException(ReadOnlySpan<byte> bytes, bool anyFrame, int maxFrameBytes) =>
        !anyFrame && IsTls(bytes)
            ? new("the peer speaks TLS, but this listener is plaintext (set security.protocol of the client, or connect to a TLS listener)")
            {
                Login = new("the client uses TLS, but the listener does not", IsMismatch: true),
            }
            : new(Describe(bytes, anyFrame, maxFrameBytes));

    private static string Describe(ReadOnlySpan<byte> bytes, bool anyFrame, int maxFrameBytes)
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(bytes);
        if (!anyFrame && IsHttp(bytes))
            return "the peer speaks HTTP, but this is a Kafka listener";
        if (length < 0)
            return string.Create(CultureInfo.InvariantCulture, $"invalid frame length {length}");
        return string.Create(CultureInfo.InvariantCulture, $"frame length {length} is larger than socket.request.max.bytes={maxFrameBytes}");
    }

    private static bool IsTls(ReadOnlySpan<byte> bytes) => bytes[0] == 0x16 && bytes[1] == 0x03 && bytes[2] <= 0x04;

    private static bool IsHttp(ReadOnlySpan<byte> bytes) =>
        bytes.StartsWith("GET "u8)
        || bytes.StartsWith("POST"u8)
        || bytes.StartsWith("PUT "u8)
        || bytes.StartsWith("HEAD"u8)
        || bytes.StartsWith("OPTI"u8)
        || bytes.StartsWith("CONN"u8)
        || bytes.StartsWith("PRI "u8);
}
