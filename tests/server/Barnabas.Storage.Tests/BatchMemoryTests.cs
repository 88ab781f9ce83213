using System.Buffers;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Validation;
using static Barnabas.Tests.Support.RawBatches;

namespace Barnabas.Storage.Tests;

/// <summary>Checks that small batches that expand to many records, headers or bytes take no memory beyond the decompression budget.</summary>
public sealed class BatchMemoryTests
{
    private const int BudgetBytes = 4 * 1024 * 1024;
    private const int MaxBatchBytes = BudgetBytes / 2;
    private const int Count = 200_000;

    private static readonly LogConfig Config = new();

    private readonly CountingPool _arrays = new();
    private readonly BufferPool _pool;

    public BatchMemoryTests() => _pool = new(_arrays, BufferPool.DefaultMaxDecompressedBytes, BudgetBytes);

    public static TheoryData<CompressionType> Codecs => [CompressionType.Gzip, CompressionType.Snappy, CompressionType.Lz4, CompressionType.Zstd];

    [Theory]
    [InlineData(ErrorCode.InvalidRecord)]
    [InlineData(ErrorCode.InvalidTimestamp)]
    public void Only_the_first_invalid_records_are_listed(ErrorCode code)
    {
        var batch = Compressed(CompressionType.Zstd, [.. Enumerable.Repeat(Record(0, null, null), Count)]);
        var config = code == ErrorCode.InvalidRecord ? Config with { Compact = true } : Config with { TimestampBeforeMaxMs = 0 };
        var error = AssertNoAllocationPerRecord(() => Assert.Throws<RecordValidationException>(() => Validate(batch, config)));
        Assert.Equal(code, error.ErrorCode);
        Assert.Equal(Enumerable.Range(0, LogValidator.MaxRecordErrors), error.RecordErrors.Select(record => record.BatchIndex));
        Assert.Contains(code == ErrorCode.InvalidRecord ? $"{Count} record errors" : "invalid timestamp", error.Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    public void Recompression_copies_headers_without_decoding_them(int offsetDelta)
    {
        var batch = Compressed(CompressionType.Zstd, Record(offsetDelta, [1], [2], ManyHeaders()));
        var stored = AssertNoAllocationPerRecord(() => Validate(batch, Config with { CompressionType = CompressionType.Lz4 }));
        Assert.Equal(CompressionType.Lz4, stored.Compression);
        Assert.Equal(Record(0, [1], [2], ManyHeaders()), Decompress(stored));
    }

    [Theory]
    [InlineData(22, 120_000)]
    [InlineData(22, 15_000_000)]
    [InlineData(6, 3_000_000)]
    [InlineData(12, 250_000)]
    public void A_high_zstd_level_is_lowered_until_its_tables_fit_into_the_budget(int level, int valueBytes)
    {
        const int Budget = 32 << 20;
        var pool = new BufferPool(_arrays, BufferPool.DefaultMaxDecompressedBytes, Budget);
        var record = Record(0, null, new byte[valueBytes]);
        var config = Config with { CompressionType = CompressionType.Zstd, CompressionLevel = level, MaxMessageBytes = valueBytes + 1000 };
        var stored = LogValidator.Validate(Batch(record, 1, CompressionType.None), new("t", 0), config, AppendOrigin.Client, Timestamp, pool);
        Assert.True(record.AsSpan().SequenceEqual(Decompress(new(stored.Records))));
        Assert.Equal(0, pool.RentedBytes);
    }

    [Fact]
    public void Compaction_copies_headers_without_decoding_them()
    {
        var batch = Compressed(CompressionType.Zstd, Record(0, null, [2]), Record(1, [1], [2], ManyHeaders()));
        Assert.Equal(Record(1, [1], [2], ManyHeaders()), Decompress(AssertNoAllocationPerRecord(() => Compact(batch))));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void The_largest_accepted_batch_is_recompressed_searched_and_compacted_within_the_budget(CompressionType type)
    {
        var batch = Compressed(type, Record(0, null, [2]), Record(1, [1], new byte[MaxBatchBytes - 100]));
        Validate(batch, Config);
        Validate(
            batch,
            Config with
            {
                CompressionType = type == CompressionType.Zstd ? CompressionType.Gzip : CompressionType.Zstd,
                MaxMessageBytes = 300_000,
            }
        );
        new RecordBatch(batch).Records(_pool).GetEnumerator().Dispose();
        Assert.Equal(1, Compact(batch).RecordCount);
        Assert.InRange(_arrays.PeakBytes, MaxBatchBytes, BudgetBytes);
        Assert.Equal(0, _pool.RentedBytes);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_batch_that_a_delete_horizon_would_make_too_large_keeps_its_tombstones(int removed)
    {
        var records = Enumerable.Range(0, Count).Select(index => Record(index, index < removed ? null : [1], null)).ToArray();
        var compacted = Compact(Compressed(CompressionType.Lz4, records));
        Assert.False(compacted.HasDeleteHorizon);
        Assert.Equal((Timestamp, Count - removed), (compacted.BaseTimestamp, compacted.RecordCount));
        Assert.Equal([.. records.Skip(removed).SelectMany(record => record)], Decompress(compacted));
    }

    [Fact]
    public void Compaction_reads_a_batch_that_a_larger_node_accepted() =>
        Assert.Equal(1, Compact(Compressed(CompressionType.Zstd, Record(0, null, [2]), Record(1, [1], new byte[3 * BudgetBytes]))).RecordCount);

    [Fact]
    public void A_failed_allocation_is_retriable_and_does_not_use_up_the_budget()
    {
        _arrays.IsExhausted = true;
        Assert.Throws<BufferPoolExhaustedException>(() => Validate(Compressed(CompressionType.Lz4, Record(0, null, null)), Config));
        Assert.Equal(0, _pool.RentedBytes);
    }

    [Fact]
    public void Large_arrays_leave_part_of_the_budget_for_small_ones()
    {
        using var first = new PooledBuffer(_pool, MaxBatchBytes, MaxBatchBytes);
        Assert.Throws<BufferPoolExhaustedException>(() => new PooledBuffer(_pool, (MaxBatchBytes / 2) + 1, MaxBatchBytes));
        Assert.Equal(1, Validate(Compressed(CompressionType.Lz4, Record(0, null, new byte[1000])), Config).RecordCount);
    }

    [Fact]
    public async Task An_internal_read_waits_for_requests_to_return_their_memory()
    {
        using var request = new PooledBuffer(_pool, MaxBatchBytes, MaxBatchBytes);
        var reading = Task.Run(() => new PooledBuffer(_pool.Unrefused, BudgetBytes, BudgetBytes).Dispose());
        await Wait.UntilAsync(() => _pool.RentedBytes > BudgetBytes);
        Assert.Equal(MaxBatchBytes, _arrays.PeakBytes);
        request.Dispose();
        await reading;
        Assert.Equal(0, _pool.RentedBytes);
    }

    private static byte[] Compressed(CompressionType type, params byte[][] records) =>
        Batch(Compress(type, [.. records.SelectMany(record => record)]), records.Length, type);

    // Each key is one byte of invalid UTF-8, and each value is null.
    private static byte[] ManyHeaders() => [.. Varint(Count), .. Enumerable.Repeat<byte[]>([2, 0xff, 1], Count).SelectMany(header => header)];

    private static byte[] Decompress(RecordBatch batch)
    {
        using var records = DecompressedRecords.OfStored(batch, BufferPool.Shared);
        return records.Bytes.ToArray();
    }

    private T AssertNoAllocationPerRecord<T>(Func<T> action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var result = action();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before - _arrays.TotalBytes, 0, 8 * Count);
        return result;
    }

    private RecordBatch Validate(byte[] batch, LogConfig config) =>
        new(LogValidator.Validate(batch, new("t", 0), config, AppendOrigin.Client, Timestamp + 1, _pool).Records);

    // The map is empty, so only records without keys are removed.
    private RecordBatch Compact(byte[] batch)
    {
        var horizons = new DeleteHorizons(Timestamp + 86_400_000, 0);
        return new(
            new BatchFilter(new OffsetMap(16, 0.9, 0), Count, new(), new Dictionary<long, LastRecord>(), Count, horizons, _pool.Unrefused).Filter(batch)
        );
    }

    private sealed class CountingPool : ArrayPool<byte>
    {
        private long _rentedBytes;

        public bool IsExhausted { get; set; }

        public long PeakBytes { get; private set; }

        public long TotalBytes { get; private set; }

        public override byte[] Rent(int minimumLength)
        {
            if (IsExhausted)
                throw new InsufficientMemoryException();
            var array = new byte[System.Numerics.BitOperations.RoundUpToPowerOf2((uint)minimumLength)];
            PeakBytes = Math.Max(PeakBytes, Interlocked.Add(ref _rentedBytes, array.Length));
            TotalBytes += array.Length;
            return array;
        }

        public override void Return(byte[] array, bool clearArray = false) => Interlocked.Add(ref _rentedBytes, -array.Length);
    }
}
