using Barnabas.Broker.Replication;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Validation;
using static Barnabas.Tests.Support.RawBatches;

namespace Barnabas.Broker.Tests.Fuzzing;

/// <summary>Checks that the Java client and librdkafka read the produced records from every batch that the leader accepts.</summary>
public sealed class ReadableBatchFuzzTests(BatchReaders readers) : IClassFixture<BatchReaders>
{
    private const int MutationsPerSeed = 8;
    private const int FirstTimestampOffset = 27;
    private const int AttributesOffset = 21;

    private static readonly LogConfig Config = new();

    public static TheoryData<string> Encodings => [.. BatchEncodings.All.Select(encoding => encoding.Name)];

    // Each row is the body of a record: attributes, timestamp delta, offset delta, key, value and headers.
    public static TheoryData<string, Readers?> RecordBodies =>
        new()
        {
            { "00 00 00 01 01 00", null },
            { "80 808000 8080808000 8100 820041 8000", null },
            { "00 00 00 01 01 04 02ff 01 0400c3 00", null },
            { "00 00 00 03 01 00", Readers.Librdkafka },
            { "00 00 00 01 05 00", Readers.Librdkafka },
            { "00 00 00 01 01 02 0241 03", Readers.Librdkafka },
            { "00 00 8080808010 01 01 00", Readers.Librdkafka },
            { "00 00 00 8280808010 41 01 00", Readers.Librdkafka },
            { "00 00 00 01 01 8280808010 0241 01", Readers.Librdkafka },
            { "08 01 00 01 01 00", Readers.Librdkafka },
        };

    [Theory]
    [MemberData(nameof(Encodings))]
    public async Task A_framing_is_recompressed_unless_it_is_known_to_be_readable(string name)
    {
        var encoding = BatchEncodings.All.Single(encoding => encoding.Name == name);
        await AssertHandledAsync(Batch(encoding.Compress(CreateRecords(new Random(1), 3000)), 3000, encoding.Type), encoding.FailsOn);
    }

    [Theory]
    [MemberData(nameof(RecordBodies))]
    public async Task A_record_is_rewritten_if_clients_disagree_on_its_encoding(string body, Readers? failsOn)
    {
        var record = Field(Convert.FromHexString(body.Replace(" ", "", StringComparison.Ordinal)));
        foreach (var type in new[] { CompressionType.None, CompressionType.Lz4 })
            await AssertHandledAsync(Batch(Compress(type, record), 1, type), failsOn);
    }

    [Theory]
    [InlineData(19, null)]
    [InlineData(17, Readers.Java)]
    public async Task A_zstd_frame_is_recompressed_if_a_match_is_outside_its_window(int windowLog, Readers? failsOn)
    {
        var value = new byte[450_000];
        new Random(1).NextBytes(value);
        var frame = ZstdStream([.. Record(0, null, value), .. Record(1, null, value)], 19);
        await AssertHandledAsync(Batch(WithWindowLog(frame, windowLog), 2, CompressionType.Zstd), failsOn);
    }

    [Theory]
    [LongScenario]
    [InlineData(30_000_000, null)]
    [InlineData(99_000_000, Readers.Librdkafka)]
    [InlineData(101_000_000, Readers.Librdkafka)]
    public async Task A_zstd_frame_is_recompressed_if_it_outgrows_the_buffer_of_librdkafka(int valueBytes, Readers? failsOn) =>
        await AssertHandledAsync(Batch(ZstdStream(Record(0, null, new byte[valueBytes]), 21), 1, CompressionType.Zstd), failsOn);

    [Fact]
    public async Task Linked_blocks_that_exceed_the_size_limit_as_independent_ones_are_stored_with_gzip()
    {
        var value = new byte[20_000];
        new Random(1).NextBytes(value);
        var batch = Batch(Lz4([.. Enumerable.Range(0, 30).SelectMany(index => Record(index, null, value))], Lz4Options.LinkedBlocks), 30, CompressionType.Lz4);
        var stored = Validate(batch, Config with { MaxMessageBytes = 100_000 });
        Assert.Equal(CompressionType.Gzip, new RecordBatch(stored).Compression);
        await AssertReadableAsync(batch, stored, "");
    }

    [Fact]
    public async Task A_mutated_batch_is_rejected_or_readable()
    {
        var accepted = 0;
        foreach (var seed in FuzzSeeds.From([.. Enumerable.Range(1, LongScenario.IsIncluded ? 400 : 100)]))
        {
            var random = new Random(seed);
            var encoding = BatchEncodings.All[random.Next(BatchEncodings.All.Count)];
            var count = 1 + random.Next(2 << random.Next(8));
            var records = CreateRecords(random, count);
            var payload = encoding.Compress(records);
            var config = Config with
            {
                CompressionType = random.Next(4) == 0 ? (CompressionType)random.Next(5) : null,
                TimestampType = random.Next(8) == 0 ? TimestampType.LogAppendTime : TimestampType.CreateTime,
            };
            for (var round = 0; round < MutationsPerSeed; round++)
            {
                var batch = Batch(round % 2 == 0 ? Mutate(random, payload) : encoding.Compress(Mutate(random, records)), count, encoding.Type);
                if (round == 0)
                    batch = MutateHeader(random, Batch(payload, count, encoding.Type));
                if (TryAccept(() => Validate(batch, config), seed) is not { } stored)
                    continue;
                accepted++;
                await AssertReadableAsync(batch, stored, $"{encoding.Name}, round {round}; replay with BARNABAS_FUZZ_SEED={seed}");
            }
        }
        Assert.NotEqual(0, accepted);
    }

    [Fact]
    public async Task A_mutated_message_set_is_converted_within_its_buffers_and_is_rejected_or_readable()
    {
        var pool = new BufferPool(new GuardedArrayPool(), 1 << 20);
        var encodings = BatchEncodings.All.Where(encoding => encoding.Type != CompressionType.Zstd).ToArray();
        foreach (var seed in GuardedMemory.RecordSeeds(FuzzSeeds.From([.. Enumerable.Range(1, 200)])))
        {
            var random = new Random(seed);
            var encoding = encodings[random.Next(encodings.Length)];
            // Format v0 requires an LZ4 frame header at the start, because its checksum has to be corrected.
            var magic = (byte)(encoding.Name == "lz4 after a skippable frame" ? 1 : random.Next(2));
            var values = Enumerable.Range(0, random.Next(1, 30)).Select(_ => CreateValue(random) ?? []).ToArray();
            byte[] messages = [.. values.SelectMany(value => LegacyMessage(magic, CompressionType.None, value))];
            var payload = encoding.Compress(messages);
            var expected = Batch([.. values.SelectMany((value, index) => Record(index, null, value))], values.Length, CompressionType.None);
            await AssertReadableAsync(expected, ConvertGuarded(payload, guardsEnd: true), $"replay with BARNABAS_FUZZ_SEED={seed}");
            for (var round = 0; round < MutationsPerSeed; round++)
            {
                var mutated = round < 2 ? encoding.Compress(Mutate(random, messages)) : Mutate(random, payload);
                if (TryAccept(() => ConvertGuarded(mutated, guardsEnd: round % 2 == 0), seed) is { } stored)
                    await AssertReadableAsync(stored, stored, $"replay with BARNABAS_FUZZ_SEED={seed}");
            }
            Assert.Equal(0, pool.RentedBytes);

            byte[] ConvertGuarded(byte[] bytes, bool guardsEnd)
            {
                using var set = GuardedMemory.CopyOf(encoding.Type == CompressionType.None ? bytes : LegacyMessage(magic, encoding.Type, bytes), guardsEnd);
                // The Produce handler converts only a set that starts with a message.
                return ProducedRecords.IsLegacy(set.Memory)
                    ? Validate(LegacyRecords.Convert(set.Memory, pool), Config)
                    : throw new KafkaException(ErrorCode.InvalidRecord);
            }
        }
    }

    private static byte[] Validate(byte[] batch, LogConfig config) =>
        LogValidator.Validate(batch.ToArray(), new("t", 0), config, AppendOrigin.Client, Timestamp, BufferPool.Shared).Records.ToArray();

    private static byte[]? TryAccept(Func<byte[]> validate, int seed)
    {
        try
        {
            return validate();
        }
        catch (KafkaException)
        {
            return null;
        }
        catch (Exception e) when (e is not Xunit.Sdk.XunitException)
        {
            throw new InvalidOperationException($"replay with BARNABAS_FUZZ_SEED={seed}", e);
        }
    }

    private static byte[] CreateRecords(Random random, int count) =>
        [
            .. Enumerable
                .Range(0, count)
                .SelectMany(index =>
                    Record(
                        index,
                        CreateValue(random),
                        CreateValue(random),
                        random.Next(3) == 0 ? [2, .. Field([.. "name"u8]), .. Field(CreateValue(random))] : null
                    )
                ),
        ];

    private static byte[]? CreateValue(Random random) => random.Next(4) == 0 ? null : random.GetItems("aaaaab0"u8, random.Next(4 << random.Next(7)));

    // Most of the mutator's changes make a batch invalid, so single bytes are changed too, often in the framing at either end.
    private static byte[] Mutate(Random random, byte[] bytes)
    {
        if (random.Next(4) == 0)
            return new Mutator(random.Next()).Mutate(bytes) is { Length: > 0 } mutated ? mutated : bytes;
        var changed = bytes.ToArray();
        var distance = random.Next(random.Next(2) == 0 ? changed.Length : Math.Min(changed.Length, 24));
        changed[random.Next(2) == 0 ? distance : changed.Length - 1 - distance] ^= (byte)(random.Next(2) == 0 ? 1 << random.Next(8) : random.Next(256));
        return changed;
    }

    private static byte[] MutateHeader(Random random, byte[] batch)
    {
        batch[random.Next(2) == 0 ? AttributesOffset + random.Next(2) : random.Next(FirstTimestampOffset, RecordBatchLayout.HeaderBytes)] ^= (byte)(
            1 << random.Next(8)
        );
        RecordBatchMutator.UpdateCrc(batch);
        return batch;
    }

    private async Task AssertHandledAsync(byte[] batch, Readers? failsOn)
    {
        var (failed, output) = await readers.ReadAsync(batch);
        Assert.True(failed == (failsOn ?? Readers.None), output);
        var stored = Validate(batch, Config);
        Assert.Equal(failsOn is null, stored.AsSpan(RecordBatchLayout.HeaderBytes).SequenceEqual(batch.AsSpan(RecordBatchLayout.HeaderBytes)));
        Assert.Equal(BatchReaders.Digest(batch), BatchReaders.Digest(stored));
        await AssertReadableAsync(batch, stored, "");
    }

    private async Task AssertReadableAsync(byte[] produced, byte[] stored, string context)
    {
        Assert.True(BatchReaders.Digest(produced, isContentOnly: true) == BatchReaders.Digest(stored, isContentOnly: true), $"The records changed. {context}");
        var (failed, output) = await readers.ReadAsync(stored);
        Assert.True(failed == Readers.None, $"{output}. {context}");
    }
}
