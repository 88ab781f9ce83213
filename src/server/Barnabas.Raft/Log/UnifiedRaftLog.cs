using Barnabas.Protocol;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;
using Barnabas.Storage.Loading;

namespace Barnabas.Raft.Log;

/// <summary>The metadata log in Kafka's segment files.</summary>
internal sealed class UnifiedRaftLog : IRaftLog
{
    /// <summary>The topic id of <c>__cluster_metadata</c>, the same in every cluster.</summary>
    private static readonly Uuid TopicId = Uuid.One;

    private readonly UnifiedLog _log;
    private readonly CommittedOffsetFile _committed;

    private UnifiedRaftLog(UnifiedLog log, CommittedOffsetFile committed) => (_log, _committed) = (log, committed);

    public OffsetAndEpoch RequiredEnd => _committed.End;

    public bool HadPeers => _committed.HasPeers;

    public long StartOffset => _log.LogStartOffset;

    public long EndOffset => _log.LogEndOffset;

    public int LastEpoch => _log.LatestEpoch ?? 0;

    public OffsetAndEpoch? EndOffsetFor(int epoch) => _log.EndOffsetForEpoch(epoch) is { Offset: >= 0 } end ? new OffsetAndEpoch(end.Offset, end.Epoch) : null;

    public long SizeInBytes => _log.SizeInBytes;

    /// <summary>
    /// Opens or creates the log. A torn write is truncated, and damage below a snapshot is removed. Any other corrupt log is truncated only if other nodes can
    /// supply the records.
    /// </summary>
    /// <param name="services">Services shared by all logs.</param>
    /// <param name="logDirectory">The state of the log directory.</param>
    /// <param name="directory">The directory of the metadata log.</param>
    /// <param name="config">The segment settings.</param>
    /// <param name="hasPeers">Whether the configuration shows that there are other voters.</param>
    /// <exception cref="InvalidDataException">The only copy of the log is corrupt.</exception>
    internal static UnifiedRaftLog Open(LogServices services, LogDirectoryState logDirectory, string directory, MetadataLogConfig config, bool hasPeers)
    {
        var logConfig = new LogConfig
        {
            SegmentBytes = config.SegmentBytes,
            SegmentMs = config.SegmentMs,
            MaxMessageBytes = MetadataLogConfig.MaxBatchBytes,
            // Retention is driven only by snapshots; see RaftDriver.
            RetentionBytes = -1,
            RetentionMs = -1,
            FileDeleteDelayMs = 60_000,
        };
        var committed = new CommittedOffsetFile(services.Disk, directory);
        try
        {
            try
            {
                return OpenWithoutLoss();
            }
            catch (InvalidDataException e) when (e.InnerException is CorruptLogException corrupt)
            {
                if (!hasPeers && !committed.HasPeers)
                    throw new InvalidDataException(Describe(corrupt, committed.Path));
                // This node may have acknowledged the batches after the damage, so its votes must account for them after they are gone.
                var lastValid = corrupt.LastValid is { } last ? new OffsetAndEpoch(last.Offset, last.Epoch) : default;
                committed.Update(lastValid > committed.End ? lastValid : committed.End, hasPeers: true);
                committed.Flush();
                return OpenWith(Redundancy.InSyncReplica);
            }
        }
        catch
        {
            committed.Dispose();
            throw;
        }

        UnifiedRaftLog OpenWithoutLoss()
        {
            try
            {
                return OpenWith(Redundancy.None);
            }
            catch (InvalidDataException e) when (e.InnerException is CorruptLogException corrupt)
            {
                if (!new DamagedLogPrefix(services, directory, logConfig).TryRemove(corrupt))
                    throw;
                return OpenWith(Redundancy.None);
            }
        }

        // Always verified from its beginning, since the log is small.
        UnifiedRaftLog OpenWith(Redundancy redundancy)
        {
            // The only voter flushes each append, so a hole below a snapshot is damage, even if the committed offset is outdated or missing. Other nodes can
            // write a snapshot before they flush, and fetch the records again.
            var snapshotOffset = hasPeers || committed.HasPeers ? 0 : SnapshotFiles.List(services.Disk, directory).Keys.LastOrDefault().Offset;
            var options = new LogOpenOptions
            {
                IsMetadataLog = true,
                DurableOffset = Math.Max(committed.End.Offset, snapshotOffset),
                Redundancy = redundancy,
            };
            var partition = new TopicPartition(LogFileNames.ClusterMetadataTopic, 0);
            services.MetadataLog = UnifiedLog.Open(services, logDirectory, directory, partition, TopicId, logConfig, options);
            return new UnifiedRaftLog(services.MetadataLog, committed);
        }
    }

    private static string Describe(CorruptLogException corrupt, string committedPath) =>
        $"The metadata log {corrupt.Message}. No intact snapshot covers all of the damage, so starting could lose topics. "
        + "Restore the file, or a snapshot that ends after the damage, from a backup or from another node. To accept the loss instead, copy the directory, "
        + $"truncate the file to {corrupt.Position} bytes, and delete the later segments and {committedPath}. Keep the .checkpoint files.";

    public void Append(Memory<byte> batches, int epoch) => _log.AppendAsLeader(batches, epoch, AppendOrigin.RaftLeader);

    public void AppendAsFollower(ReadOnlyMemory<byte> batches, int epoch) => _log.AppendAsFollower(batches, epoch);

    public void TruncateTo(long offset) => _log.TruncateTo(offset);

    public void Flush() => _log.Flush();

    public ReadOnlyMemory<byte> Read(long offset, int maxBytes)
    {
        if (offset >= EndOffset)
            return default;
        using var data = _log.Read(offset, maxBytes, FetchIsolation.LogEnd, minOneMessage: true);
        // Copy the records, because listeners keep them after the buffer is returned to the pool.
        return data.Records.ToArray();
    }

    public void UpdateHighWatermark(long offset) => _log.UpdateHighWatermark(offset);

    public void RecordCommitted(long offset, bool hasPeers)
    {
        var flushed = Math.Min(offset, _log.FlushedOffset);
        if (_log.EpochForOffset(flushed - 1) is not { } epoch)
            return;
        try
        {
            _committed.Update(new OffsetAndEpoch(flushed, epoch), hasPeers);
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            // The previous value is still true, and the next commit writes the file again.
        }
    }

    public void DeleteBefore(long offset)
    {
        _log.MaybeIncrementLogStartOffset(offset, "snapshot generated");
        _log.DeleteOldSegments();
    }

    public void TruncateFullyAndStartAt(long offset) => _log.TruncateFullyAndStartAt(offset);

    public void Dispose()
    {
        try
        {
            _log.Close();
        }
        catch (KafkaStorageException)
        {
            // The disk failed or is full, which was reported. The next start checks the log from its beginning in any case.
        }
        _log.Dispose();
        _committed.Dispose();
    }
}
