using System.Buffers.Binary;
using K4os.Compression.LZ4;

namespace Barnabas.Protocol.Compression;

/// <summary>LZ4 frames, written as Java does: independent blocks of 64 KiB, no checksums.</summary>
internal sealed class Lz4Codec(int level) : ICompressionCodec, IPortableDecoder
{
    private const int BlockBytes = 64 * 1024;

    // Kafka's default level selects the fast compressor. Any other selects the high-compression one, whose levels are 3 to 12.
    private readonly int _blockLevel = level == CompressionTypes.DefaultLevel(CompressionType.Lz4) ? 0 : Math.Clamp(level, 3, 12);

    // The magic number, version 1 with independent blocks, blocks of 64 KiB, and the checksum of the last two.
    private static ReadOnlySpan<byte> Header => [0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82];

    public CompressionType Type => CompressionType.Lz4;

    public void Compress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        destination.Write(Header);
        while (!source.IsEmpty)
        {
            var block = source[..Math.Min(BlockBytes, source.Length)];
            source = source[block.Length..];
            var output = destination.GetSpan(sizeof(uint) + LZ4Codec.MaximumOutputSize(block.Length));
            var length = LZ4Codec.Encode(block, output[sizeof(uint)..], (LZ4Level)_blockLevel);
            var isCompressed = length > 0 && length < block.Length;
            if (!isCompressed)
            {
                block.CopyTo(output[sizeof(uint)..]);
                length = block.Length;
            }
            BinaryPrimitives.WriteUInt32LittleEndian(output, isCompressed ? (uint)length : (uint)length | Lz4Frame.Uncompressed);
            destination.Advance(sizeof(uint) + length);
        }
        destination.Write([0, 0, 0, 0]);
    }

    public void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        do source = Lz4Frame.Read(source, destination);
        while (!source.IsEmpty);
    }

    public bool TryDecompressPortable(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        if (!Lz4Frame.IsPortable(source))
            return false;
        Lz4Frame.Read(source, destination);
        return true;
    }
}
