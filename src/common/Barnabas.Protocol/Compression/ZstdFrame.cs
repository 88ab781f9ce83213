using System.Buffers.Binary;

namespace Barnabas.Protocol.Compression;

/// <summary>What the headers of a Zstandard frame declare (RFC 8878). .NET's decoder does not expose them.</summary>
/// <param name="HeaderBytes">The size of the frame header.</param>
/// <param name="WindowBytes">How much history a streaming decoder keeps.</param>
/// <param name="ContentBytes">The decompressed size, if the frame declares it.</param>
/// <param name="BlockCount">The number of blocks that are not empty.</param>
internal readonly record struct ZstdFrame(int HeaderBytes, ulong WindowBytes, ulong? ContentBytes, int BlockCount)
{
    public const int LargestBlockBytes = 128 * 1024;

    private const int SingleSegmentFlag = 0x20;
    private const int ChecksumFlag = 0x04;
    private const int DictionaryFlags = 0x03;
    private const int BlockHeaderBytes = 3;
    private const int RunLengthBlock = 1;
    private const int CompressedBlock = 2;

    /// <summary>The limit on a block's compressed and decompressed size.</summary>
    public int MaxBlockBytes => (int)Math.Min(WindowBytes, LargestBlockBytes);

    private static ReadOnlySpan<byte> Magic => [0x28, 0xb5, 0x2f, 0xfd];

    /// <summary>Returns null unless the data is exactly one frame, with well-formed block headers and without a dictionary.</summary>
    public static ZstdFrame? Read(ReadOnlySpan<byte> source)
    {
        if (!source.StartsWith(Magic) || source[Magic.Length..] is not [var flags, var window, ..] || (flags & DictionaryFlags) != 0)
            return null;
        var isSingleSegment = (flags & SingleSegmentFlag) != 0;
        var sizeBytes = flags >> 6 == 0 && !isSingleSegment ? 0 : 1 << (flags >> 6);
        var position = Magic.Length + (isSingleSegment ? 1 : 2) + sizeBytes;
        if (position > source.Length)
            return null;
        var size = source[(position - sizeBytes)..];
        ulong? content = sizeBytes switch
        {
            0 => null,
            1 => size[0],
            2 => BinaryPrimitives.ReadUInt16LittleEndian(size) + 256UL,
            4 => BinaryPrimitives.ReadUInt32LittleEndian(size),
            _ => BinaryPrimitives.ReadUInt64LittleEndian(size),
        };
        var frame = new ZstdFrame(position, isSingleSegment ? content!.Value : (8UL + ((ulong)window & 7)) << ((window >> 3) + 7), content, 0);
        var count = 0;
        for (var isLast = false; !isLast; )
        {
            if (position > source.Length - BlockHeaderBytes)
                return null;
            var header = source[position] | (source[position + 1] << 8) | (source[position + 2] << 16);
            (isLast, var type, var bytes) = ((header & 1) != 0, (header >> 1) & 3, header >> 3);
            // Only the streaming decoder accepts an empty compressed block.
            if (bytes > frame.MaxBlockBytes || (type == CompressedBlock && bytes == 0))
                return null;
            position += BlockHeaderBytes + (type == RunLengthBlock ? 1 : bytes);
            count += bytes > 0 ? 1 : 0;
        }
        return position + ((flags & ChecksumFlag) != 0 ? sizeof(uint) : 0) == source.Length ? frame with { BlockCount = count } : null;
    }
}
