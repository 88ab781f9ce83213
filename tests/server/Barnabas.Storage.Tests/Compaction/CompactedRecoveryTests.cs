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
    private readonly RecordingLogger _logger = new();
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
        RemoveMarker();

        Crash();

        Assert.Equal(_log.LogEndOffset, _log.LastStableOffset);
    }

    [Fact]
    public void A_lost_snapshot_does_not_reopen_a_transaction_whose_marker_was_removed()
    {
        Abort(epoch: 1);
        FillSegment("b");
        RemoveMarker();
        _log.ProducerState.Snapshots.DeleteOutside(-1, 2);

        Crash();

        Assert.Equal(_log.LogEndOffset, _log.LastStableOffset);
        Assert.Equal(["a", "b"], KeyedLog.State(_log).Keys);
    }

    [Fact]
    public void A_truncation_does_not_reopen_a_transaction_whose_marker_was_removed()
    {
        Abort(epoch: 1);
        FillSegment("b");
        RemoveMarker();

        _log.TruncateTo(4);

        Assert.Equal(-1, _log.ProducerState.FirstUnstableOffset);
    }

    [Fact]
    public void A_lost_snapshot_keeps_the_next_transaction_of_the_producer_open()
    {
        Abort(epoch: 1);
        FillSegment("b");
        var first = _log.LogEndOffset;
        AppendTransactional(sequence: 0, epoch: 1);
        RemoveMarker();
        _log.ProducerState.Snapshots.DeleteOutside(-1, 2);

        Crash();

        Assert.Equal(first, _log.LastStableOffset);
        Abort(epoch: 1);
        Assert.Equal(["a", "b"], KeyedLog.State(_log).Keys);
    }

    [Theory]
    [InlineData(7, true)] // The base offset.
    [InlineData(8, true)] // The length.
    [InlineData(50, false)] // The producer ID.
    public void An_open_transaction_stays_open_if_its_first_batch_is_corrupt(int position, bool isUnreadable)
    {
        _log.Roll();
        var (first, path) = (_log.LogEndOffset, _log.Segments[^1].LogPath);
        AppendTransactional(sequence: 1);
        FillSegment("b");
        FillSegment("c");
        FillSegment("d");
        using (var file = _fixture.Disk.Open(path, DiskFileMode.OpenExisting))
            file.Write([0xff], position);

        _log.TruncateTo(_log.LogEndOffset - 1);

        Assert.Equal(first, _log.LastStableOffset);
        Assert.Equal(
            isUnreadable,
            _logger.Warnings.Any(static line => line.StartsWith("Failed to read the transaction of producer 7", StringComparison.Ordinal))
        );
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
        Assert.Contains(_logger.Warnings, line =>
            line.StartsWith($"Failed to write the producer snapshot of t-0 at offset {_log.LogEndOffset}", StringComparison.Ordinal)
        );
        Assert.Equal(_log.LogEndOffset, _log.LastStableOffset);
        Assert.Equal(["a", "b"], KeyedLog.State(_log).Keys);
    }

    private void Start()
    {
        _fixture.NewServices(_logger);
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

    private void RemoveMarker()
    {
        for (var pass = 0; pass < 3; pass++)
            Compact();
        Assert.DoesNotContain("2:abort", KeyedLog.Records(_log));
    }

    // The record is too large for compaction to merge two such segments.
    private void FillSegment(string key)
    {
        KeyedLog.Append(_log, KeyedLog.Batch(_fixture.Time.NowMs, (key, new string('x', Config.SegmentBytes / 2))));
        _log.Roll();
    }

    private void AppendTransactional(int sequence, short epoch = 0)
    {
        var options = new RecordBatchOptions
        {
            ProducerId = 7,
            ProducerEpoch = epoch,
            BaseSequence = sequence,
            IsTransactional = true,
        };
        KeyedLog.Append(_log, KeyedLog.Batch(options, _fixture.Time.NowMs, ("aborted", "1")));
    }

    private void Abort(short epoch) => KeyedLog.Append(_log, Batches.Marker(false, 7, epoch, _fixture.Time.NowMs), AppendOrigin.Coordinator);
}
