using Barnabas.Protocol;
using Barnabas.Storage.Checkpoints;

namespace Barnabas.Storage;

/// <summary>One of a node's log directories, with its lock, identity and checkpoints. Thread-safe; each checkpoint serializes its writes.</summary>
public sealed class LogDirectory : IDisposable
{
    private readonly LogServices _services;
    private IDisposable? _lock;

    internal LogDirectory(
        LogServices services,
        string path,
        Func<LogDirectory, IEnumerable<UnifiedLog>> logsIn,
        Func<LogDirectory, TopicPartition, bool> hasFailedLog
    )
    {
        _services = services;
        Path = path;
        State = new LogDirectoryState(path, services.Logger);
        RecoveryPoints = Checkpoint(LogFileNames.RecoveryPointCheckpoint, static log => log.RecoveryPoint, static _ => true);
        // A log start offset at the start of a segment is evident from the files.
        LogStartOffsets = Checkpoint(
            LogFileNames.LogStartOffsetCheckpoint,
            static log => log.LogStartOffset,
            static log => log.LogStartOffset > log.FirstSegmentBaseOffset
        );
        HighWatermarks = Checkpoint(LogFileNames.ReplicationOffsetCheckpoint, static log => log.HighWatermark, static _ => true);
        CleanerOffsets = Checkpoint(LogFileNames.CleanerOffsetCheckpoint, static log => log.CleanerOffset, static log => log.CleanerOffset > 0);
        CleanShutdown = new CleanShutdownFile(services.Disk, path);

        LogOffsetCheckpoint Checkpoint(string name, Func<UnifiedLog, long> offsetOf, Func<UnifiedLog, bool> isListed) =>
            new(
                new OffsetCheckpointFile(services.Disk, System.IO.Path.Combine(path, name)),
                State,
                services.Logger,
                () => logsIn(this),
                partition => hasFailedLog(this, partition),
                offsetOf,
                isListed
            );
    }

    /// <summary>The directory's path.</summary>
    public string Path { get; }

    /// <summary>The directory's online and disk-full status.</summary>
    public LogDirectoryState State { get; }

    /// <summary>The identity in <c>meta.properties</c>; null when the directory is not formatted.</summary>
    public MetaProperties? MetaProperties { get; private set; }

    /// <summary>The directory's id (KIP-858); zero when it has none.</summary>
    public Uuid Id => MetaProperties?.DirectoryId ?? Uuid.Zero;

    /// <summary>Whether the previous shutdown was clean, as determined at startup.</summary>
    public bool HadCleanShutdown { get; private set; }

    /// <summary>The broker epoch at the last clean shutdown (KIP-966), or null after a crash.</summary>
    public long? LastBrokerEpoch { get; private set; }

    /// <summary>The total bytes appended to the directory's logs as of the last disk space check.</summary>
    internal long BytesAppended { get; set; }

    /// <summary>The free space that a full directory needs before it accepts writes again, in bytes.</summary>
    internal long RequiredFreeBytes { get; set; }

    internal LogOffsetCheckpoint RecoveryPoints { get; }

    internal LogOffsetCheckpoint LogStartOffsets { get; }

    internal LogOffsetCheckpoint HighWatermarks { get; }

    internal LogOffsetCheckpoint CleanerOffsets { get; }

    internal CleanShutdownFile CleanShutdown { get; }

    /// <inheritdoc/>
    public void Dispose()
    {
        _lock?.Dispose();
        _lock = null;
    }

    /// <summary>Creates the directory when absent, locks it and reads its identity; a failure takes it offline.</summary>
    /// <exception cref="LogDirectoryInUseException">Another process uses the directory.</exception>
    internal void Open()
    {
        try
        {
            _services.Disk.CreateDurableDirectory(Path);
            // Lock first, so that a directory in use by another process is never read.
            _lock = Lock(_services.Disk, Path);
            MetaProperties = MetaProperties.Read(_services.Disk, Path);
            // The broker registers with this epoch before it loads its logs.
            LastBrokerEpoch = CleanShutdown.ReadBrokerEpoch();
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            State.Fail($"Error while opening log dir {Path}", e);
        }
    }

    /// <exception cref="LogDirectoryInUseException">Another process uses the directory.</exception>
    internal static IDisposable Lock(IDisk disk, string path) =>
        disk.TryLock(System.IO.Path.Combine(path, LogFileNames.LockFile)) ?? throw new LogDirectoryInUseException(path);

    /// <summary>Reads and removes the clean-shutdown marker.</summary>
    internal void TakeCleanShutdownMarker()
    {
        HadCleanShutdown = CleanShutdown.Exists;
        CleanShutdown.Delete();
    }

    /// <summary>
    /// Rewrites each checkpoint file that has a stale entry for the partition. An entry is stale if it is above the log's corresponding offset, or if the
    /// partition has no log in this directory.
    /// </summary>
    /// <exception cref="KafkaStorageException">The disk failed or is full.</exception>
    internal void CorrectCheckpoints(TopicPartition partition, UnifiedLog? log)
    {
        RecoveryPoints.Correct(partition, log);
        LogStartOffsets.Correct(partition, log);
        HighWatermarks.Correct(partition, log);
        CleanerOffsets.Correct(partition, log);
    }
}
