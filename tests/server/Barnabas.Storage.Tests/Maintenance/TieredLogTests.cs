using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Simulation;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiered;

namespace Barnabas.Storage.Tests.Maintenance;

/// <summary>The local part of a tiered log: what it may delete, and the state that it keeps about the remote records.</summary>
public sealed class TieredLogTests
{
    private const long Producer = 7;
    private const int Records = 40;

    private static readonly string Value = new('x', 200);
    private static readonly LogConfig Tiered = StorageFixture.Small with { Tiering = new(LocalRetentionMs: -1, LocalRetentionBytes: 0, IsCopyDisabled: false) };

    [Fact]
    public void Local_retention_deletes_only_uploaded_segments_and_keeps_the_log_start_offset()
    {
        using var fixture = new StorageFixture();
        using var log = Fill(fixture);
        Assert.Equal(0, log.DeleteOldSegments());

        var state = log.LocalTier.Describe();
        log.SetUploadedEndOffset(state.Segments[2].BaseOffset + 1, state);

        Assert.Equal(2, log.DeleteOldSegments());
        Assert.Equal((0, state.Segments[2].BaseOffset), (log.LogStartOffset, log.LocalLogStartOffset));
        Assert.Equal(state.Epochs, log.LeaderEpochs);
        Assert.Equal(ErrorCode.OffsetMovedToTieredStorage, Assert.Throws<KafkaException>(() => log.Read(1, 100, FetchIsolation.LogEnd, true)).ErrorCode);
    }

    [Fact]
    public void An_expired_active_segment_is_rolled_once_the_others_are_uploaded_and_is_deleted_after_its_own_upload()
    {
        using var fixture = new StorageFixture();
        using var log = Fill(fixture);
        var active = log.LocalTier.Describe().Segments[^1];

        DeleteUploaded(log, active.BaseOffset);
        Assert.Equal([active.BaseOffset, Records], log.LocalTier.Describe().Segments.Select(segment => segment.BaseOffset));

        DeleteUploaded(log, Records);
        Assert.Equal((0, Records), (log.LogStartOffset, log.LocalLogStartOffset));
    }

    [Fact]
    public void A_future_timestamp_does_not_delay_local_retention()
    {
        using var fixture = new StorageFixture();
        using var log = fixture.Open(Tiered with { Tiering = new(LocalRetentionMs: 1000, LocalRetentionBytes: -1, IsCopyDisabled: false) });
        log.AppendAsLeader(Batches.At(fixture.Time.NowMs + 3_000_000, Value), 1);
        log.UpdateHighWatermark(1);
        log.Roll();
        DeleteUploaded(log, 1);
        Assert.Equal(0, log.LocalLogStartOffset);

        fixture.Time.Advance(TimeSpan.FromSeconds(2));
        log.DeleteOldSegments();

        Assert.Equal((0, 1), (log.LogStartOffset, log.LocalLogStartOffset));
    }

    [Fact]
    public void A_truncation_voids_an_upload_that_was_verified_before_it()
    {
        using var fixture = new StorageFixture();
        using var log = Fill(fixture);
        var state = log.LocalTier.Describe();
        var upload = log.LocalTier.PrepareUpload(state.Segments[0], state, CancellationToken.None);

        log.TruncateTo(Records - 1);
        log.SetUploadedEndOffset(Records, state);

        Assert.Equal(0, log.DeleteOldSegments());
        using var stream = upload.OpenLog();
        Assert.Throws<IOException>(() => stream.ReadByte());
    }

    [Fact]
    public void Disabling_tiering_voids_an_upload_that_was_verified_before_it()
    {
        using var fixture = new StorageFixture();
        using var log = Fill(fixture);
        var state = log.LocalTier.Describe();

        log.UpdateConfig(StorageFixture.Small);
        log.UpdateConfig(Tiered);
        log.SetUploadedEndOffset(Records, state);

        Assert.Equal(0, log.DeleteOldSegments());
    }

    [Fact]
    public void A_retried_batch_is_found_in_the_local_records_after_a_restart()
    {
        using var fixture = new StorageFixture();
        using (var log = fixture.Open(Tiered))
        {
            for (var i = 0; i < Records; i++)
                Append(log, i);
            log.UpdateHighWatermark(Records);
            DeleteUploaded(log, 20);
            log.Close();
        }

        using var restarted = fixture.Open(Tiered, new LogOpenOptions(HadCleanShutdown: true));
        var retry = Append(restarted, Records - 2);

        Assert.True(restarted.LocalLogStartOffset > restarted.LogStartOffset);
        Assert.Equal((true, Records - 2), (retry.IsDuplicate, retry.FirstOffset));

        LogAppendInfo Append(UnifiedLog log, int sequence) =>
            log.AppendAsLeader(Batches.Idempotent(Producer, 0, sequence, transactional: false, fixture.Time.NowMs, Value), 1);
    }

    [Fact]
    public void A_truncation_into_the_remote_records_restarts_the_log_at_its_start_offset()
    {
        using var fixture = new StorageFixture();
        using var log = Fill(fixture);
        log.MaybeIncrementLogStartOffset(3);
        DeleteUploaded(log, 30);

        log.TruncateTo(10);

        Assert.Equal((3, 3, 3), (log.LogStartOffset, log.LocalLogStartOffset, log.LogEndOffset));
    }

    [Fact]
    public void Disabling_tiering_moves_the_log_start_offset_to_the_local_records()
    {
        using var fixture = new StorageFixture();
        using var log = Fill(fixture);
        DeleteUploaded(log, 30);
        var localStart = log.LocalLogStartOffset;

        log.UpdateConfig(StorageFixture.Small);
        log.DeleteOldSegments();

        Assert.InRange(localStart, 1, 30);
        Assert.Equal(localStart, log.LogStartOffset);
    }

    [Fact]
    public void A_segment_with_a_corrupt_batch_is_not_uploaded()
    {
        using var fixture = new StorageFixture();
        using var log = Fill(fixture);
        using (var file = fixture.Disk.Open(log.Segments[0].LogPath, DiskFileMode.OpenExisting))
            file.Write("y"u8, 700);
        var state = log.LocalTier.Describe();

        var error = Assert.Throws<InvalidDataException>(() => log.LocalTier.PrepareUpload(state.Segments[0], state, CancellationToken.None));

        Assert.Contains(log.Segments[0].LogPath, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_upload_has_the_same_indexes_and_producer_state_after_recovery(bool losesSnapshots)
    {
        using var fixture = new StorageFixture();
        SegmentUpload before;
        byte[] offsetIndex;
        using (var log = Fill(fixture))
        {
            before = log.LocalTier.PrepareUpload(log.LocalTier.Describe().Segments[2], log.LocalTier.Describe(), CancellationToken.None);
            offsetIndex = fixture.Disk.ReadAllBytes(log.Segments[2].Offsets.Path);
        }

        using var recovered = fixture.Open(Tiered);
        if (losesSnapshots)
            recovered.ProducerState.Snapshots.DeleteOutside(-1, -1);
        var after = recovered.LocalTier.PrepareUpload(recovered.LocalTier.Describe().Segments[2], recovered.LocalTier.Describe(), CancellationToken.None);

        Assert.Equal(losesSnapshots ? 0 : recovered.Segments.Length - 1, recovered.ProducerState.Snapshots.Offsets.Count);
        Assert.Equal(before.Indexes, after.Indexes);
        Assert.Equal(offsetIndex, after.Indexes[(int)IndexKind.Offset]);
        Assert.Equal(0, Assert.Single(ProducerSnapshotFile.Decode(after.Indexes[(int)IndexKind.ProducerSnapshot])).CurrentTransactionFirstOffset);
    }

    [Fact]
    public void A_crash_during_local_retention_keeps_the_epochs_and_aborted_transactions_of_remote_records() =>
        CrashAtEveryOperation(
            fixture =>
            {
                using (var first = Fill(fixture))
                    first.Flush();
                var log = fixture.Open(Tiered);
                // Retention must rebuild missing producer snapshots.
                log.ProducerState.Snapshots.DeleteOutside(-1, -1);
                log.UpdateHighWatermark(Records);
                return log;
            },
            log => DeleteUploaded(log, 30),
            log =>
            {
                Assert.Equal((0, Records), (log.LogStartOffset, log.LogEndOffset));
                Assert.Equal([new(1, 0), new EpochEntry(2, 10)], log.LeaderEpochs);
                Assert.Equal(0, Assert.Single(log.AbortedTransactionsIn(log.LocalLogStartOffset, Records)).FirstOffset);
            }
        );

    [Fact]
    public void A_segment_that_a_crash_restores_keeps_its_transaction_index() =>
        CrashAtEveryOperation(
            fixture =>
            {
                var log = fixture.Open(Tiered);
                for (var i = 0; i < Records / 2; i++)
                {
                    log.AppendAsLeader(Batches.Idempotent(Producer, 0, i, transactional: true, fixture.Time.NowMs, Value), 1);
                    log.AppendAsLeader(Batches.Marker(commit: false, Producer, 0, fixture.Time.NowMs), 1, AppendOrigin.Coordinator);
                }
                log.UpdateHighWatermark(Records);
                log.Flush();
                return log;
            },
            log => DeleteUploaded(log, 30),
            log =>
                Assert.Equal(
                    Enumerable.Range(0, Records / 2).Select(i => 2L * i).Where(first => first + 1 >= log.LocalLogStartOffset),
                    log.AbortedTransactionsIn(log.LocalLogStartOffset, Records).Select(aborted => aborted.FirstOffset)
                ),
            keepsRecoveryPoint: true
        );

    [Fact]
    public void A_crash_while_a_replica_restarts_after_remote_records_leaves_all_of_their_state_or_none()
    {
        var snapshot = ProducerSnapshotFile.Encode([ProducerStateEntry.Restore(9, 0, 0, new ManualTime().NowMs, 95, new(0, 95, 0, 0))]);
        var prefix = new RemotePrefix(LogStartOffset: 0, EndOffset: 100, [new(1, 0), new(2, 10), new(3, 90)], snapshot);
        CrashAtEveryOperation(
            fixture =>
            {
                var log = Fill(fixture);
                DeleteUploaded(log, 20);
                log.Flush();
                return log;
            },
            log => log.RestartAfter(prefix),
            log =>
            {
                if (log.LogEndOffset == prefix.EndOffset)
                {
                    Assert.Equal((0, 100), (log.LogStartOffset, log.LocalLogStartOffset));
                    Assert.Equal(prefix.Epochs, log.LeaderEpochs);
                    Assert.Equal(95, Assert.Single(log.ActiveProducers()).CurrentTransactionStartOffset);
                    return;
                }

                Assert.InRange(log.LogEndOffset, 0, Records);
                Assert.DoesNotContain(log.LeaderEpochs, entry => entry.Epoch == 3);
                for (var offset = log.LocalLogStartOffset; offset < log.LogEndOffset; offset++)
                {
                    using var read = log.Read(offset, 1, FetchIsolation.LogEnd, minOneMessage: true);
                    Assert.Equal(offset, new RecordBatch(read.Records).BaseOffset);
                }
            }
        );
    }

    private static void CrashAtEveryOperation(
        Func<StorageFixture, UnifiedLog> prepare,
        Action<UnifiedLog> change,
        Action<UnifiedLog> verify,
        bool keepsRecoveryPoint = false
    )
    {
        foreach (var seed in TestSeeds.Range(4, 175438574))
        {
            for (var (operation, hasCrashed) = (1, true); hasCrashed; operation++)
            {
                using var fixture = new StorageFixture(seed);
                long recoveryPoint;
                using (var log = prepare(fixture))
                {
                    recoveryPoint = keepsRecoveryPoint ? log.RecoveryPoint : 0;
                    fixture.Disk.CrashAtOperation = fixture.Disk.OperationCount + operation;
                    var error = Xunit.Record.Exception(() => change(log));
                    hasCrashed = error?.GetBaseException() is SimulatedCrashException;
                    Assert.True(hasCrashed || (error is null && operation > 1), $"Seed {seed}, operation {operation}: {error}");
                    fixture.Disk.CrashAtOperation = null;
                    fixture.Disk.Crash();
                }

                using var recovered = fixture.Open(Tiered, new() { RecoveryPoint = recoveryPoint });
                Assert.True(
                    Xunit.Record.Exception(() => verify(recovered)) is var failure && failure is null,
                    $"Seed {seed}, operation {operation}: {failure}"
                );
            }
        }
    }

    // One transaction spans all segments and two leader epochs, and is aborted.
    private static UnifiedLog Fill(StorageFixture fixture)
    {
        var log = fixture.Open(Tiered);
        for (var i = 0; i < Records - 1; i++)
            log.AppendAsLeader(Batches.Idempotent(Producer, 0, i, transactional: true, fixture.Time.NowMs, Value), i < 10 ? 1 : 2);
        log.AppendAsLeader(Batches.Marker(commit: false, Producer, 0, fixture.Time.NowMs), 2, AppendOrigin.Coordinator);
        log.UpdateHighWatermark(Records);
        return log;
    }

    private static void DeleteUploaded(UnifiedLog log, long endOffset)
    {
        log.SetUploadedEndOffset(endOffset, log.LocalTier.Describe());
        log.DeleteOldSegments();
    }
}
