using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Barnabas.Protocol;

namespace Barnabas.Storage;

/// <summary>Kafka's names for the files and subdirectories of a log directory.</summary>
public static class LogFileNames
{
    /// <summary>The suffix of a segment file.</summary>
    public const string LogSuffix = ".log";

    /// <summary>The suffix of an offset index.</summary>
    public const string IndexSuffix = ".index";

    /// <summary>The suffix of a time index.</summary>
    public const string TimeIndexSuffix = ".timeindex";

    /// <summary>The suffix of an aborted transaction index.</summary>
    public const string TxnIndexSuffix = ".txnindex";

    /// <summary>The suffix of a producer state snapshot.</summary>
    public const string SnapshotSuffix = ".snapshot";

    /// <summary>The suffix of a file that is scheduled for deletion.</summary>
    public const string DeletedSuffix = ".deleted";

    /// <summary>The suffix of an incomplete compaction output, which is discarded after a crash.</summary>
    public const string CleanedSuffix = ".cleaned";

    /// <summary>The suffix of a complete compaction output that is about to replace its source segments.</summary>
    public const string SwapSuffix = ".swap";

    /// <summary>The suffix of a partition directory that is scheduled for deletion.</summary>
    public const string DeleteDirSuffix = "-delete";

    /// <summary>The directory suffix of a future replica, which is being moved to this log directory.</summary>
    public const string FutureDirSuffix = "-future";

    /// <summary>The directory suffix of a partition that is not assigned to this broker.</summary>
    public const string StrayDirSuffix = "-stray";

    /// <summary>The name of the metadata topic, whose directory the Raft layer manages.</summary>
    public const string ClusterMetadataTopic = "__cluster_metadata";

    /// <summary>The checkpoint file for a log's leader epochs.</summary>
    public const string LeaderEpochCheckpoint = "leader-epoch-checkpoint";

    /// <summary>The file that stores a partition's topic id.</summary>
    public const string PartitionMetadata = "partition.metadata";

    /// <summary>The checkpoint file for recovery points.</summary>
    public const string RecoveryPointCheckpoint = "recovery-point-offset-checkpoint";

    /// <summary>The checkpoint file for high watermarks.</summary>
    public const string ReplicationOffsetCheckpoint = "replication-offset-checkpoint";

    /// <summary>The checkpoint file for log start offsets.</summary>
    public const string LogStartOffsetCheckpoint = "log-start-offset-checkpoint";

    /// <summary>The checkpoint file for the first dirty offsets of compacted logs.</summary>
    public const string CleanerOffsetCheckpoint = "cleaner-offset-checkpoint";

    /// <summary>The file that identifies a log directory.</summary>
    public const string MetaProperties = "meta.properties";

    /// <summary>The file that a process locks while it uses a log directory.</summary>
    public const string LockFile = ".lock";

    /// <summary>The marker file that indicates a clean shutdown.</summary>
    public const string CleanShutdownFile = ".kafka_cleanshutdown";

    /// <summary>Marks bytes that recovery removed from a log. Neither Barnabas nor Apache Kafka reads or deletes such a file.</summary>
    internal const string DamagedSuffix = ".damaged";

    private const int MaxFileNameLength = 255;

    /// <summary>Returns a file name with a zero-padded 20-digit offset, such as <c>00000000000000000042.log</c>.</summary>
    public static string ForOffset(long offset, string suffix) => offset.ToString("D20", CultureInfo.InvariantCulture) + suffix;

    /// <summary>Parses the offset before the first dot in a file name.</summary>
    public static bool TryParseOffset(string fileName, out long offset)
    {
        ArgumentNullException.ThrowIfNull(fileName);
        var dot = fileName.IndexOf('.', StringComparison.Ordinal);
        offset = -1;
        return dot > 0 && long.TryParse(fileName.AsSpan(0, dot), NumberStyles.None, CultureInfo.InvariantCulture, out offset);
    }

    /// <summary>Returns a partition's directory name, such as <c>topic-0</c>.</summary>
    public static string PartitionDirectory(TopicPartition partition) =>
        string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}-{partition.Partition}");

    /// <summary>Returns the directory name of a partition that is scheduled for deletion: <c>topic-0.UNIQUE-delete</c>.</summary>
    public static string DeleteDirectory(TopicPartition partition, string unique) => DirectoryNameWithSuffix(partition, unique, DeleteDirSuffix);

    /// <summary>Returns the directory name of a stray partition: <c>topic-0.UNIQUE-stray</c>.</summary>
    public static string StrayDirectory(TopicPartition partition, string unique) => DirectoryNameWithSuffix(partition, unique, StrayDirSuffix);

    /// <summary>Returns the directory name of a future replica: <c>topic-0.UNIQUE-future</c>.</summary>
    public static string FutureDirectory(TopicPartition partition, string unique) => $"{PartitionDirectory(partition)}.{unique}{FutureDirSuffix}";

    /// <summary>Parses the topic and partition from a directory name, ignoring any <c>.UNIQUE-delete|-future|-stray</c> suffix.</summary>
    public static bool TryParsePartitionDirectory(string name, [NotNullWhen(true)] out TopicPartition? partition)
    {
        ArgumentNullException.ThrowIfNull(name);
        partition = null;
        var baseName = name;
        if (HasSuffix(name, DeleteDirSuffix) || HasSuffix(name, FutureDirSuffix) || HasSuffix(name, StrayDirSuffix))
        {
            var dot = name.LastIndexOf('.');
            if (dot <= 0)
                return false;
            baseName = name[..dot];
        }

        var dash = baseName.LastIndexOf('-');
        if (dash <= 0 || !int.TryParse(baseName.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return false;
        partition = new TopicPartition(baseName[..dash], number);
        return true;
    }

    internal static bool HasSuffix(string name, string suffix) => name.EndsWith(suffix, StringComparison.Ordinal);

    private static string DirectoryNameWithSuffix(TopicPartition partition, string unique, string suffix)
    {
        var nameSuffix = string.Create(CultureInfo.InvariantCulture, $"-{partition.Partition}.{unique}{suffix}");
        var topicLength = Math.Min(partition.Topic.Length, MaxFileNameLength - nameSuffix.Length);
        return partition.Topic[..topicLength] + nameSuffix;
    }
}
