using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using Barnabas.Connect.Storage.Thrift;
using Snappier;

namespace Barnabas.Connect.Storage.Formats.Parquet;

/// <summary>The compression codecs of parquet.thrift.</summary>
internal enum ParquetCodec
{
    None = 0,
    Snappy = 1,
    Gzip = 2,
    Zstd = 6,
}

/// <summary>Writes the pages and the footer of one Parquet file.</summary>
internal sealed class PageWriter : IDisposable
{
    private readonly Stream _output;
    private readonly ArrayBufferWriter<byte> _body = new();
    private readonly ArrayBufferWriter<byte> _metadata = new();
    private readonly MemoryStream _compressed = new();

    public PageWriter(Stream output, ParquetCodec codec)
    {
        (_output, Codec) = (output, codec);
        Write(Magic);
    }

    public static ReadOnlySpan<byte> Magic => "PAR1"u8;

    public ParquetCodec Codec { get; }

    public long Position { get; private set; }

    /// <summary>The position that the file would have without compression.</summary>
    public long UncompressedPosition { get; private set; }

    /// <summary>Returns an empty buffer, which is valid until the next call.</summary>
    public ArrayBufferWriter<byte> NewBody()
    {
        _body.ResetWrittenCount();
        return _body;
    }

    public void WriteDataPage(ReadOnlySpan<byte> body, ThriftStruct header) => WritePage(body, new() { [1] = 0, [5] = header });

    public void WriteDictionaryPage(ReadOnlySpan<byte> body, ThriftStruct header) => WritePage(body, new() { [1] = 2, [7] = header });

    public void WriteFooter(ThriftStruct metadata)
    {
        WriteStruct(metadata);
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, _metadata.WrittenCount);
        Write(length);
        Write(Magic);
    }

    public void Dispose() => _compressed.Dispose();

    private void WritePage(ReadOnlySpan<byte> body, ThriftStruct header)
    {
        var compressed = Compress(body);
        (header[2], header[3]) = (body.Length, compressed.Length);
        WriteStruct(header);
        Write(compressed);
        UncompressedPosition += body.Length - compressed.Length;
    }

    private ReadOnlySpan<byte> Compress(ReadOnlySpan<byte> body)
    {
        if (Codec == ParquetCodec.None)
            return body;
        _compressed.SetLength(0);
        if (Codec == ParquetCodec.Gzip)
        {
            using (var gzip = new GZipStream(_compressed, CompressionLevel.Optimal, leaveOpen: true))
                gzip.Write(body);
            return _compressed.GetBuffer().AsSpan(0, (int)_compressed.Length);
        }
        var bound = Codec == ParquetCodec.Snappy ? Snappy.GetMaxCompressedLength(body.Length) : (int)ZstandardEncoder.GetMaxCompressedLength(body.Length);
        _compressed.Capacity = Math.Max(_compressed.Capacity, bound);
        var buffer = _compressed.GetBuffer().AsSpan();
        if (Codec == ParquetCodec.Snappy)
            return buffer[..Snappy.Compress(body, buffer)];
        return ZstandardEncoder.TryCompress(body, buffer, out var written) ? buffer[..written] : throw new InvalidOperationException("Cannot compress a page.");
    }

    private void WriteStruct(ThriftStruct structure)
    {
        _metadata.ResetWrittenCount();
        CompactProtocol.Write(_metadata, structure);
        Write(_metadata.WrittenSpan);
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        _output.Write(bytes);
        Position += bytes.Length;
        UncompressedPosition += bytes.Length;
    }
}
