using System.Buffers.Binary;

namespace Barnabas.Storage.Segments;

/// <summary>
/// Distinguishes v0 and v1 messages from a zero-filled torn write, so that segments from very old Kafka versions are rejected with a clear error instead of
/// being truncated.
/// </summary>
internal static class OldFormat
{
    public const int SmallestMessage = 26;

    private const int CrcPosition = 12;
    private const int MagicPosition = 16;
    private const uint Polynomial = 0xEDB88320;

    /// <summary>Whether the message checksum (zlib CRC-32, starting at the magic byte) is valid.</summary>
    public static bool IsMessage(ReadOnlySpan<byte> message)
    {
        var crc = uint.MaxValue;
        foreach (var value in message[MagicPosition..])
        {
            crc ^= value;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc >> 1) ^ (Polynomial & (0 - (crc & 1)));
        }

        return ~crc == BinaryPrimitives.ReadUInt32BigEndian(message[CrcPosition..]);
    }
}
