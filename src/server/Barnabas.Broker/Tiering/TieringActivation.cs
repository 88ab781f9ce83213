using Barnabas.Broker.Node;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Storage;
using Barnabas.Tiering.Metadata;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Decides at startup whether a broker uses remote storage. Version 0.1.0 accepted Kafka's keys without acting on them, and an upgrade must not begin to move
/// and delete its segments. Those keys therefore suffice only on a node that cannot have run that way.
/// </summary>
internal static class TieringActivation
{
    /// <summary>A file in the metadata directory with the location of the remote storage that this node has used.</summary>
    public const string MarkerFile = "barnabas-tiered-storage";

    /// <summary>Reads the directories without changing them.</summary>
    /// <returns>Null if the node has no remote storage.</returns>
    /// <exception cref="Barnabas.Configuration.ConfigException">A setting is missing, invalid or not supported.</exception>
    public static RemoteStorageOptions? Resolve(BrokerConfig config, IDisk disk, ILogger logger)
    {
        if (!config.IsBroker)
            return null;
        if (RemoteStorageOptions.HasOwnKey(config))
            return RemoteStorageOptions.Of(config);
        if (!RemoteStorageOptions.HasKafkaKeys(config))
            return null;
        if (RemoteStorageOptions.UnsupportedManager(config) is { } unsupported)
            TieringLogMessages.ManagerNotSupported(logger, unsupported);
        else if (MayHaveIgnoredKafkaKeys(config, disk))
            TieringLogMessages.NotActivated(logger);
        else
            return RemoteStorageOptions.Of(config);
        return null;
    }

    public static string MarkerPath(BrokerConfig config) => Path.Combine(Path.GetFullPath(config.MetadataLogDir), MarkerFile);

    private static bool MayHaveIgnoredKafkaKeys(BrokerConfig config, IDisk disk)
    {
        var metadataDir = Path.GetFullPath(config.MetadataLogDir);
        var isKnownToTier = TieredStorageCheck.IfReadable(() =>
            !LogDirStatus.HasMetadataLog(disk, metadataDir) || disk.FileExists(MarkerPath(config)) || MetaProperties.IsFromLaterRelease(disk, metadataDir)
        );
        return !isKnownToTier
            && !config.LogDirs.Select(Path.GetFullPath).Any(directory => TieredStorageCheck.IfReadable(() => WasTieredByKafka(disk, directory)));
    }

    private static bool WasTieredByKafka(IDisk disk, string directory) =>
        disk.List(directory)
            .Any(entry =>
                entry.IsDirectory
                && LogFileNames.TryParsePartitionDirectory(entry.Name, out var log)
                && entry.Name == $"{RemoteLogRecords.Topic}-{log.Value.Partition}"
            )
        || TieredLogScanner.Find(disk, directory, disk.DirectoryExists(Path.Combine(directory, TieredLogScanner.RemoteIndexCache)), new HashSet<string>()).Count
            > 0;
}
