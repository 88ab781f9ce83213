using Barnabas.Storage.Epochs;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiered;

namespace Barnabas.Storage;

/// <content>
/// The boundary between the tiers (KIP-405). Records between the log start offset and the local log start offset exist only in remote storage. The log keeps
/// their leader epochs, and the producer snapshot that follows them.
/// </content>
public sealed partial class UnifiedLog
{
    private long _localStartOffset;
    private volatile Uploaded _uploaded = new(0, 0, 0);

    // How often tiered storage was enabled or disabled. The remote segments may be deleted in between.
    private volatile int _tieringChanges;

    /// <summary>The first offset that can be read from this replica's disk.</summary>
    internal long LocalLogStartOffset => Math.Max(LogStartOffset, Volatile.Read(ref _localStartOffset));

    /// <summary>The offset up to which the local records are known to be in remote storage too; 0 if that has not been verified.</summary>
    internal long UploadedEndOffset =>
        _uploaded is var uploaded && (uploaded.TruncationCount, uploaded.TieringChanges) == (TruncationCount, _tieringChanges) ? uploaded.EndOffset : 0;

    /// <summary>False if the log start offset is evident from the segment files.</summary>
    internal bool NeedsStartOffsetCheckpoint => Config.Tiering is not null || LogStartOffset > FirstSegmentBaseOffset;

    /// <inheritdoc cref="LocalLog.TruncationCount"/>
    internal int TruncationCount => _local.TruncationCount;

    /// <summary>Whether an offset is in the log and below an upper bound, but only in remote storage.</summary>
    internal bool IsRemote(long offset, long upperOffset) => offset < Volatile.Read(ref _localStartOffset) && offset >= LogStartOffset && offset < upperOffset;

    /// <summary>Allows local retention to delete the records below an offset, unless the log was truncated or tiering was toggled since the state.</summary>
    internal void SetUploadedEndOffset(long endOffset, LocalLogState state) =>
        _uploaded = new(Math.Min(endOffset, state.HighWatermark), state.TruncationCount, state.TieringChanges);

    /// <summary>Returns the log's offsets, epochs and segments. May block.</summary>
    /// <exception cref="KafkaStorageException">The log is closed or its disk failed.</exception>
    internal LocalLogState Describe()
    {
        using (_local.EnterLock())
        {
            EnsureUsable();
            var segments = Segments[Math.Max(0, LocalLog.IndexOfFloor(Segments, LocalLogStartOffset))..];
            return new()
            {
                LogStartOffset = _logStartOffset,
                LocalLogStartOffset = LocalLogStartOffset,
                LastStableOffset = LastStableOffset,
                HighWatermark = _highWatermark,
                LogEndOffset = LogEndOffset,
                Epochs = _epochs.Entries,
                Segments = _local.OnDisk("reading", () => segments.Select(DescribeSegment).ToArray()),
                TruncationCount = _local.TruncationCount,
                TieringChanges = _tieringChanges,
            };

            LocalSegment DescribeSegment(LogSegment segment, int index) =>
                new(segment.BaseOffset, index + 1 < segments.Length ? segments[index + 1].BaseOffset : LogEndOffset, segment.Size, segment.LargestTimestamp);
        }
    }

    /// <inheritdoc cref="ClosedSegmentReader.PrepareUpload"/>
    internal SegmentUpload PrepareUpload(LocalSegment closed, LocalLogState state, CancellationToken cancellation) =>
        ClosedSegments(state.TruncationCount).PrepareUpload(closed, state, cancellation);

    /// <summary>Returns the aborted transactions that overlap [from, to), or null if <paramref name="from"/> is not a local offset.</summary>
    internal IReadOnlyList<AbortedTransaction>? LocalAbortedTransactionsIn(long from, long to) =>
        _local.OnDisk("reading", () => ReadStable(() => from < Volatile.Read(ref _localStartOffset) ? null : _local.AbortedTransactionsIn(from, to)));

    /// <summary>Adds the leader epochs of remote records that this replica has lost, unless the log has been truncated since it had the given state.</summary>
    internal void RestoreRemoteEpochs(IReadOnlyList<EpochEntry> epochs, LocalLogState state)
    {
        using (_local.EnterLock())
        {
            if (state.TruncationCount != _local.TruncationCount)
                return;
            _epochs.Prepend(epochs);
            _epochs.TruncateFromStart(_logStartOffset);
        }
    }

    /// <summary>Advances the log start offset, unless the log has been truncated since it had the given state.</summary>
    internal void AdvanceLogStartOffset(long offset, string reason, LocalLogState state)
    {
        using (_local.EnterLock())
        {
            if (state.TruncationCount == _local.TruncationCount && !_isClosed)
                IncrementLogStartOffset(offset, reason);
        }
    }

    /// <summary>Removes the remote records from the log if its topic no longer uses tiered storage.</summary>
    internal void DropRemoteLogIfDisabled()
    {
        using (_local.EnterLock())
        {
            if (Config.Tiering is null)
                IncrementLogStartOffset(_localStartOffset, "tiered storage is disabled");
        }
    }

    /// <summary>Returns the state before the local records, or null if no record is only remote. The caller holds the maintenance lock.</summary>
    internal RemotePrefix? DescribeRemotePrefix()
    {
        var (start, end) = (LogStartOffset, Volatile.Read(ref _localStartOffset));
        return start < end
            ? new(start, end, [.. _epochs.Entries.Where(entry => entry.StartOffset < end)], ClosedSegments(TruncationCount).ProducerSnapshotAt(end))
            : null;
    }

    /// <summary>Deletes all local records, and continues the log after remote ones. After a crash, the log has either the whole prefix or none of it.</summary>
    /// <exception cref="KafkaStorageException">The disk failed or is full.</exception>
    internal void RestartAfter(RemotePrefix prefix)
    {
        using var maintenance = Maintenance.EnterAbortingCompaction();
        lock (_flusher.FlushLock)
        {
            lock (_appendLock)
            {
                EnsureUsable();
                _local.OnDisk("truncating", () => _local.ChangeFiles(() => RestartAfterUnderLock(prefix)));
            }
        }

        Truncated?.Invoke(this);
    }

    private void RestartAfterUnderLock(RemotePrefix prefix)
    {
        TruncateFullyUnderLock(prefix.LogStartOffset, prefix.LogStartOffset);
        // Loading discards a segment with this suffix, and the epochs and snapshots above the log end offset.
        var config = Config;
        var segment = new LogSegment(
            _services.Disk,
            Directory,
            prefix.EndOffset,
            config,
            _services.NextJitterMs(config),
            _services.NowMs,
            LogFileNames.CleanedSuffix
        );
        try
        {
            segment.Create(preallocate: false, config.SegmentBytes);
            _epochs.Prepend(prefix.Epochs);
            _epochs.TruncateFromStart(prefix.LogStartOffset);
            _epochs.Flush();
            _producers.Snapshots.Write(prefix.EndOffset, prefix.ProducerSnapshot, flush: true);
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            segment.Delete();
            _epochs.Clear();
            _producers.TruncateFullyAndStartAt(prefix.LogStartOffset);
            throw;
        }

        RemoveFiles(Segments[0]);
        _services.Disk.FlushDirectory(Directory);
        segment.ChangeSuffix("");
        _local.Segments = [segment];
        _services.Disk.FlushDirectory(Directory);
        _producers.TruncateAndReload(prefix.EndOffset - 1, prefix.EndOffset);
        Volatile.Write(ref _localStartOffset, prefix.EndOffset);
        ResetLogEndOffset(prefix.EndOffset);
        FinishTruncation();
    }

    /// <summary>Makes the state durable that recovery cannot rebuild once the segments below an offset are only remote.</summary>
    private void PersistStateBefore(long offset)
    {
        _local.OnDisk("flushing", _epochs.Flush);
        var segments = ClosedSegments(TruncationCount);
        if (segments.ReadSnapshot(offset) is not null)
            return;
        var snapshot = segments.ProducerSnapshotAt(offset);
        lock (_appendLock)
            _local.OnDisk("writing a producer snapshot of", () => _producers.Snapshots.Write(offset, snapshot, flush: true));
    }

    private ClosedSegmentReader ClosedSegments(int truncationCount) => new(this, _local, _services, _readGate, truncationCount);

    private sealed record Uploaded(long EndOffset, int TruncationCount, int TieringChanges);
}
