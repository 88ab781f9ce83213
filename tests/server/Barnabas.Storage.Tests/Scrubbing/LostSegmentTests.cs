using Barnabas.Protocol;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Scrubbing;
using Barnabas.Storage.Simulation;
using Barnabas.Storage.Tests.Compaction;
using Barnabas.Storage.Tests.Support;
using static Barnabas.Storage.Tests.Scrubbing.TestReplica;

namespace Barnabas.Storage.Tests.Scrubbing;

/// <summary>Segments that are deleted or shortened while the broker is stopped, and removals that must not be mistaken for that.</summary>
public sealed class LostSegmentTests
{
    private const string ManifestPath = "/data/t-0/" + SegmentManifest.FileName;

    [Theory]
    [InlineData(0, true, false)]
    [InlineData(0, false, true)]
    [InlineData(2, true, true)]
    [InlineData(2, false, false)]
    public async Task A_deleted_segment_fails_reads_until_it_is_repaired(int index, bool isClean, bool isPeerCompacted)
    {
        using var local = Keyed();
        using var peer = Keyed();
        if (isPeerCompacted)
            peer.Manager.Cleaner.CleanFilthiest();
        var (state, lost) = (KeyedLog.State(local.Log), local.Log.Segments[index].BaseOffset);
        local.Stop(isClean);
        DeleteSegment(local, lost);

        // Neither the cleaner nor a restart hides the loss.
        for (var start = 0; start < 2; start++)
        {
            if (start > 0)
                local.Stop(isClean);
            local.Start();
            local.Log.UpdateHighWatermark(local.Log.LogEndOffset);
            local.Manager.Cleaner.CleanFilthiest();
            var error = Assert.Throws<KafkaException>(() => local.Log.Read(lost, 1000, FetchIsolation.LogEnd, minOneMessage: true));
            Assert.Equal((ErrorCode.CorruptMessage, 1), (error.ErrorCode, local.Damage.Count));
        }

        await local.RepairAsync(peer);
        Assert.Equal(state, KeyedLog.State(local.Log));
        local.Stop(isClean);
        AssertStartsIntact(local, "after the repair");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void The_only_copy_reports_a_deleted_segment_once_and_serves_the_others(int index)
    {
        using var local = Keyed();
        var (from, to) = (local.Log.Segments[index].BaseOffset, local.Log.Segments[index + 1].BaseOffset);
        var remaining = local.Log.ReadOffsets().FindAll(offset => offset < from || offset >= to);
        local.Manager.Shutdown();
        DeleteSegment(local, from);
        local.Redundancy = Redundancy.None;
        local.Start();
        Assert.Equal(1, local.Services.Faults.Corruptions);
        Assert.Contains(local.Logger.Warnings, line => line.Contains($"were lost, with offsets {from} to {to - 1}.", StringComparison.Ordinal));
        Assert.Equal(remaining, local.Log.ReadOffsets(local.Log.LogStartOffset));
        local.Manager.Shutdown();
        AssertStartsIntact(local, "after the report");
    }

    [Theory]
    [InlineData("compaction")]
    [InlineData("retention")]
    [InlineData("truncation")]
    [InlineData("full truncation")]
    public void A_power_failure_during_a_removal_of_segments_is_not_reported_as_a_loss(string removal)
    {
        for (var (step, isComplete) = (0, false); !isComplete; step++)
        {
            using var local = Keyed(seed: step, msPerBatch: 0);
            local.Disk.CrashAtOperation = local.Disk.OperationCount + step;
            isComplete = Record.Exception(() => Remove(local, removal)) is null && local.Disk.OperationCount < local.Disk.CrashAtOperation;
            local.Disk.Crash();
            local.Disk.CrashAtOperation = local.Disk.OperationCount + (step * 7 % 23);
            Assert.True(Record.Exception(local.Start) is null or SimulatedCrashException or KafkaStorageException);
            local.Disk.Crash();
            AssertStartsIntact(local, $"Step and seed {step}");
        }
    }

    /// <summary>Apache Kafka removes segments in the same way, but leaves the manifest as it was.</summary>
    [Theory]
    [InlineData("compaction")]
    [InlineData("retention")]
    [InlineData("truncation")]
    [InlineData("full truncation")]
    public void An_outdated_manifest_is_harmless(string removal)
    {
        foreach (var (weCrash, otherCrashes) in new[] { (false, false), (false, true), (true, false), (true, true) })
        {
            // Equal modification times, as after a restore with tar.
            using var local = Keyed(msPerBatch: 0);
            var manifest = local.Disk.ReadAllBytes(ManifestPath);
            Remove(local, removal);
            local.Manager.Shutdown();
            local.Disk.WriteAtomically(ManifestPath, manifest);
            local.Disk.DeleteFile("/data/" + LogFileNames.LogStartOffsetCheckpoint);
            LastShutdownFile.Write(local.Disk, "/data", brokerEpoch: 7);
            if (weCrash)
                LastShutdownFile.Delete(local.Disk, "/data");
            if (otherCrashes)
                local.Disk.DeleteFile("/data/" + LogFileNames.CleanShutdownFile);
            AssertStartsIntact(local, $"{removal}, {weCrash}, {otherCrashes}");
        }
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(2, true)]
    [InlineData(2, false)]
    public async Task A_compacted_segment_that_is_truncated_between_batches_is_repaired(int keptBatches, bool isClean)
    {
        using var local = Keyed();
        using var peer = Keyed();
        var (state, path, size) = (KeyedLog.State(local.Log), local.Log.Segments[0].LogPath, local.Log.Segments[0].Size);
        local.Stop(isClean);
        local.Disk.SetLength(path, size / 4 * keptBatches);
        local.Start();
        await local.RepairAsync(peer);
        Assert.Equal(state, KeyedLog.State(local.Log));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_oldest_segments_of_a_plain_log_are_fetched_again_with_an_explanation(bool isClean)
    {
        using var local = WithoutOldest(40, isClean);
        using var peer = Filled();
        Assert.Equal(0, local.Log.LogStartOffset);
        Assert.Contains(local.Logger.Warnings, static line => line.Contains("kafka-delete-records.sh", StringComparison.Ordinal));
        await local.RepairAsync(peer);
        Assert.Equal(peer.Bytes(), local.Bytes());
    }

    [Theory]
    [InlineData(20)]
    [InlineData(40)]
    public async Task The_log_starts_after_the_oldest_segments_that_all_replicas_have_lost(int peerStart)
    {
        using var local = WithoutOldest(40, isClean: true);
        using var peer = WithoutOldest(peerStart, isClean: true);
        await local.Log.RepairAsync(
            local.Damage[0],
            [0],
            (_, offset) => offset < peerStart ? throw new KafkaException(ErrorCode.CorruptMessage) : Task.FromResult(peer.Fetch(offset)),
            isCompacted: false
        );
        Assert.Equal((peerStart, 0), (local.Log.LogStartOffset, local.Damage.Count));
        Assert.Equal(Enumerable.Range(peerStart, 50 - peerStart).Select(static offset => (long)offset), local.Log.ReadOffsets(peerStart));
        local.Manager.Shutdown();
        AssertStartsIntact(local, "after the repair");
    }

    [Fact]
    public async Task The_oldest_segments_are_not_given_up_while_a_replica_is_unreachable()
    {
        using var local = WithoutOldest(20, isClean: true);
        await Assert.ThrowsAsync<RepairException>(() =>
            local.Log.RepairAsync(
                local.Damage[0],
                [0, 1],
                static (broker, _) => throw new KafkaException(broker == 0 ? ErrorCode.OffsetOutOfRange : ErrorCode.BrokerNotAvailable),
                isCompacted: false
            )
        );
        Assert.Equal(0, local.Log.LogStartOffset);
    }

    [Fact]
    public void A_damaged_manifest_is_replaced()
    {
        using var local = Keyed();
        local.Manager.Shutdown();
        var manifest = local.Disk.ReadAllBytes(ManifestPath);
        local.Disk.Overwrite(ManifestPath, 10, "xx"u8);
        AssertStartsIntact(local, "damaged");
        Assert.Equal(manifest, local.Disk.ReadAllBytes(ManifestPath));
    }

    private static TestReplica WithoutOldest(long end, bool isClean)
    {
        var replica = Filled();
        replica.Stop(isClean);
        replica.DeleteFiles(name => LogFileNames.TryParseOffset(name, out var offset) && offset < end);
        replica.Start();
        return replica;
    }

    private static void Remove(TestReplica replica, string removal)
    {
        var (log, offset) = (replica.Log, replica.Log.Segments[3].BaseOffset);
        if (removal == "compaction")
        {
            // The first segment stays as it is, and absorbs the following ones, which are obsolete.
            log.UpdateConfig(log.Config with { SegmentBytes = 3 * log.Segments[0].Size });
            replica.Manager.Cleaner.CleanFilthiest();
        }
        else if (removal == "retention" && log.MaybeIncrementLogStartOffset(offset))
            log.DeleteOldSegments();
        else if (removal == "truncation")
            log.TruncateTo(offset);
        else
            log.TruncateFullyAndStartAt(offset);
    }

    private static void AssertStartsIntact(TestReplica replica, string context)
    {
        replica.Start();
        Assert.Equal((context, 0, 0), (context, replica.Damage.Count, replica.Services.Faults.Corruptions));
    }

    private static void DeleteSegment(TestReplica replica, long baseOffset) =>
        replica.DeleteFiles(name => name.StartsWith(Path.GetFileName(PathOf(baseOffset, "")), StringComparison.Ordinal));

    /// <summary>Creates five closed segments. The keys of the first and the last are unique, and the fourth replaces those of the second and third.</summary>
    private static TestReplica Keyed(int seed = 1, int msPerBatch = 10)
    {
        var replica = new TestReplica(StorageFixture.Small with { Compact = true, Delete = false, MinCleanableRatio = 0, SegmentBytes = 400 }, seed);
        foreach (var prefix in "abbbc")
        {
            for (var i = 0; i < 4; i++)
            {
                replica.Time.Advance(TimeSpan.FromMilliseconds(msPerBatch));
                KeyedLog.Append(replica.Log, KeyedLog.Batch(replica.Time.NowMs, ($"{prefix}{i}", "value")));
            }

            replica.Log.Roll();
        }

        replica.Log.Flush();
        replica.Manager.Checkpoint();
        return replica;
    }
}
