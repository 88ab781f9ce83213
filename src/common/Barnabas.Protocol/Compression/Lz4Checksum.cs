using static System.Buffers.Binary.BinaryPrimitives;
using static System.Numerics.BitOperations;

namespace Barnabas.Protocol.Compression;

/// <summary>
/// XXH32 with seed 0, the checksum of LZ4 frames. <see cref="System.IO.Hashing.XxHash32"/> makes a call for every 16 bytes, and takes as long as the
/// decompression itself.
/// </summary>
internal static class Lz4Checksum
{
    private const int StripeBytes = 16;
    private const uint Prime1 = 0x9e37_79b1;
    private const uint Prime2 = 0x85eb_ca77;
    private const uint Prime3 = 0xc2b2_ae3d;
    private const uint Prime4 = 0x27d4_eb2f;
    private const uint Prime5 = 0x1656_67b1;

    public static uint Compute(ReadOnlySpan<byte> data)
    {
        var hash = (data.Length < StripeBytes ? Prime5 : HashStripes(data)) + (uint)data.Length;
        for (data = data[^(data.Length % StripeBytes)..]; data.Length >= sizeof(uint); data = data[sizeof(uint)..])
            hash = RotateLeft(hash + (ReadUInt32LittleEndian(data) * Prime3), 17) * Prime4;
        foreach (var value in data)
            hash = RotateLeft(hash + (value * Prime5), 11) * Prime1;
        hash = (hash ^ (hash >> 15)) * Prime2;
        hash = (hash ^ (hash >> 13)) * Prime3;
        return hash ^ (hash >> 16);
    }

    private static uint HashStripes(ReadOnlySpan<byte> data)
    {
        var (lane1, lane2, lane3, lane4) = (unchecked(Prime1 + Prime2), Prime2, 0u, unchecked(0 - Prime1));
        for (; data.Length >= StripeBytes; data = data[StripeBytes..])
        {
            var stripe = data[..StripeBytes];
            lane1 = RotateLeft(lane1 + (ReadUInt32LittleEndian(stripe) * Prime2), 13) * Prime1;
            lane2 = RotateLeft(lane2 + (ReadUInt32LittleEndian(stripe[4..]) * Prime2), 13) * Prime1;
            lane3 = RotateLeft(lane3 + (ReadUInt32LittleEndian(stripe[8..]) * Prime2), 13) * Prime1;
            lane4 = RotateLeft(lane4 + (ReadUInt32LittleEndian(stripe[12..]) * Prime2), 13) * Prime1;
        }

        return RotateLeft(lane1, 1) + RotateLeft(lane2, 7) + RotateLeft(lane3, 12) + RotateLeft(lane4, 18);
    }
}
