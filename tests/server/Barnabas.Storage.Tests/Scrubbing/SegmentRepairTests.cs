using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Scrubbing;
using Barnabas.Storage.Simulation;
using Barnabas.Storage.Tests.Compaction;
using Barnabas.Storage.Tests.Support;
using static Barnabas.Storage.Tests.Scrubbing.TestReplica;

namespace Barnabas.Storage.Tests.Scrubbing;

public sealed class SegmentRepairTests : IDisposable
{
    private static readonly LogConfig Compacted = StorageFixture.Small with
    {
        Compact = true,
        Delete = false,
        MinCleanableRatio = 0,
        DeleteRetentionMs = 10_000,
        SegmentBytes = 400,
    };

    private readonly TestReplica _local = Filled();
    private readonly TestReplica _peer = Filled();
    private readonly TestReplica _third = Filled();

    public void Dispose()
    {
        _local.Dispose();
        _peer.Dispose();
        _third.Dispose();
    }

    /// <summary>The batches are the first and last of a segment, and those on both sides of a change of the leader epoch.</summary>
    [Theory]
    [InlineData(20)]
    [InlineData(29)]
    [InlineData(30)]
    [InlineData(39)]
    public async Task Any_damaged_byte_of_a_batch_is_found_and_repaired(int offset)
    {
        for (var at = 0; at < BatchBytes; at++)
        {
            _local.Disk.FlipBit(PathOf(20), ((offset - 20) * BatchBytes) + at);
            _local.Scrub();
            var range = Assert.Single(Assert.Single(_local.Damage).Ranges);
            Assert.Equal((at, offset, offset + 1L), (at, range.FromOffset, range.ToOffset));
            await _local.RepairAsync(_peer);
            AssertRepaired(_local, _peer.Bytes());
        }
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(0, true)]
    [InlineData(500, true)]
    [InlineData(530, true)]
    [InlineData(1999, true)]
    [InlineData(2100, true)]
    [InlineData(-1, false)]
    [InlineData(500, false)]
    [InlineData(1999, false)]
    public async Task A_missing_truncated_or_extended_segment_is_repaired_and_no_offset_is_skipped_meanwhile(int length, bool isStopped)
    {
        using var local = Filled(seed: 2);
        if (isStopped)
            local.Manager.Shutdown();
        if (length < 0)
            local.Disk.DeleteFile(PathOf(20));
        else
            local.Disk.SetLength(PathOf(20), length);
        if (isStopped)
            local.Start();
        else
            local.Scrub();

        Assert.Equal(50, local.Log.LogEndOffset);
        if (isStopped && length < 2000)
            Assert.Equal(ErrorCode.CorruptMessage, Assert.Throws<KafkaException>(() => local.Log.ReadOffsets(39)).ErrorCode);
        await local.RepairAsync(_peer);
        AssertRepaired(local, _peer.Bytes());
    }

    [Fact]
    public async Task A_gap_that_every_replica_has_is_skipped()
    {
        foreach (var replica in new[] { _local, _peer })
        {
            replica.Manager.Shutdown();
            replica.Disk.DeleteFile(PathOf(20));
            replica.Start();
        }

        await Assert.ThrowsAsync<RepairException>(() => _local.RepairAsync(_peer));
        Assert.Empty(_local.Damage);
        Assert.Equal(30, _local.Log.ReadOffsets().Count);
    }

    [Fact]
    public async Task A_read_finds_damage_in_the_active_segment_which_is_rolled_and_repaired()
    {
        _local.Disk.FlipBit(PathOf(40), 480);
        Assert.Throws<KafkaException>(() => _local.Log.ReadOffsets(44));
        await _local.RepairAsync(_peer);
        AssertRepaired(_local, _peer.Bytes());
    }

    [Fact]
    public async Task A_range_is_assembled_from_two_replicas_that_are_damaged_at_different_batches_of_it()
    {
        var intact = _local.Bytes();
        _local.Disk.Overwrite(PathOf(20), 200, new byte[1500]);
        _peer.Disk.FlipBit(PathOf(20), 480);
        _third.Disk.FlipBit(PathOf(20), 1280);
        _local.Scrub();
        await _local.RepairAsync(_peer, _third);
        AssertRepaired(_local, intact);
    }

    [Fact]
    public async Task No_damaged_byte_of_a_copy_is_accepted_and_nothing_changes_without_an_intact_copy()
    {
        _local.Disk.FlipBit(PathOf(20), 480);
        _local.Scrub();
        var operations = _local.Disk.OperationCount;
        for (var at = 0; at < BatchBytes; at++)
        {
            _peer.Disk.FlipBit(PathOf(20), 400 + at);
            await Assert.ThrowsAsync<RepairException>(() => _local.RepairAsync(_peer));
            _peer.Disk.FlipBit(PathOf(20), 400 + at);
        }

        using var diverged = Filled(firstEpoch: 4);
        _third.Log.UpdateHighWatermark(24);
        await Assert.ThrowsAsync<RepairException>(() => _local.RepairAsync(diverged, _third));
        Assert.Equal(operations, _local.Disk.OperationCount);
    }

    [Fact]
    public async Task Damage_that_appears_after_the_scan_is_repaired_by_the_next_attempt()
    {
        _local.Disk.FlipBit(PathOf(20), 480);
        _local.Scrub();
        _local.Disk.FlipBit(PathOf(20), 1480);
        await Assert.ThrowsAsync<RepairException>(() => _local.RepairAsync(_peer));
        await _local.RepairAsync(_peer);
        AssertRepaired(_local, _peer.Bytes());
    }

    [Fact]
    public async Task A_repair_waits_for_disk_space_without_filling_the_disk()
    {
        _local.Disk.FlipBit(PathOf(20), 480);
        _local.Scrub();
        _local.Disk.IsFullAt = static _ => true;
        await Assert.ThrowsAsync<RepairException>(() => _local.RepairAsync(_peer));
        Assert.False(_local.Log.LogDirectory.IsFull);
        _local.Disk.IsFullAt = null;
        await _local.RepairAsync(_peer);
        AssertRepaired(_local, _peer.Bytes());
    }

    [Fact]
    public async Task A_truncation_aborts_a_repair_and_removes_its_output()
    {
        _local.Disk.FlipBit(PathOf(20), 1480);
        _local.Scrub();
        _local.Observed.Before = (operation, path) =>
        {
            if (operation != "Flush" || path != PathOf(20, ".log.cleaned"))
                return;
            _local.Observed.Before = null;
            _local.Log.TruncateTo(25);
        };
        await Assert.ThrowsAsync<RepairException>(() => _local.RepairAsync(_peer));
        await _local.RepairAsync(_peer);
        AssertRepaired(_local, _peer.Bytes()[..(25 * BatchBytes)]);
    }

    /// <summary>One replica has removed a value, its tombstone, and an aborted transaction with its marker, which the other still has.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_compacted_log_is_repaired_without_reviving_deleted_or_aborted_records(bool isLocalCompacted)
    {
        for (var position = 0; ; position += 70)
        {
            using var local = Keyed(isLocalCompacted);
            using var peer = Keyed(!isLocalCompacted);
            var state = KeyedLog.State(local.Log);
            if (!TryDamageClosedSegments(local, position))
                break;
            await local.RepairAsync(peer);
            Assert.Empty(local.Damage);
            Assert.Equal(state, KeyedLog.State(local.Log));
            Compact(local);
            Assert.Equal(state, KeyedLog.State(local.Log));
            local.Scrub();
            Assert.Equal((1L, 0L), (local.Services.Faults.Corruptions, local.Services.Faults.IndexRebuilds));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_power_failure_at_any_step_of_a_repair_or_of_the_next_recovery_loses_no_valid_batch(bool isCompacted)
    {
        using var peer = isCompacted ? Keyed(isCompacted: false) : Filled();
        for (var (step, isComplete) = (0, false); !isComplete; step++)
        {
            using var local = isCompacted ? Keyed(isCompacted: true, seed: step) : Filled(seed: step);
            Assert.True(TryDamageClosedSegments(local, 0));
            local.Disk.CrashAtOperation = local.Disk.OperationCount + step;
            isComplete = await Record.ExceptionAsync(() => local.RepairAsync(peer)) is null;
            local.Disk.Crash();
            local.Disk.CrashAtOperation = local.Disk.OperationCount + (step * 7 % 23);
            Assert.True(Record.Exception(local.Start) is null or SimulatedCrashException or KafkaStorageException);
            local.Disk.Crash();
            local.Start();

            local.Log.UpdateHighWatermark(local.Log.LogEndOffset);
            if (local.Damage.Count > 0)
                await local.RepairAsync(peer);
            Assert.True(peer.Bytes().SequenceEqual(local.Bytes()), $"Step and seed {step}");
            Assert.Equal(peer.Log.AbortedTransactionsIn(0, long.MaxValue), local.Log.AbortedTransactionsIn(0, long.MaxValue));
        }
    }

    private static void AssertRepaired(TestReplica replica, byte[] expected)
    {
        Assert.Equal(expected, replica.Bytes());
        Assert.Equal(expected.Length / BatchBytes, replica.Log.ReadOffsets().Count);
        Assert.Empty(replica.Damage);
        Assert.DoesNotContain(replica.Disk.List("/data/t-0"), static file =>
            file.Name is "corruption-detected" || file.Name.EndsWith(".cleaned", StringComparison.Ordinal)
        );
    }

    private static bool TryDamageClosedSegments(TestReplica replica, int position)
    {
        foreach (var segment in replica.Log.Segments[..^1])
        {
            if (position < segment.Size)
            {
                using var scanner = segment.Scan();
                while (scanner.MoveNext() && scanner.NextPosition <= position) { }
                replica.Disk.FlipBit(segment.LogPath, (int)scanner.Position + 18);
                segment.FlushLog();
                replica.Scrub();
                return true;
            }

            position -= segment.Size;
        }

        return false;
    }

    private static TestReplica Keyed(bool isCompacted, int seed = 1)
    {
        var replica = new TestReplica(Compacted, seed);
        var (log, now) = (replica.Log, replica.Time.NowMs);
        var transaction = new RecordBatchOptions
        {
            ProducerId = 7,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = true,
        };
        KeyedLog.Append(log, KeyedLog.Batch(now, ("first", "1"), ("deleted", "1")));
        KeyedLog.Append(log, KeyedLog.Batch(transaction, now, ("aborted", "1")), AppendOrigin.Coordinator);
        for (var i = 0; i < 8; i++)
            KeyedLog.Append(log, KeyedLog.Batch(now, ($"k{i % 5}", $"{i}")));
        KeyedLog.Append(log, Batches.Marker(commit: false, 7, 0, now), AppendOrigin.Coordinator);
        KeyedLog.Append(log, KeyedLog.Batch(now, ("deleted", null)));
        KeyedLog.Append(log, KeyedLog.Batch(now, ("last", "1")));
        log.Roll();
        if (isCompacted)
        {
            Compact(replica);
            Assert.DoesNotContain(KeyedLog.Records(log), static record => record.Contains("deleted", StringComparison.Ordinal));
        }

        log.Flush();
        replica.Manager.Checkpoint();
        return replica;
    }

    /// <summary>Compacts twice, which removes the tombstones.</summary>
    private static void Compact(TestReplica replica)
    {
        replica.Manager.Cleaner.CleanFilthiest();
        replica.Time.Advance(TimeSpan.FromSeconds(20));
        replica.Log.CleanerOffset = replica.Log.Segments[^2].BaseOffset;
        replica.Manager.Cleaner.CleanFilthiest();
    }
}
