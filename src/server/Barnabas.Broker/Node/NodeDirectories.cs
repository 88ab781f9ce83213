using Barnabas.Broker.Formation;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Protocol;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>Prepares the log directories at startup: formats those of a new node, checks them, and adds missing directory ids.</summary>
internal static class NodeDirectories
{
    /// <returns>The cluster id.</returns>
    /// <exception cref="ConfigException">Directories are not formatted, or belong to other nodes or clusters.</exception>
    public static async Task<string> PrepareAsync(BrokerConfig config, NodeEnvironment environment, ILogger logger, CancellationToken cancellation)
    {
        var disk = environment.Disk;
        var directories = ReadAndCheckPaths(config, disk);
        if (config.FormatsEmptyDirectories && directories.Exists(directory => directory.Properties is null))
        {
            await FormatIfNewAsync(config, directories, environment, logger, cancellation);
            directories = Read(config, disk);
        }
        var clusterId = LogDirChecks.Verify(config, directories, disk, logger);
        foreach (var directory in directories.Where(directory => directory.Properties is { DirectoryId: null }))
            await AddDirectoryIdAsync(directory.Path, isMetadata: directory == directories[0], environment, logger, cancellation);
        FormatRecord.Of(config, environment)?.Save(clusterId, logger);
        return clusterId;
    }

    /// <summary>Makes the checks of <see cref="PrepareAsync"/> without writing.</summary>
    public static void Verify(BrokerConfig config, IDisk disk, ILogger logger)
    {
        var directories = ReadAndCheckPaths(config, disk);
        if (config.FormatsEmptyDirectories && directories.TrueForAll(directory => directory.IsEmpty))
            return;
        var resumesFormat = config.FormatsEmptyDirectories && WasFormatInterrupted(directories, disk);
        LogDirChecks.Verify(config, resumesFormat ? directories.FindAll(directory => !directory.IsEmpty) : directories, disk, logger);
    }

    private static List<LogDirStatus> ReadAndCheckPaths(BrokerConfig config, IDisk disk)
    {
        var directories = Read(config, disk);
        SecondClusterGuard.ThrowIfStopped(config, disk);
        LogDirChecks.VerifyNotNested(directories, disk);
        if (directories.Exists(directory => directory.Properties is null))
            LogDirNames.Check(config, name => directories.Exists(directory => directory.Path == FullPath(name) && !directory.IsEmpty));
        return directories;
    }

    /// <returns>The metadata directory, then the others.</returns>
    private static List<LogDirStatus> Read(BrokerConfig config, IDisk disk) =>
        [.. config.LogDirs.Prepend(config.MetadataLogDir).Select(FullPath).Distinct().Select(path => LogDirStatus.Read(disk, path))];

    private static string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    private static async Task FormatIfNewAsync(
        BrokerConfig config,
        List<LogDirStatus> directories,
        NodeEnvironment environment,
        ILogger logger,
        CancellationToken cancellation
    )
    {
        var disk = environment.Disk;
        if (directories.TrueForAll(directory => directory.IsEmpty))
        {
            // The operator may mount or format a disk while the node waits for its cluster.
            bool IsStillEmpty() => Read(config, disk).TrueForAll(directory => directory.IsEmpty);
            switch (await QuorumClusterId.DiscoverAsync(config, IsStillEmpty, environment, logger, cancellation))
            {
                case FormationStep.Join join:
                    Format(config, directories, join.ClusterId, isFirstVoter: false, environment, logger);
                    break;
                case FormationStep.Create:
                    FormatRecord.Of(config, environment)?.ThrowIfFormatted();
                    var clusterId = config.GetOptionalString("barnabas.cluster.id") ?? Uuid.Random(environment.Random).ToString();
                    Format(config, directories, clusterId, isFirstVoter: true, environment, logger);
                    break;
            }
        }
        else if (WasFormatInterrupted(directories, disk))
        {
            Format(config, directories, directories[0].Properties!.ClusterId!, isFirstVoter: false, environment, logger);
        }
    }

    // Formatting begins with the metadata directory. The node has never run, so no directory can be missing.
    private static bool WasFormatInterrupted(List<LogDirStatus> directories, IDisk disk) =>
        directories[0].Properties is { Version: 1, ClusterId: not null }
        && directories.Skip(1).All(directory => IsUnused(directory, disk))
        && !LogDirStatus.HasMetadataLog(disk, directories[0].Path);

    private static bool IsUnused(LogDirStatus directory, IDisk disk) =>
        directory.IsEmpty || (directory.Properties is not null && !disk.List(directory.Path).Any(IsPartition));

    private static bool IsPartition(DiskEntry entry) => entry.IsDirectory && LogFileNames.TryParsePartitionDirectory(entry.Name, out _);

    private static void Format(
        BrokerConfig config,
        List<LogDirStatus> directories,
        string clusterId,
        bool isFirstVoter,
        NodeEnvironment environment,
        ILogger logger
    )
    {
        BrokerLogMessages.Formatting(
            logger,
            string.Join(",", directories.Where(directory => directory.IsEmpty).Select(directory => directory.Path)),
            clusterId
        );
        var isDynamic = config.QuorumVoters.Count == 0;
        new StorageFormatter(environment.Disk, environment.Time, environment.Random, TextWriter.Null).Run(
            new StorageFormatOptions
            {
                Config = config,
                ClusterId = clusterId,
                Features = config.GetList(BrokerConfig.FormatFeatures),
                ScramCredentials = config.GetOptionalString(BrokerConfig.FormatScramCredentials)?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [],
                Standalone = isDynamic && isFirstVoter,
                NoInitialControllers = isDynamic && !isFirstVoter,
                IgnoreFormatted = !directories[0].IsEmpty,
            }
        );
    }

    /// <summary>
    /// Adds a missing directory id to meta.properties. Apache Kafka 3.3 to 3.6 write no directory id, and a broker cannot register without one from
    /// metadata.version 3.7 on (KIP-858).
    /// </summary>
    private static async Task AddDirectoryIdAsync(string path, bool isMetadata, NodeEnvironment environment, ILogger logger, CancellationToken cancellation)
    {
        var disk = environment.Disk;
        try
        {
            using var held = await NodeLogs.RetryWhileLockedAsync(
                () => disk.TryLock(Path.Combine(path, LogFileNames.LockFile)) ?? throw new LogDirectoryInUseException(path),
                environment.Time,
                cancellation
            );
            if (MetaProperties.Read(disk, path) is not { DirectoryId: null } properties)
                return;
            var id = Uuid.Random(environment.Random);
            (properties with { DirectoryId = id }).Write(disk, path, environment.Time);
            FormationLogMessages.DirectoryIdAdded(logger, id, path);
        }
        catch (IOException error) when (!isMetadata)
        {
            FormationLogMessages.DirectoryIdNotAdded(logger, path, error.Message);
        }
    }
}
