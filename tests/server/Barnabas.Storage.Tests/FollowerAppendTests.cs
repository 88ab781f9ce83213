using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Simulation;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class FollowerAppendTests : IDisposable
{
    private readonly StorageFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Empty_log_accepts_a_batch_that_contains_its_start_offset()
    {
        using var log = _fixture.Open();
        log.TruncateFullyAndStartAt(37);
        Assert.Equal(ErrorCode.OffsetOutOfRange, Assert.Throws<KafkaException>(() => log.AppendAsFollower(Batches.Assigned(35, 1, "a", "b"), 1)).ErrorCode);
        log.AppendAsFollower(Batches.Assigned(35, 1, "a", "b", "c", "d"), 1);
        Assert.Equal((37L, 37L, 39L), (log.LogStartOffset, log.HighWatermark, log.LogEndOffset));
        Assert.Equal([35], log.ReadOffsets(37));
        var overlapping = Batches.Assigned(35, 1, "a", "b", "c", "d", "e");
        Assert.Equal(ErrorCode.OffsetOutOfRange, Assert.Throws<KafkaException>(() => log.AppendAsFollower(overlapping, 1)).ErrorCode);
    }

    [Fact]
    public void AppendAsFollower_splits_a_fetch_larger_than_a_segment_at_batch_boundaries()
    {
        using var log = _fixture.Open();
        long[] offsets = [.. Enumerable.Range(0, 100).Select(static i => (long)i)];
        var fetch = Fetch(offsets);
        var info = log.AppendAsFollower(fetch, 1);
        Assert.Equal((0L, 99L, 100, fetch.Length), (info.FirstOffset, info.LastOffset, info.BatchCount, info.SizeInBytes));
        Assert.All(log.Segments, static s => Assert.InRange(s.Size, 1, StorageFixture.Small.SegmentBytes));
        log.AppendAsFollower(Batches.Assigned(100, 1, new string('x', 2 * StorageFixture.Small.SegmentBytes)), 1);
        Assert.Equal([.. offsets, 100], log.ReadOffsets());
    }

    [Theory]
    [InlineData(4)]
    [InlineData(24)]
    public void Indexes_grow_beyond_the_configured_size_during_append_and_recovery_and_truncation(int indexBytes)
    {
        var config = StorageFixture.Small with { SegmentBytes = 1 << 20, SegmentIndexBytes = indexBytes, IndexIntervalBytes = 0 };
        long[] offsets = [.. Enumerable.Range(0, 200).Select(static i => (long)i)];
        using (var log = _fixture.Open(config))
            log.AppendAsFollower(Fetch(offsets), 1);
        using (var recovered = _fixture.Open(config))
        {
            Assert.Equal(offsets, recovered.ReadOffsets());
            recovered.TruncateTo(150);
            recovered.Close();
        }

        using var reopened = _fixture.Open(config, new LogOpenOptions(HadCleanShutdown: true));
        Assert.Equal(120, reopened.FetchOffsetByTimestamp(1120)!.Value.Offset);
        Assert.Equal(0, _fixture.Services.Faults.IndexRebuilds);
    }

    [Theory]
    [InlineData(2L)]
    [InlineData(3_000_000_000L)]
    public void Offset_gaps_survive_recovery_without_compaction_or_checkpoints(long step)
    {
        long[] offsets = [0, step, step + 1, 2 * step, 3 * step];
        using (var log = _fixture.Open())
            log.AppendAsFollower(Fetch(offsets), 1);
        using var recovered = _fixture.Open();
        Assert.Equal(offsets, recovered.ReadOffsets());
    }

    [Fact]
    public void An_offset_gap_between_segments_survives_recovery()
    {
        var config = StorageFixture.Small with { SegmentBytes = 100 };
        using (var log = _fixture.Open(config))
            log.AppendAsFollower(Fetch(0, 10), 1);
        using var recovered = _fixture.Open(config);
        Assert.Equal(2, recovered.SegmentCount);
        Assert.Equal([0, 10], recovered.ReadOffsets());
    }

    [Fact]
    public void Recovery_keeps_all_batches_of_a_segment_whose_offsets_overflow_its_index()
    {
        long[] offsets = [0, 1, 2, 3_000_000_000, 3_000_000_001, 3_000_000_002, 3_000_000_003];
        _fixture.Disk.CreateDirectory("/data/t-0");
        _fixture.Disk.WriteAtomically("/data/t-0/00000000000000000000.log", Fetch(offsets));
        using var log = _fixture.Open();
        log.AppendAsLeader(Batches.Of("next"), 1);
        Assert.Equal([.. offsets, 3_000_000_004], log.ReadOffsets());
    }

    [Fact]
    public void Batches_of_one_fetch_are_not_checked_against_earlier_producer_state()
    {
        using var log = _fixture.Open();
        log.AppendAsFollower(At(0, Batches.Idempotent(7, 0, 0, transactional: true, 1, "a")), 1);
        byte[] fetch = [.. At(1, Batches.Marker(commit: true, 7, 0, 1)), .. At(2, Batches.Idempotent(7, 0, 1, transactional: false, 1, "b"))];
        Assert.Equal(3, log.AppendAsFollower(fetch, 1).LogEndOffset);
    }

    [Fact]
    public void A_log_with_offset_gaps_recovers_a_prefix_of_its_records_after_power_loss()
    {
        for (var seed = 1; seed <= 600; seed++)
        {
            using var fixture = new StorageFixture(seed);
            var random = new Random(seed);
            var config = StorageFixture.Small with { SegmentBytes = 300 };
            var log = fixture.Open(config);
            List<long> sent = [];
            var flushed = 0;
            fixture.Disk.CrashAtOperation = fixture.Disk.OperationCount + random.Next(1, 300);
            Assert.Throws<SimulatedCrashException>(void () =>
            {
                for (var next = 0L; ; next++)
                {
                    next += random.Next(8) == 0 ? random.Next(1, 5) : 0;
                    sent.Add(next);
                    log.AppendAsFollower(Fetch(next), 1);
                    if (random.Next(10) > 0)
                        continue;
                    log.Flush();
                    flushed = sent.Count;
                }
            });
            fixture.Disk.Crash();
            using var recovered = fixture.Open(config);
            var read = recovered.ReadOffsets();
            Assert.True(read.Count >= flushed && read.SequenceEqual(sent.Take(read.Count)), $"seed {seed}: read {string.Join(',', read)}, {flushed} flushed");
        }
    }

    private static byte[] Fetch(params long[] offsets) => [.. offsets.SelectMany(static offset => At(offset, Batches.At(1000 + offset, "v")))];

    private static byte[] At(long offset, Memory<byte> batch)
    {
        RecordBatchMutator.SetBaseOffset(batch.Span, offset);
        RecordBatchMutator.SetPartitionLeaderEpoch(batch.Span, 1);
        return batch.ToArray();
    }
}
