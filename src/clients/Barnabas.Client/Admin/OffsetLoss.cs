using System.Buffers.Binary;

namespace Barnabas.Client.Admin;

/// <summary>The offsets of a tiered partition that are neither on its leader's disk nor in a usable remote segment.</summary>
/// <param name="Count">The number of lost offsets.</param>
/// <param name="EndOffset">The offset after the last lost one.</param>
/// <param name="Ranges">The first ranges [Start, End), in order.</param>
internal sealed record OffsetLoss(long Count, long EndOffset, IReadOnlyList<(long Start, long End)> Ranges)
{
    private const int MaxRanges = 8;
    private const int PairBytes = 2 * sizeof(long);

    /// <returns>Null if there is no range.</returns>
    public static OffsetLoss? Of(IReadOnlyList<(long Start, long End)> ranges) =>
        ranges.Count == 0 ? null : new(ranges.Sum(static range => range.End - range.Start), ranges[^1].End, [.. ranges.Take(MaxRanges)]);

    /// <summary>Reads pairs of int64 values: the count and the end offset, then each range. Returns null if there is no range.</summary>
    public static OffsetLoss? Read(ReadOnlySpan<byte> data)
    {
        List<(long, long)> pairs = [];
        for (; data.Length >= PairBytes && pairs.Count <= MaxRanges; data = data[PairBytes..])
            pairs.Add((BinaryPrimitives.ReadInt64BigEndian(data), BinaryPrimitives.ReadInt64BigEndian(data[sizeof(long)..])));
        return pairs is [var (count, end), _, ..] ? new(count, end, pairs[1..]) : null;
    }

    public byte[] ToBytes()
    {
        var data = new byte[(Ranges.Count + 1) * PairBytes];
        foreach (var (index, (first, second)) in Ranges.Prepend((Count, EndOffset)).Index())
        {
            BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(index * PairBytes), first);
            BinaryPrimitives.WriteInt64BigEndian(data.AsSpan((index * PairBytes) + sizeof(long)), second);
        }
        return data;
    }

    /// <summary>Lists the ranges with their first and last offset, such as "0-99, 200-299". An ellipsis replaces the omitted ranges.</summary>
    public override string ToString() =>
        string.Join(", ", Ranges.Select(static range => $"{range.Start}-{range.End - 1}")) + (Ranges[^1].End < EndOffset ? $", ... {EndOffset - 1}" : "");
}
