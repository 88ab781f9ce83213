using System.Buffers.Binary;
using Barnabas.Protocol.Buffers;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Compression;

/// <summary>Reads LZ4 frames (lz4_Frame_format.md) as any client writes them: blocks of all sizes, linked or not, with and without checksums.</summary>
internal static class Lz4Frame
{
    /// <summary>The flag in a block's length that marks it as uncompressed.</summary>
    public const uint Uncompressed = 0x8000_0000;

    private const uint Magic = 0x184d_2204;
    private const uint SkippableMagic = 0x184d_2a50;
    private const uint SkippableMask = 0xffff_fff0;
    private const int HistoryBytes = 64 * 1024;

    // One byte of a match expands to at most 255 bytes.
    private const long MaxExpansion = 255;

    /// <summary>Decompresses the first frame and appends its content.</summary>
    /// <returns>The bytes after the frame.</returns>
    /// <exception cref="InvalidRecordException">The frame is invalid or corrupt.</exception>
    /// <exception cref="DecompressedSizeExceededException">The content exceeds the destination's limit.</exception>
    public static ReadOnlySpan<byte> Read(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        var magic = ReadUInt32(ref source);
        if ((magic & SkippableMask) == SkippableMagic)
        {
            Take(ref source, ReadUInt32(ref source));
            return source;
        }
        if (magic != Magic)
            throw Invalid("invalid LZ4 magic number");
        var header = Header.Read(ref source);
        var start = destination.WrittenBytes;
        while (ReadUInt32(ref source) is not 0 and var size)
        {
            var data = Take(ref source, size & ~Uncompressed);
            if (data.Length > header.BlockBytes)
                throw Invalid($"block size {data.Length} exceeds the frame's maximum of {header.BlockBytes} bytes");
            if (header.HasBlockChecksums && ReadUInt32(ref source) != Lz4Checksum.Compute(data))
                throw Invalid("block checksum mismatch");
            if ((size & Uncompressed) != 0)
                destination.Write(data);
            else
                Decode(data, header, start, destination);
        }
        if (header.HasContentChecksum && ReadUInt32(ref source) != Lz4Checksum.Compute(destination.WrittenSpan[start..]))
            throw Invalid("content checksum mismatch");
        if (header.ContentBytes is { } expected && expected != (ulong)(destination.WrittenBytes - start))
            throw Invalid($"the content has {destination.WrittenBytes - start} bytes, but the frame declares {expected}");
        return source;
    }

    /// <summary>
    /// Whether the bytes are exactly one frame of independent blocks, none of them empty. The Java client rejects linked blocks and skippable frames, and stops
    /// at an empty block; neither it nor librdkafka reads a second frame.
    /// </summary>
    /// <exception cref="InvalidRecordException">The frame is invalid.</exception>
    public static bool IsPortable(ReadOnlySpan<byte> source)
    {
        if (ReadUInt32(ref source) != Magic || Header.Read(ref source) is not { AreBlocksLinked: false } header)
            return false;
        while (ReadUInt32(ref source) is not 0 and var size)
        {
            if (size == Uncompressed)
                return false;
            Take(ref source, (size & ~Uncompressed) + (header.HasBlockChecksums ? sizeof(uint) : 0u));
        }
        return source.Length == (header.HasContentChecksum ? sizeof(uint) : 0);
    }

    private static void Decode(ReadOnlySpan<byte> data, in Header header, int start, PooledBuffer destination)
    {
        var maxBytes = (int)Math.Min(header.BlockBytes, data.Length * MaxExpansion);
        var history = header.AreBlocksLinked ? Math.Min(destination.WrittenBytes - start, HistoryBytes) : 0;
        if (destination.LimitBytes - destination.WrittenBytes >= maxBytes)
        {
            destination.Advance(Decode(data, destination.GetWindow(history, maxBytes), history));
            return;
        }
        // The block may be smaller than its upper bound, so decode it before checking whether it fits.
        var window = ByteArrayPool.Instance.Rent(history + maxBytes);
        try
        {
            destination.WrittenSpan[^history..].CopyTo(window);
            destination.Write(window.AsSpan(history, Decode(data, window.AsSpan(0, history + maxBytes), history)));
        }
        finally
        {
            ByteArrayPool.Instance.Return(window);
        }
    }

    private static int Decode(ReadOnlySpan<byte> data, Span<byte> window, int historyBytes) =>
        Lz4Block.Decode(data, window, historyBytes) is >= 0 and var length ? length : throw Invalid("a block is corrupt");

    private static uint ReadUInt32(ref ReadOnlySpan<byte> source) => BinaryPrimitives.ReadUInt32LittleEndian(Take(ref source, sizeof(uint)));

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> source, uint length)
    {
        if (length > source.Length)
            throw Invalid("the LZ4 frame is truncated");
        var taken = source[..(int)length];
        source = source[(int)length..];
        return taken;
    }

    private static InvalidRecordException Invalid(string what) => new($"Failed to decompress record stream: {what}.");

    private readonly record struct Header(int BlockBytes, bool AreBlocksLinked, bool HasBlockChecksums, bool HasContentChecksum, ulong? ContentBytes)
    {
        private const int SmallestBlockId = 4;
        private const int SmallestBlockBytes = 64 * 1024;

        public static Header Read(ref ReadOnlySpan<byte> source)
        {
            if (source.Length < 2)
                throw Invalid("the LZ4 frame is truncated");
            var (flags, descriptor) = (source[0], source[1]);
            var (hasSize, hasDictionary) = ((flags & 0x08) != 0, (flags & 0x01) != 0);
            var bytes = Take(ref source, 2u + (hasSize ? 8u : 0) + (hasDictionary ? 4u : 0));
            if (Take(ref source, 1)[0] != (byte)(Lz4Checksum.Compute(bytes) >> 8))
                throw Invalid("frame header checksum mismatch");
            var blockId = (descriptor >> 4) & 7;
            if (flags >> 6 != 1 || (flags & 0x02) != 0 || (descriptor & 0x8f) != 0 || blockId < SmallestBlockId)
                throw Invalid("the LZ4 frame is of an unknown version");
            if (hasDictionary)
                throw Invalid("the LZ4 frame needs a dictionary");
            return new Header(
                SmallestBlockBytes << (2 * (blockId - SmallestBlockId)),
                (flags & 0x20) == 0,
                (flags & 0x10) != 0,
                (flags & 0x04) != 0,
                hasSize ? BinaryPrimitives.ReadUInt64LittleEndian(bytes[2..]) : null
            );
        }
    }
}
