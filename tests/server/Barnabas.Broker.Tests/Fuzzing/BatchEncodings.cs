using Barnabas.Protocol.Compression;
using static Barnabas.Protocol.Compression.CompressionType;
using static Barnabas.Tests.Support.Lz4Options;
using static Barnabas.Tests.Support.RawBatches;

namespace Barnabas.Broker.Tests.Fuzzing;

/// <summary>A way to compress encoded records.</summary>
/// <param name="Name">The name, for test output.</param>
/// <param name="Type">The codec.</param>
/// <param name="Compress">Compresses the records.</param>
/// <param name="FailsOn">The clients that cannot read the result, if it has several blocks; null if the leader must store it unchanged.</param>
internal sealed record BatchEncoding(string Name, CompressionType Type, Func<byte[], byte[]> Compress, Readers? FailsOn = null);

/// <summary>The framings that Barnabas's decoders accept.</summary>
internal static class BatchEncodings
{
    private const CompressionType Lz4Type = CompressionType.Lz4;

    private static readonly byte[] SkippableFrame = [0x50, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 1, 2];

    public static IReadOnlyList<BatchEncoding> All { get; } =
    [
        new("uncompressed", None, data => data),
        new("gzip", Gzip, data => Compress(Gzip, data)),
        new("gzip with a file name", Gzip, data => GzipWithField(data, 0x08, [.. "name"u8, 0])),
        new("gzip with an extra field", Gzip, data => GzipWithField(data, 0x04, [2, 0, 1, 2]), Readers.None),
        new("gzip with a comment", Gzip, data => GzipWithField(data, 0x10, [.. "text"u8, 0]), Readers.None),
        new("gzip with trailing bytes", Gzip, data => [.. Compress(Gzip, data), 1, 2, 3], Readers.None),
        new("gzip with two members", Gzip, data => InTwo(Gzip, data), Readers.Librdkafka),
        new(
            "gzip with an empty first member",
            Gzip,
            data => [0x1f, 0x8b, 8, .. new byte[7], 3, 0, .. new byte[8], .. Compress(Gzip, data)],
            Readers.Librdkafka
        ),
        new("snappy stream", Snappy, data => Compress(Snappy, data)),
        new("snappy block", Snappy, data => Snappier.Snappy.CompressToArray(data)),
        new("snappy stream with an empty block", Snappy, data => Insert(Compress(Snappy, data), 16, [0, 0, 0, 1, 0])),
        new("snappy with two streams", Snappy, data => InTwo(Snappy, data), Readers.Librdkafka),
        new("lz4", Lz4Type, data => Compress(Lz4Type, data)),
        new("lz4 with a content size", Lz4Type, data => Lz4(data, IndependentBlocks | ContentSize)),
        new("lz4 with checksums", Lz4Type, data => Lz4(data, IndependentBlocks | BlockChecksums | ContentChecksum, 1000)),
        new("lz4 with large blocks", Lz4Type, data => Lz4(data, IndependentBlocks | ContentChecksum, 4 << 20)),
        new("lz4 with linked blocks", Lz4Type, data => Lz4(data, LinkedBlocks, 1000), Readers.Java),
        new("lz4 with an empty block", Lz4Type, data => Insert(Compress(Lz4Type, data), 7, [0, 0, 0, 0x80]), Readers.Java),
        new("lz4 with two frames", Lz4Type, data => InTwo(Lz4Type, data), Readers.Both),
        new("lz4 after a skippable frame", Lz4Type, data => [.. SkippableFrame, .. Compress(Lz4Type, data)], Readers.Both),
        new("lz4 before a skippable frame", Lz4Type, data => [.. Compress(Lz4Type, data), .. SkippableFrame], Readers.Librdkafka),
        new("zstd", Zstd, data => Compress(Zstd, data)),
        new("zstd stream", Zstd, data => ZstdStream(data, 21)),
        new("zstd with a small window and a checksum", Zstd, data => ZstdStream(data, 10, hasChecksum: true)),
        new("zstd with the largest window", Zstd, data => WithWindowLog(ZstdStream(data, 17), 27)),
        new("zstd with too large a window", Zstd, data => WithWindowLog(ZstdStream(data, 17), 28), Readers.Java),
        new("zstd with blocks larger than the window", Zstd, data => WithWindowLog(ZstdWithRawBlocks(data, 4000), 10), Readers.Java),
        new("zstd with two frames", Zstd, data => InTwo(Zstd, data), Readers.None),
        new("zstd after a skippable frame", Zstd, data => [.. SkippableFrame, .. Compress(Zstd, data)], Readers.None),
    ];

    private static byte[] GzipWithField(byte[] data, byte flag, byte[] field)
    {
        var member = Insert(Compress(Gzip, data), 10, field);
        member[3] |= flag;
        return member;
    }

    private static byte[] ZstdWithRawBlocks(byte[] data, int blockBytes) =>
        [0x28, 0xb5, 0x2f, 0xfd, 0, 0, .. data.Chunk(blockBytes).SelectMany(block => BitConverter.GetBytes(block.Length << 3)[..3].Concat(block)), 1, 0, 0];

    private static byte[] InTwo(CompressionType type, byte[] data) =>
        [.. Compress(type, data.AsSpan(0, data.Length / 2)), .. Compress(type, data.AsSpan(data.Length / 2))];

    private static byte[] Insert(byte[] bytes, int position, byte[] inserted) => [.. bytes[..position], .. inserted, .. bytes[position..]];
}
