using System.Buffers;
using System.IO.Compression;
using System.Runtime.CompilerServices;
using Barnabas.Protocol.Compression;
using Barnabas.Tests.Support;
using K4os.Compression.LZ4;
using Snappier;

namespace Barnabas.Protocol.Tests.Fuzzing;

/// <summary>Compares the decoders with independent ones, and checks that they stay within their buffers and depend on nothing but their input.</summary>
public sealed class DecompressionFuzzTests
{
    private const int FrameHeaderBytes = 7;
    private const int MaxBytes = 1 << 16;

    private delegate int Decoder(ReadOnlySpan<byte> input, Span<byte> output);

    [Fact]
    public void Lz4Block_decodes_valid_blocks_and_accepts_no_more_than_the_library()
    {
        foreach (var seed in Seeds())
        {
            var data = CreateData(seed);
            var buffer = new byte[LZ4Codec.MaximumOutputSize(data.Length)];
            var block = buffer[..LZ4Codec.Encode(data, buffer, seed % 2 == 0 ? LZ4Level.L00_FAST : LZ4Level.L09_HC)];
            Compare(seed, data, block, (input, output) => Lz4Block.Decode(input, output, 0), LZ4Codec.Decode);
        }
    }

    [Fact]
    public void Lz4Block_decodes_linked_blocks_and_reads_nothing_before_their_history()
    {
        foreach (var seed in Seeds())
        {
            var history = CreateData(seed);
            var start = new Random(seed).Next(history.Length);
            byte[] data = [.. history[start..], .. history[..start]];
            var frame = RawBatches.Lz4([.. history, .. data], Lz4Options.LinkedBlocks, history.Length);
            var second = frame[(FrameHeaderBytes + sizeof(int) + (BitConverter.ToInt32(frame, FrameHeaderBytes) & int.MaxValue))..^sizeof(int)];
            // A negative size marks an uncompressed block.
            if (BitConverter.ToInt32(second) < 0)
                continue;
            Compare(
                seed,
                [.. history, .. data],
                second[sizeof(int)..],
                AfterHistory((input, output) => Lz4Block.Decode(input, output, history.Length)),
                AfterHistory((input, output) => LZ4Codec.Decode(input, output[history.Length..], history))
            );

            Decoder AfterHistory(Decoder decode) =>
                (input, output) =>
                {
                    history.CopyTo(output);
                    return decode(input, output) is >= 0 and var length ? history.Length + length : -1;
                };
        }
    }

    [Fact]
    public void SnappyBlock_decodes_valid_blocks_and_accepts_no_more_than_the_library()
    {
        foreach (var seed in Seeds())
        {
            var data = CreateData(seed);
            var block = Snappy.CompressToArray(data);
            var length = block[..(Array.FindIndex(block, value => value < 0x80) + 1)];
            Decoder reference = (input, output) => Snappy.Decompress([.. length, .. input], output);
            Compare(seed, data, block[length.Length..], (input, output) => SnappyBlock.TryDecode(input, output) ? output.Length : -1, reference);
        }
    }

    [Fact]
    public void A_portable_zstd_frame_gives_the_same_result_with_a_window_and_without_one()
    {
        var codec = (IPortableDecoder)CompressionCodecs.Get(CompressionType.Zstd);
        foreach (var seed in Seeds())
        {
            var data = CreateData(seed);
            var frame = RawBatches.ZstdStream(data, 10 + (seed & 3));
            Compare(seed, data, frame, Portable, (input, output) => ZstandardDecoder.TryDecompress(input, output, out var written) ? written : -1);
            Compare(seed, data, frame, Portable, Streaming);
        }

        int Portable(ReadOnlySpan<byte> input, Span<byte> output)
        {
            using var buffer = new PooledBuffer(BufferPool.Shared, 0, output.Length);
            try
            {
                return codec.TryDecompressPortable(input, buffer) && buffer.WrittenSpan.TryCopyTo(output) ? buffer.WrittenBytes : -1;
            }
            catch (KafkaException)
            {
                return -1;
            }
        }

        static int Streaming(ReadOnlySpan<byte> input, Span<byte> output)
        {
            using var decoder = new ZstandardDecoder();
            return decoder.Decompress(input, output, out _, out var written) == OperationStatus.Done ? written : -1;
        }
    }

    [Theory]
    [MemberData(nameof(Compression.CodecTests.Compressing), MemberType = typeof(Compression.CodecTests))]
    public void Decompress_never_returns_the_previous_content_of_a_pooled_buffer(CompressionType type)
    {
        var codec = CompressionCodecs.Get(type);
        foreach (var seed in Seeds())
        {
            using var compressed = new PooledBuffer(BufferPool.Shared, 0, MaxBytes);
            codec.Compress(CreateData(seed), compressed);
            foreach (var input in Mutate(seed, compressed.WrittenSpan.ToArray()))
                Assert.True(Decompress(input, 1).SequenceEqual(Decompress(input, 2)), $"replay with BARNABAS_FUZZ_SEED={seed}");
        }

        byte[] Decompress(byte[] input, byte filler)
        {
            using var output = new PooledBuffer(new(new FilledPool(filler), MaxBytes), 0, MaxBytes);
            var error = Record.Exception(() => codec.Decompress(input, output));
            Assert.True(error is null or KafkaException, error?.ToString());
            return error is null ? output.WrittenSpan.ToArray() : [];
        }
    }

    [Theory]
    [MemberData(nameof(Compression.CodecTests.Compressing), MemberType = typeof(Compression.CodecTests))]
    public void Both_decoders_of_a_codec_stay_within_their_buffers_and_agree_on_portable_data(CompressionType type)
    {
        var codec = CompressionCodecs.Get(type);
        var pool = new BufferPool(new GuardedArrayPool(), MaxBytes);
        foreach (var seed in Seeds())
        {
            var (data, replay) = (CreateData(seed), $"replay with BARNABAS_FUZZ_SEED={seed}");
            var isLinked = type == CompressionType.Lz4 && seed % 2 == 0;
            var compressed = isLinked ? RawBatches.Lz4(data, Lz4Options.LinkedBlocks, 500) : RawBatches.Compress(type, data);
            Assert.True(data.SequenceEqual(Decompress(compressed, isPortableOnly: !isLinked, guardsEnd: true) ?? []), replay);
            var guardsEnd = false;
            foreach (var input in Mutate(seed, compressed))
            {
                guardsEnd = !guardsEnd;
                var decoded = Decompress(input, isPortableOnly: false, guardsEnd);
                if (Decompress(input, isPortableOnly: true, !guardsEnd) is { } portable)
                    Assert.True(decoded?.SequenceEqual(portable), replay);
            }

            byte[]? Decompress(byte[] input, bool isPortableOnly, bool guardsEnd)
            {
                using var source = GuardedMemory.CopyOf(input, guardsEnd);
                using var output = new PooledBuffer(pool, 0, data.Length);
                try
                {
                    if (!isPortableOnly)
                        codec.Decompress(source.GetSpan(), output);
                    return !isPortableOnly || ((IPortableDecoder)codec).TryDecompressPortable(source.GetSpan(), output) ? output.WrittenSpan.ToArray() : null;
                }
                catch (KafkaException)
                {
                    return null;
                }
            }
        }
    }

    private static IEnumerable<int> Seeds([CallerMemberName] string test = "") =>
        GuardedMemory.RecordSeeds(FuzzSeeds.From([.. Enumerable.Range(1, 300), 1053677926]), test);

    private static void Compare(int seed, byte[] data, byte[] block, Decoder decode, Decoder reference)
    {
        var replay = $"replay with BARNABAS_FUZZ_SEED={seed}";
        Assert.True(data.SequenceEqual(Run(decode, block) ?? []), replay);
        foreach (var input in Mutate(seed, block))
        {
            if (Run(decode, input) is { } decoded)
                Assert.True(RunGuarded(reference, input, guardsEnd: true)?.SequenceEqual(decoded), replay);
        }

        byte[]? Run(Decoder decoder, byte[] input)
        {
            var result = RunGuarded(decoder, input, guardsEnd: true);
            Assert.True((RunGuarded(decoder, input, guardsEnd: false) ?? []).SequenceEqual(result ?? []), replay);
            return result;
        }

        byte[]? RunGuarded(Decoder decoder, byte[] input, bool guardsEnd)
        {
            using var source = GuardedMemory.CopyOf(input, guardsEnd);
            using var output = new GuardedMemory(data.Length, guardsEnd);
            output.GetSpan().Fill((byte)(guardsEnd ? 1 : 2));
            var length = decoder(source.GetSpan(), output.GetSpan());
            return length < 0 ? null : output.GetSpan()[..length].ToArray();
        }
    }

    // Most of the mutator's changes make a block invalid, so single bytes are changed too.
    private static IEnumerable<byte[]> Mutate(int seed, byte[] block)
    {
        yield return new Mutator(seed).Mutate(block);
        var random = new Random(seed);
        for (var round = 0; round < 10; round++)
        {
            var changed = block.ToArray();
            changed[random.Next(changed.Length)] = (byte)(round % 2 * random.Next(256));
            yield return changed;
        }
    }

    /// <summary>Alternates random bytes with repetitions, whose lengths and distances vary widely.</summary>
    private static byte[] CreateData(int seed)
    {
        var random = new Random(seed);
        var data = new byte[NextSize(14)];
        random.NextBytes(data);
        for (var position = NextSize(9); position < data.Length; position += NextSize(9) - 1)
        {
            var distance = Math.Min(position, NextSize(13));
            for (var end = Math.Min(data.Length, position + 3 + NextSize(9)); position < end; position++)
                data[position] = data[position - distance];
        }
        return data;

        int NextSize(int maxBits) => 1 + random.Next(2 << random.Next(maxBits));
    }

    private sealed class FilledPool(byte filler) : ArrayPool<byte>
    {
        public override byte[] Rent(int minimumLength) => Enumerable.Repeat(filler, minimumLength).ToArray();

        public override void Return(byte[] array, bool clearArray = false) { }
    }
}
