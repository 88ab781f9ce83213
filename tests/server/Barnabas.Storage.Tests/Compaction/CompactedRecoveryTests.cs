using Barnabas.Protocol.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>Recovers a compacted log in which an aborted transaction was open at the base offset of the second segment.</summary>
public sealed class CompactedRecoveryTests : IDisposable
{
    private static readonly LogConfig Config = StorageFixture.Small with
    {
        Compact = true,
        Delete = false,
        MinCleanableRatio = 0,
        DeleteRetentionMs = 10,
        FileDeleteDelayMs = 1,
    };

    private readonly StorageFixture _fixture = new();
    private LogManager _manager = null!;
    private UnifiedLog _log = null!;

    public CompactedRecoveryTests()
    {
        Start();
        AppendTransactional(sequence: 0);
        FillSegment("a");
        _manager.Checkpoint();
        Abort(epoch: 0);
    }

    public void Dispose()
    {
        _manager.Dispose();
        _fixture.Dispose();
    }

    [Fact]
    public void A_second_recovery_does_not_reopen_a_transaction_whose_marker_was_removed()
    {
        Abort(epoch: 1);
        FillSegment("b");
        Crash();
        for (var pass = 0; pass < 3; pass++)
            Compact();
        Assert.DoesNotContain("2:abort", KeyedLog.Records(_log));

        Crash();

        Assert.Equal(_log.LogEndOffset, _log.LastStableOffset);
    }

    [Fact]
    public void A_log_opens_from_a_snapshot_whose_aborted_transaction_is_no_longer_indexed()
    {
        AppendTransactional(sequence: 1);
        Abort(epoch: 0);
        FillSegment("b");
        Compact();
        Compact();
        Assert.Equal([4], _log.AbortedTransactionsIn(0, _log.LogEndOffset).Select(static aborted => aborted.LastOffset));
        _log.ProducerState.Snapshots.DeleteOutside(-1, 2);

        Crash();

        Assert.Equal(_log.LogEndOffset, _log.LastStableOffset);
        Assert.Equal(["a", "b"], KeyedLog.State(_log).Keys);
    }

    [Fact]
    public void A_log_opens_when_the_disk_has_no_space_for_the_snapshots_of_its_recovery()
    {
        FillSegment("b");
        _fixture.Disk.IsFullAt = static path => path.EndsWith(LogFileNames.SnapshotSuffix, StringComparison.Ordinal);

        Crash();

        Assert.DoesNotContain(_log.LogEndOffset, _log.ProducerState.Snapshots.Offsets);
        Assert.Equal(_log.LogEndOffset, _log.LastStableOffset);
        Assert.Equal(["a", "b"], KeyedLog.State(_log).Keys);
    }

    private void Start()
    {
        _fixture.NewServices();
        _manager = _fixture.NewManager(Config);
        _manager.Startup(static _ => Config);
        _log = _manager.GetOrCreateLog(StorageFixture.Partition, StorageFixture.TopicId, Config);
        _log.UpdateHighWatermark(_log.LogEndOffset);
    }

    private void Crash()
    {
        _log.Flush();
        _manager.Dispose();
        _fixture.Disk.Crash();
        Start();
    }

    private void Compact()
    {
        _fixture.Time.Advance(TimeSpan.FromSeconds(1));
        _log.CleanerOffset = 0;
        Assert.True(_manager.Cleaner.CleanFilthiest());
    }

    // The record is too large for compaction to merge two such segments.
    private void FillSegment(string key)
    {
        KeyedLog.Append(_log, KeyedLog.Batch(_fixture.Time.NowMs, (key, new string('x', Config.SegmentBytes / 2))));
        _log.Roll();
    }

    private void AppendTransactional(int sequence)
    {
        var options = new RecordBatchOptions
        {
            ProducerId = 7,
            ProducerEpoch = 0,
            BaseSequence = sequence,
            IsTransactional = true,
        };
        KeyedLog.Append(_log, KeyedLog.Batch(options, _fixture.Time.NowMs, ("aborted", "1")));
    }

    private void Abort(short epoch) => KeyedLog.Append(_log, Batches.Marker(false, 7, epoch, _fixture.Time.NowMs), AppendOrigin.Coordinator);
}
