using System.Buffers;
using System.Numerics;
using Barnabas.Connect.Storage.Thrift;

namespace Barnabas.Connect.Storage.Formats.Parquet;

/// <summary>Parquet's hybrid of run-length encoding and bit packing, for levels and dictionary indexes.</summary>
internal static class RunLengthEncoding
{
    private const int GroupSize = 8;

    public static int BitWidth(int maxValue) => 32 - BitOperations.LeadingZeroCount((uint)maxValue);

    public static void Write<T>(IBufferWriter<byte> output, ReadOnlySpan<T> values, int bitWidth)
        where T : unmanaged, IBinaryInteger<T>
    {
        while (!values.IsEmpty)
        {
            var packed = 0;
            while (packed < values.Length && !StartsRun(values[packed..], bitWidth))
                packed += GroupSize;
            if (packed > 0)
            {
                CompactProtocol.WriteVarint(output, (ulong)(packed / GroupSize << 1 | 1));
                var count = Math.Min(packed, values.Length);
                Pack(output, values[..count], bitWidth);
                values = values[count..];
                continue;
            }
            var length = values.IndexOfAnyExcept(values[0]) is >= 0 and var end ? end : values.Length;
            CompactProtocol.WriteVarint(output, (ulong)length << 1);
            for (var shift = 0; shift < bitWidth; shift += 8)
                output.Write([(byte)(int.CreateTruncating(values[0]) >> shift)]);
            values = values[length..];
        }
    }

    /// <summary>Packs values from the least significant bit, and pads them to whole groups.</summary>
    public static void Pack<T>(IBufferWriter<byte> output, ReadOnlySpan<T> values, int bitWidth)
        where T : unmanaged, IBinaryInteger<T>
    {
        var size = (values.Length + GroupSize - 1) / GroupSize * bitWidth;
        var bytes = output.GetSpan(size)[..size];
        var (pending, bits, position) = (0UL, 0, 0);
        foreach (var value in values)
        {
            pending |= ulong.CreateTruncating(value) << bits;
            for (bits += bitWidth; bits >= 8; bits -= 8, pending >>= 8)
                bytes[position++] = (byte)pending;
        }
        bytes[position..].Clear();
        if (bits > 0)
            bytes[position] = (byte)pending;
        output.Advance(size);
    }

    // A run must save more than its header and that of the next packed values.
    private static bool StartsRun<T>(ReadOnlySpan<T> values, int bitWidth)
        where T : unmanaged, IBinaryInteger<T> =>
        Math.Max(GroupSize, 32 / bitWidth) is var length
        && values.Length >= length
        && values[0] == values[length - 1]
        && !values[..length].ContainsAnyExcept(values[0]);
}
