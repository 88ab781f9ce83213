namespace Barnabas.SchemaRegistry.Formats;

/// <summary>
/// Encodes the path of a record's message type in a Protobuf schema: its index in the file, then in each enclosing message. The format is a count followed by
/// the indexes, all as zigzag varints. A single zero byte denotes the file's first message.
/// </summary>
internal static class MessageIndexes
{
    public const int MaxDepth = 64;

    public static byte[] Write(ReadOnlySpan<int> indexes)
    {
        if (indexes is [0])
            return [0];
        var bytes = new List<byte>();
        WriteVarint(bytes, indexes.Length);
        foreach (var index in indexes)
            WriteVarint(bytes, index);
        return [.. bytes];
    }

    /// <summary>Reads the indexes and advances <paramref name="data"/> past them.</summary>
    public static int[] Read(ref ReadOnlySpan<byte> data)
    {
        var count = ReadVarint(ref data);
        if (count == 0)
            return [0];
        if (count > MaxDepth)
            throw new InvalidDataException($"the message index depth {count} exceeds the limit");
        var indexes = new int[count];
        for (var i = 0; i < count; i++)
            indexes[i] = ReadVarint(ref data);
        return indexes;
    }

    private static void WriteVarint(List<byte> bytes, int value)
    {
        var rest = (uint)value << 1;
        for (; rest >= 0x80; rest >>= 7)
            bytes.Add((byte)(rest | 0x80));
        bytes.Add((byte)rest);
    }

    private static int ReadVarint(ref ReadOnlySpan<byte> data)
    {
        ulong value = 0;
        for (var i = 0; i < 5 && i < data.Length; i++)
        {
            value |= (ulong)(data[i] & 0x7F) << (7 * i);
            if (data[i] >= 0x80)
                continue;
            // Zigzag: odd numbers are negative.
            if (value > uint.MaxValue || (value & 1) != 0)
                break;
            data = data[(i + 1)..];
            return (int)(value >> 1);
        }
        throw new InvalidDataException("the message indexes are invalid");
    }
}
