using System.Buffers;
using System.IO.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Compression;

/// <summary>The gzip codec, using .NET's zlib.</summary>
internal sealed class GzipCodec(int level) : ICompressionCodec, IPortableDecoder
{
    // The level that zlib's default (-1) selects. .NET accepts only 0 to 9.
    private const int ZlibDefaultLevel = 6;

    // The layout of a member (RFC 1952).
    private const int FlagsOffset = 3;
    private const int TextFlag = 0x01;
    private const int NameFlag = 0x08;

    private static ReadOnlySpan<byte> Magic => [0x1f, 0x8b];

    public CompressionType Type => CompressionType.Gzip;

    public void Compress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        using var gzip = new GZipStream(
            new PooledBufferStream(destination),
            new ZLibCompressionOptions { CompressionLevel = level == -1 ? ZlibDefaultLevel : level },
            leaveOpen: true
        );
        gzip.Write(source);
    }

    /// <summary>Decodes all members. Like the Java client, it ignores other bytes after the last one.</summary>
    public void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        if (source.IsEmpty)
            return;
        do source = source[ReadMember(source, destination)..];
        while (source.StartsWith(Magic));
    }

    /// <summary>Accepts exactly one member, because librdkafka silently ignores further ones.</summary>
    public bool TryDecompressPortable(ReadOnlySpan<byte> source, PooledBuffer destination) =>
        source.Length > FlagsOffset && (source[FlagsOffset] & ~(TextFlag | NameFlag)) == 0 && ReadMember(source, destination) == source.Length;

    /// <returns>The member's compressed size.</returns>
    private static int ReadMember(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        using var decoder = new GZipDecoder();
        for (var position = 0; ; )
        {
            var status = decoder.Decompress(source[position..], destination.GetSpan(), out var consumed, out var written);
            position += consumed;
            destination.Advance(written);
            if (status == OperationStatus.Done)
                return position;
            if (status != OperationStatus.DestinationTooSmall)
                throw new InvalidRecordException("Failed to decompress record stream: the gzip data is corrupt or truncated.");
        }
    }
}
