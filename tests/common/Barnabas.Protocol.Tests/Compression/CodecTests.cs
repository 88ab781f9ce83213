using System.Buffers;
using System.IO.Compression;
using System.Text;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Tests.Records;
using Barnabas.Tests.Support;
using K4os.Compression.LZ4.Streams;

namespace Barnabas.Protocol.Tests.Compression;

public sealed class CodecTests
{
    public static TheoryData<CompressionType> Codecs =>
        [CompressionType.None, CompressionType.Gzip, CompressionType.Snappy, CompressionType.Lz4, CompressionType.Zstd];

    public static TheoryData<CompressionType> Compressing => [CompressionType.Gzip, CompressionType.Snappy, CompressionType.Lz4, CompressionType.Zstd];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Data_of_any_length_and_content_round_trips(CompressionType type)
    {
        var codec = CompressionCodecs.Get(type);
        var random = new Random(4);
        foreach (var length in new[] { 0, 1, 2, 15, 16, 17, 60, 61, 255, 256, 1000, 32767, 32768, 32769, 65536, 300_000 })
        {
            var noise = new byte[length];
            random.NextBytes(noise);
            var pattern = new byte[length];
            for (var i = 0; i < length; i++)
                pattern[i] = (byte)(random.Next(8) == 0 ? random.Next(256) : i % (length % 7 + 1));
            foreach (var data in new[] { noise, pattern, new byte[length] })
                Assert.Equal(data, Decompress(codec, Compress(codec, data), int.MaxValue));
        }
    }

    [Theory]
    [MemberData(nameof(Compressing))]
    public void A_decompression_bomb_stops_at_the_limit(CompressionType type)
    {
        var codec = CompressionCodecs.Get(type);
        var bomb = Compress(codec, new byte[50_000_000]);
        var stopped = Assert.Throws<DecompressedSizeExceededException>(() => Decompress(codec, bomb, 1_000_000));
        Assert.Equal(ErrorCode.MessageTooLarge, stopped.ErrorCode);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Output_of_exactly_the_limit_is_accepted(CompressionType type)
    {
        var codec = CompressionCodecs.Get(type);
        var data = new byte[100_000];
        new Random(5).NextBytes(data);
        var compressed = Compress(codec, data);
        Assert.Equal(data, Decompress(codec, compressed, data.Length));
        Assert.Throws<DecompressedSizeExceededException>(() => Decompress(codec, compressed, data.Length - 1));
    }

    [Theory]
    [MemberData(nameof(Compressing))]
    public void Corrupt_input_either_decodes_or_is_reported_as_invalid(CompressionType type)
    {
        const int Seed = 6;
        var codec = CompressionCodecs.Get(type);
        var random = new Random(Seed);
        var data = Encoding.ASCII.GetBytes(string.Join(' ', Enumerable.Range(0, 4000)));
        var compressed = Compress(codec, data);
        for (var round = 0; round < 500; round++)
        {
            var damaged = compressed.ToArray();
            for (var i = 0; i <= round % 4; i++)
                damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            if (round % 3 == 0)
                Array.Resize(ref damaged, random.Next(damaged.Length));
            try
            {
                Decompress(codec, damaged, 1_000_000);
            }
            catch (KafkaException e) when (e is InvalidRecordException or DecompressedSizeExceededException) { }
        }
    }

    [Theory]
    [MemberData(nameof(Compressing))]
    public void Truncated_input_is_invalid(CompressionType type)
    {
        var codec = CompressionCodecs.Get(type);
        var compressed = Compress(codec, new byte[10_000]);
        Assert.Throws<InvalidRecordException>(() => Decompress(codec, compressed[..^1], 1_000_000));
    }

    [Theory]
    [InlineData(CompressionType.Lz4, "04224d18604082 11000000 8861616161616161610000 506262626262 00000000")] // A match offset of 0
    [InlineData(CompressionType.Lz4, "04224d18604082 11000000 8861616161616161610900 506262626262 00000000")] // A match before the output
    [InlineData(CompressionType.Snappy, "01 0461")] // A literal that declares two bytes
    [InlineData(CompressionType.Snappy, "01 0061 02")] // A copy without its offset
    [InlineData(CompressionType.Snappy, "00 0061")] // An element in an empty block
    [InlineData(CompressionType.Snappy, "05 0061 0100")] // A copy offset of 0
    [InlineData(CompressionType.Snappy, "05 0061 0fffffffff")] // The largest copy offset
    [InlineData(CompressionType.Snappy, "01 fcffffffff 61")] // The largest literal
    [InlineData(CompressionType.Zstd, "27b52ffd0000 40000161 c00000")] // The format of zstd 0.7
    public void Decompress_rejects_malformed_blocks(CompressionType type, string hex) =>
        Assert.Throws<InvalidRecordException>(() => Decompress(CompressionCodecs.Get(type), Convert.FromHexString(hex.Replace(" ", "")), 1_000_000));

    [Theory]
    [InlineData(CompressionType.Lz4, "04224d18604082 11000000 8861616161616161610800 506262626262 00000000", "aaaaaaaaaaaaaaaaaaaabbbbb")]
    [InlineData(CompressionType.Snappy, "07 fc01000000 6162 1302000000", "abababa")]
    [InlineData(CompressionType.Snappy, "8100 f8000000 61", "a")]
    [InlineData(CompressionType.Snappy, "00", "")]
    public void Decompress_reads_valid_blocks_that_the_encoders_do_not_write(CompressionType type, string hex, string expected) =>
        Assert.Equal(Encoding.ASCII.GetBytes(expected), Decompress(CompressionCodecs.Get(type), Convert.FromHexString(hex.Replace(" ", "")), 1_000_000));

    [Theory]
    [InlineData(17, true)]
    [InlineData(22, false)]
    public void The_window_of_a_zstd_frame_counts_toward_the_budget(int windowLog, bool fits)
    {
        const int ContentBytes = 2 << 20;
        var pool = new BufferPool(ArrayPool<byte>.Shared, ContentBytes, 7 << 20);
        var frame = RawBatches.ZstdStream(new byte[ContentBytes], windowLog);
        using var other = new PooledBuffer(pool, ContentBytes, ContentBytes);
        using var output = new PooledBuffer(pool, ContentBytes, ContentBytes);
        Assert.Equal(fits, ((IPortableDecoder)CompressionCodecs.Get(CompressionType.Zstd)).TryDecompressPortable(frame, output));
        Assert.Equal(2 * ContentBytes, pool.RentedBytes);
    }

    [Fact]
    public void The_tables_of_a_high_zstd_level_count_toward_the_budget()
    {
        var pool = new BufferPool(ArrayPool<byte>.Shared, int.MaxValue, 64 << 20);
        var (codec, data) = (new PooledZstdCodec(22, pool), new byte[200_000]);
        using (pool.Reserve(54 << 20))
            Assert.Throws<BufferPoolExhaustedException>(() => Compress(codec, data));
        Assert.Equal(data, Decompress(codec, Compress(codec, data), data.Length));
        Assert.Equal(0, pool.RentedBytes);
    }

    [Fact]
    public void A_zstd_frame_with_very_many_blocks_is_read()
    {
        byte[] frame = [0x28, 0xb5, 0x2f, 0xfd, 0, 0x58, .. Enumerable.Repeat<byte[]>([0x22, 3, 0, 7], 20_000).SelectMany(block => block), 1, 0, 0];
        Assert.Equal(Enumerable.Repeat((byte)7, 2_000_000), Decompress(CompressionCodecs.Get(CompressionType.Zstd), frame, int.MaxValue));
    }

    [Fact]
    public void Unframed_snappy_blocks_are_read()
    {
        var expected = string.Concat(Enumerable.Repeat("snappy without framing; ", 4000));
        var codec = CompressionCodecs.Get(CompressionType.Snappy);
        Assert.Equal(expected, Encoding.UTF8.GetString(Decompress(codec, SampleRecords.Golden("snappy-raw.bin"), int.MaxValue)));
    }

    [Theory]
    [InlineData(false, 64 * 1024, false)]
    [InlineData(true, 64 * 1024, true)]
    [InlineData(true, 4 * 1024 * 1024, false)]
    public void Lz4_frames_from_other_encoders_are_read(bool areBlocksLinked, int blockBytes, bool hasChecksums)
    {
        var data = Encoding.ASCII.GetBytes(string.Join(' ', Enumerable.Range(0, 60_000)));
        var frame = new ArrayBufferWriter<byte>();
        LZ4Frame.Encode(
            data.AsSpan(),
            frame,
            new LZ4EncoderSettings
            {
                ChainBlocks = areBlocksLinked,
                BlockSize = blockBytes,
                ContentChecksum = hasChecksums,
                BlockChecksum = hasChecksums,
            }
        );
        var codec = CompressionCodecs.Get(CompressionType.Lz4);
        Assert.Equal(data, Decompress(codec, frame.WrittenSpan.ToArray(), data.Length));
        Assert.Throws<DecompressedSizeExceededException>(() => Decompress(codec, frame.WrittenSpan.ToArray(), data.Length - 1));
    }

    [Fact]
    public void All_members_of_a_concatenated_gzip_stream_are_read()
    {
        using var stream = new MemoryStream();
        foreach (var part in new[] { "first ", "second" })
        {
            using var gzip = new GZipStream(stream, CompressionLevel.Fastest, leaveOpen: true);
            gzip.Write(Encoding.ASCII.GetBytes(part));
        }
        var codec = CompressionCodecs.Get(CompressionType.Gzip);
        Assert.Equal("first second", Encoding.ASCII.GetString(Decompress(codec, stream.ToArray(), 12)));
    }

    [Theory]
    [InlineData(CompressionType.Gzip, 0)]
    [InlineData(CompressionType.Gzip, 10)]
    [InlineData(CompressionType.Lz4, 0)]
    [InlineData(CompressionType.Lz4, 18)]
    [InlineData(CompressionType.Zstd, 23)]
    [InlineData(CompressionType.Zstd, -131073)]
    [InlineData(CompressionType.Snappy, 1)]
    public void Unsupported_compression_levels_are_rejected(CompressionType type, int level)
    {
        var refused = Assert.Throws<ArgumentOutOfRangeException>(() => CompressionCodecs.Create(type, level));
        Assert.Contains($"{CompressionTypes.Name(type)} doesn't support given compression level: {level}", refused.Message);
    }

    [Fact]
    public void Higher_levels_compress_better()
    {
        var data = Encoding.ASCII.GetBytes(string.Join(',', Enumerable.Range(0, 20_000).Select(i => i * 7919 % 1000)));
        foreach (var (type, low, high) in new[] { (CompressionType.Gzip, 1, 9), (CompressionType.Lz4, 9, 17), (CompressionType.Zstd, -100, 19) })
        {
            var poor = Compress(CompressionCodecs.Create(type, low), data).Length;
            var good = Compress(CompressionCodecs.Create(type, high), data).Length;
            Assert.True(good < poor, $"{type}: level {low} gives {poor} bytes, level {high} gives {good}");
        }
    }

    [Fact]
    public void Codec_names_round_trip_and_unknown_names_are_rejected()
    {
        foreach (var type in Enum.GetValues<CompressionType>())
            Assert.Equal(type, CompressionTypes.Parse(CompressionTypes.Name(type)));
        Assert.Throws<ArgumentException>(() => CompressionTypes.Parse("brotli"));
    }

    private static byte[] Compress(ICompressionCodec codec, byte[] data)
    {
        using var buffer = new PooledBuffer(BufferPool.Shared, 16, Array.MaxLength);
        codec.Compress(data, buffer);
        return buffer.WrittenSpan.ToArray();
    }

    private static byte[] Decompress(ICompressionCodec codec, byte[] data, int limit)
    {
        using var buffer = new PooledBuffer(new BufferPool(ArrayPool<byte>.Shared, limit), 16, limit);
        codec.Decompress(data, buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
