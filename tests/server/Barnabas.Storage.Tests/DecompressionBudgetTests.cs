using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Tests the decompression memory budget that all connections share.</summary>
public sealed class DecompressionBudgetTests : IDisposable
{
    private const long NowMs = 1_700_000_000_000;

    private static readonly LogConfig Config = StorageFixture.Small with { SegmentBytes = 100_000_000, MaxMessageBytes = 50_000_000 };

    private readonly StorageFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public void A_batch_that_can_never_fit_into_the_budget_is_rejected_as_too_large(CompressionType type)
    {
        using var log = _fixture.Open(Config);
        Assert.Throws<DecompressedSizeExceededException>(() => log.AppendAsLeader(Batches.Compressed(type, NowMs, new string('x', 1_100_000)), 1));
        Assert.Equal((0L, 0L), (log.LogEndOffset, _fixture.Decompression.RentedBytes));
        log.AppendAsLeader(Batches.Compressed(type, NowMs, "small"), 1);
        Assert.Equal((1L, 0L), (log.LogEndOffset, _fixture.Decompression.RentedBytes));
    }

    [Fact]
    public void An_append_is_rejected_until_another_reader_releases_its_memory()
    {
        using var log = _fixture.Open(Config);
        var large = new string('x', 900_000);
        var held = new RecordBatch(Batches.Compressed(CompressionType.Zstd, NowMs, new string('y', 1_000_000))).Records(_fixture.Decompression).GetEnumerator();
        Assert.Equal(ErrorCode.RequestTimedOut, AssertRejected(log, Batches.Compressed(CompressionType.Zstd, NowMs, large)));
        held.Dispose();
        log.AppendAsLeader(Batches.Compressed(CompressionType.Zstd, NowMs, large), 1);
        Assert.Equal((1L, 0L), (log.LogEndOffset, _fixture.Decompression.RentedBytes));
    }

    [Fact]
    public void Recompression_counts_against_the_budget()
    {
        using var log = _fixture.Open(Config with { CompressionType = CompressionType.Lz4 });
        using (new PooledBuffer(_fixture.Decompression.Unrefused, 2_000_000, 2_000_000))
            Assert.Equal(ErrorCode.RequestTimedOut, AssertRejected(log, Batches.Of(new string('x', 100_000))));
        log.AppendAsLeader(Batches.Of(new string('x', 100_000)), 1);
        Assert.Equal((1L, 0L), (log.LogEndOffset, _fixture.Decompression.RentedBytes));
    }

    [Fact]
    public void Internal_reads_count_against_the_budget_but_are_never_rejected()
    {
        using var log = _fixture.Open(Config);
        var own = new RecordBatch(Batches.Compressed(CompressionType.Zstd, NowMs, new string('y', 3_900_000))).Records(log.Decompression).GetEnumerator();
        Assert.True(_fixture.Decompression.RentedBytes > _fixture.Decompression.MaxRentedBytes);
        var large = Batches.Compressed(CompressionType.Zstd, NowMs, new string('x', 200_000));
        Assert.Equal(ErrorCode.RequestTimedOut, AssertRejected(log, large));
        log.AppendAsLeader(Batches.Compressed(CompressionType.Zstd, NowMs, "small"), 1);
        own.Dispose();
        Assert.Equal(0, _fixture.Decompression.RentedBytes);
        log.AppendAsLeader(large, 1);
    }

    private static ErrorCode AssertRejected(UnifiedLog log, Memory<byte> batch) =>
        Assert.Throws<BufferPoolExhaustedException>(() => log.AppendAsLeader(batch, 1)).ErrorCode;
}
