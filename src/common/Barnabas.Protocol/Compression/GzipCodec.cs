using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Compression;

/// <summary>The gzip codec, using .NET's zlib.</summary>
internal sealed class GzipCodec(int level) : ICompressionCodec, IPortableDecoder
{
    // The level that zlib's default (-1) selects. .NET accepts only 0 to 9.
    private const int ZlibDefaultLevel = 6;

    // The layout of a member (RFC 1952).
    private const int FlagsOffset = 3;
    private const int FixedHeaderBytes = 10;
    private const int TrailerBytes = 8;
    private const int TextFlag = 0x01;
    private const int NameFlag = 0x08;

    // The magic number and the deflate method.
    private static ReadOnlySpan<byte> Magic => [0x1f, 0x8b, 8];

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

    public unsafe void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        // GZipStream produces no output for empty input.
        if (source.IsEmpty)
            return;
        fixed (byte* bytes = source)
        {
            using var compressed = new UnmanagedMemoryStream(bytes, source.Length);
            using var gzip = new GZipStream(compressed, CompressionMode.Decompress);
            Inflate(gzip, source.Length, destination);
        }
    }

    /// <summary>
    /// Accepts exactly one complete member. librdkafka silently ignores further members, and hangs on a truncated one, which Java rejects. GZipStream reports
    /// neither case, so this method reads the header and trailer itself.
    /// </summary>
    public unsafe bool TryDecompressPortable(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        if (source.Length <= FixedHeaderBytes + TrailerBytes || !source.StartsWith(Magic) || (source[FlagsOffset] & ~(TextFlag | NameFlag)) != 0)
            return false;
        var body = source[FixedHeaderBytes..^TrailerBytes];
        if ((source[FlagsOffset] & NameFlag) != 0)
            body = body.IndexOf((byte)0) is >= 0 and var end ? body[(end + 1)..] : default;
        if (body.IsEmpty)
            return false;
        fixed (byte* bytes = body)
        {
            using var compressed = new DeflateInput(bytes, body.Length);
            using var deflate = new DeflateStream(compressed, CompressionMode.Decompress);
            Inflate(deflate, source.Length, destination);
            if (!compressed.IsConsumedExactly)
                return false;
        }
        return BinaryPrimitives.ReadUInt32LittleEndian(source[^TrailerBytes..]) == Crc32.HashToUInt32(destination.WrittenSpan)
            && BinaryPrimitives.ReadInt32LittleEndian(source[^sizeof(int)..]) == destination.WrittenBytes;
    }

    private static void Inflate(Stream stream, int sourceBytes, PooledBuffer destination)
    {
        try
        {
            destination.EnsureFree(Math.Min(sourceBytes, destination.LimitBytes - destination.WrittenBytes));
            while (true)
            {
                var read = destination.FreeBytes > 0 ? stream.Read(destination.GetSpan()) : ReadPastFullBuffer(stream, destination);
                if (read == 0)
                    return;
                destination.Advance(read);
            }
        }
        catch (InvalidDataException e)
        {
            throw new InvalidRecordException("Failed to decompress record stream: " + e.Message, e);
        }
    }

    // The stream may end exactly where the buffer does, so the buffer grows only once there is a byte to put.
    private static int ReadPastFullBuffer(Stream stream, PooledBuffer destination)
    {
        var next = stream.ReadByte();
        if (next < 0)
            return 0;
        destination.GetSpan()[0] = (byte)next;
        return 1;
    }

    /// <summary>Returns its last byte in a separate read. A decoder reads only when it needs input, so its reads show where the deflate data ends.</summary>
    private sealed unsafe class DeflateInput(byte* bytes, int length) : UnmanagedMemoryStream(bytes, length)
    {
        private bool _isOverrun;

        public bool IsConsumedExactly => Position == Length && !_isOverrun;

        public override int Read(byte[] buffer, int offset, int count)
        {
            var remaining = Length - Position;
            _isOverrun |= remaining == 0;
            return base.Read(buffer, offset, (int)Math.Min(count, Math.Max(1, remaining - 1)));
        }
    }
}
