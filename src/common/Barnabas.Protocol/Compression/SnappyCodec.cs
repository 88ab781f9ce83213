using System.Buffers.Binary;
using Barnabas.Protocol.Records;
using Snappier;

namespace Barnabas.Protocol.Compression;

/// <summary>
/// Snappy as Java's SnappyOutputStream frames it: a header of 16 bytes, then blocks of up to 32 KiB, each after its
/// compressed length in big-endian. librdkafka and others send one bare block instead, which is read too.
/// </summary>
internal sealed class SnappyCodec : ICompressionCodec, IPortableDecoder
{
    private const int BlockBytes = 32 * 1024;
    private const int HeaderBytes = 16;

    // A 3-byte copy element expands to at most 64 bytes; a literal expands less.
    private const long MaxExpansion = 64;

    // 0x82 SNAPPY 0x00, then version 1 and the lowest version that can read it, 1.
    private static ReadOnlySpan<byte> Header => [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1];

    public CompressionType Type => CompressionType.Snappy;

    public void Compress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        destination.Write(Header);
        while (!source.IsEmpty)
        {
            var block = source[..Math.Min(BlockBytes, source.Length)];
            source = source[block.Length..];
            var span = destination.GetSpan(4 + Snappy.GetMaxCompressedLength(block.Length));
            var length = Snappy.Compress(block, span[4..]);
            BinaryPrimitives.WriteInt32BigEndian(span, length);
            destination.Advance(4 + length);
        }
    }

    public void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination) => Decode(source, destination, isPortableOnly: false);

    public bool TryDecompressPortable(ReadOnlySpan<byte> source, PooledBuffer destination) => Decode(source, destination, isPortableOnly: true);

    private static bool Decode(ReadOnlySpan<byte> source, PooledBuffer destination, bool isPortableOnly)
    {
        if (source.Length < HeaderBytes || !source[..8].SequenceEqual(Header[..8]))
        {
            DecodeBlock(source, destination);
            return true;
        }
        var version = BinaryPrimitives.ReadInt32BigEndian(source[8..]);
        if (version < 1)
            throw new InvalidRecordException($"Failed to decompress record stream: snappy framing version {version} is unknown.");
        source = source[HeaderBytes..];
        while (!source.IsEmpty)
        {
            // Each concatenated stream has its own header, which librdkafka mistakes for a block.
            if (source.Length >= HeaderBytes && source[..8].SequenceEqual(Header[..8]))
            {
                if (isPortableOnly)
                    return false;
                source = source[HeaderBytes..];
                continue;
            }
            if (source.Length < 4)
                throw new InvalidRecordException("Failed to decompress record stream: the snappy stream ends within a block length.");
            var length = BinaryPrimitives.ReadInt32BigEndian(source);
            if (length < 0 || length > source.Length - 4)
                throw new InvalidRecordException(
                    $"Failed to decompress record stream: a snappy block of {length} bytes exceeds the remaining {source.Length - 4}."
                );
            DecodeBlock(source.Slice(4, length), destination);
            source = source[(4 + length)..];
        }
        return true;
    }

    private static void DecodeBlock(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        try
        {
            var length = Snappy.GetUncompressedLength(source);
            // Reject a declared length that a block of this size cannot produce.
            if (length < 0 || length > source.Length * MaxExpansion)
                throw new InvalidRecordException(
                    $"Failed to decompress record stream: a snappy block of {source.Length} bytes cannot expand to {length} bytes."
                );
            if (length > destination.LimitBytes - destination.WrittenBytes)
                throw new DecompressedSizeExceededException(destination.LimitBytes);
            var output = length == 0 ? default : destination.GetSpan(length)[..length];
            var lengthBytes = source.IndexOfAnyInRange((byte)0, (byte)0x7f) + 1;
            if (!SnappyBlock.TryDecode(source[lengthBytes..], output))
                throw new InvalidRecordException("Failed to decompress record stream: a snappy block is corrupt.");
            destination.Advance(length);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidRecordException($"Failed to decompress record stream: {e.Message}");
        }
    }
}
