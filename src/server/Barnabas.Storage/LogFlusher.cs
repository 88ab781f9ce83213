using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>
/// Makes one log durable in the order that recovery relies on, and tracks its flushed offset and recovery point. <see cref="Flush"/> is thread-safe and
/// lets appends continue during its fsyncs. The other methods require the append lock.
/// </summary>
internal sealed class LogFlusher(LogServices services, LocalLog log, LoadedLog loaded, Lock appendLock, Func<LogConfig> config)
{
    private readonly LeaderEpochFileCache _epochs = loaded.Epochs;
    private readonly ProducerSnapshots _snapshots = loaded.Producers.Snapshots;
    private long _flushedOffset = loaded.RecoveryPoint;
    private long _recoveryPoint = loaded.RecoveryPoint;
    private long _lastFlushMs = services.NowMs;
    private int _flushedDirectoryVersion;

    /// <summary>Held during a flush, and by operations that must exclude one. Taken after the maintenance lock and before the append lock.</summary>
    public Lock FlushLock { get; } = new();

    /// <inheritdoc cref="UnifiedLog.FlushedOffset"/>
    public long FlushedOffset => Volatile.Read(ref _flushedOffset);

    /// <inheritdoc cref="UnifiedLog.RecoveryPoint"/>
    public long RecoveryPoint => Volatile.Read(ref _recoveryPoint);

    /// <summary>When the log was last flushed or opened, in Unix epoch milliseconds.</summary>
    public long LastFlushMs => Volatile.Read(ref _lastFlushMs);

    /// <summary>
    /// Whether the log is compacted or has offset gaps within its segments. Recovery normally detects lost writes by a gap between two unflushed segments. That
    /// check does not work for a log with legitimate gaps, so such a log must flush each segment before creating the next.
    /// </summary>
    public bool HasOffsetGaps { get; private set; } = loaded.HasOffsetGaps;

    /// <summary>Flushes the records and leader epochs. If <paramref name="completely"/> is true, also flushes the active segment's indexes.</summary>
    public void Flush(bool completely)
    {
        lock (FlushLock)
        {
            try
            {
                var startTimestamp = services.Time.GetTimestamp();
                FlushUnderFlushLock(completely);
                services.LoneFlusher.RecordFlushTime(services.Time.GetElapsedTime(startTimestamp));
            }
            catch (IOException e)
            {
                throw log.Failed("flushing", e);
            }
        }
    }

    /// <summary>Flushes the inactive segments before the first batch that leaves an offset gap is written.</summary>
    public void FlushBeforeFirstOffsetGap()
    {
        FlushSegments(log.Segments.Length - 1);
        HasOffsetGaps = true;
    }

    /// <summary>Flushes all segments if the log may have offset gaps.</summary>
    public void MaybeFlushBeforeRoll(bool isCompacted)
    {
        HasOffsetGaps |= isCompacted;
        if (HasOffsetGaps)
            FlushSegments(log.Segments.Length);
    }

    /// <summary>Updates the manifest after segments have left the log, and before their files are removed. Thread-safe.</summary>
    public void OnSegmentsRemoved()
    {
        lock (FlushLock)
        {
            if (!TryUpdateManifest())
                ClearManifest();
        }
    }

    /// <inheritdoc cref="SegmentManifest.Clear"/>
    public void ClearManifest() => loaded.Manifest.Clear(log.Directory);

    /// <summary>Lowers the flushed offset and the recovery point after the log has been truncated.</summary>
    public void OnTruncated()
    {
        Volatile.Write(ref _flushedOffset, Math.Min(_flushedOffset, log.LogEndOffset));
        // The active segment and its indexes were truncated, so recovery must start at its base offset.
        Volatile.Write(ref _recoveryPoint, Math.Min(_recoveryPoint, log.Active.BaseOffset));
        OnSegmentsRemoved();
    }

    /// <summary>Records that the whole log is durable and needs no recovery.</summary>
    public void OnClosedCleanly()
    {
        TryUpdateManifest();
        Volatile.Write(ref _flushedOffset, log.LogEndOffset);
        Volatile.Write(ref _recoveryPoint, log.LogEndOffset);
    }

    /// <returns>False if the disk is full.</returns>
    private bool TryUpdateManifest() =>
        log.TopicPartition.Topic == LogFileNames.ClusterMetadataTopic
        || log.WriteUnlessDiskFull(() =>
        {
            LogSegment[] segments;
            ListedSegment[]? entries;
            lock (appendLock)
            {
                segments = log.Segments;
                entries = loaded.Manifest.Describe(segments, log.LocalStartOffset, log.LogEndOffset, loaded.Producers);
            }

            if (entries is not null)
                loaded.Manifest.Write(log.Directory, segments, entries, config().Compact);
        });

    private void FlushUnderFlushLock(bool completely)
    {
        LogSegment[] segments;
        long end;
        int directoryVersion,
            truncations;
        lock (appendLock)
        {
            segments = log.Segments;
            end = log.LogEndOffset;
            directoryVersion = log.DirectoryVersion;
            truncations = log.TruncationCount;
        }

        var active = segments[^1];
        var areInactiveSegmentsFlushed = true;
        var hasRolled = false;
        for (var i = 0; i < segments.Length - 1; i++)
        {
            if (segments[i].IsFullyFlushed)
                continue;
            hasRolled = true;
            areInactiveSegmentsFlushed &= FlushInactive(segments[i], segments[i + 1].BaseOffset);
        }

        if (completely)
            active.FlushAll();
        else
            active.FlushLog();
        // Persist the epochs first, because recovery does not scan below the recovery point.
        var recoveryPoint = completely ? end : active.BaseOffset;
        if (recoveryPoint > RecoveryPoint && !(areInactiveSegmentsFlushed && log.WriteUnlessDiskFull(_epochs.Flush)))
            recoveryPoint = RecoveryPoint;
        if (directoryVersion != _flushedDirectoryVersion)
            services.Disk.FlushDirectory(log.Directory);
        if (hasRolled)
            TryUpdateManifest();
        lock (appendLock)
        {
            _flushedDirectoryVersion = directoryVersion;
            _lastFlushMs = services.NowMs;
            if (truncations != log.TruncationCount)
                return;
            Volatile.Write(ref _flushedOffset, Math.Max(_flushedOffset, end));
            Volatile.Write(ref _recoveryPoint, Math.Max(_recoveryPoint, recoveryPoint));
        }
    }

    /// <returns>False if the records are durable but their indexes could not be written.</returns>
    private bool FlushInactive(LogSegment segment, long nextBaseOffset)
    {
        try
        {
            if (!log.WriteUnlessDiskFull(segment.FlushAll))
                return false;
            IDiskFile? snapshot;
            lock (appendLock)
                snapshot = _snapshots.TryOpen(nextBaseOffset);
            using (snapshot)
                snapshot?.Flush();
            segment.IsFullyFlushed = true;
        }
        catch (Exception e) when (e is ObjectDisposedException or FileNotFoundException && !log.Segments.Contains(segment))
        {
            // Retention deleted it meanwhile.
        }

        return true;
    }

    private void FlushSegments(int count)
    {
        foreach (var segment in log.Segments.AsSpan(0, count))
        {
            if (!segment.IsFullyFlushed)
                segment.FlushLog();
        }

        if (count > 0 && log.DirectoryVersion != _flushedDirectoryVersion)
            services.Disk.FlushDirectory(log.Directory);
    }
}
