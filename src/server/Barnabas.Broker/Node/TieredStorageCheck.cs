using Barnabas.Broker.Replication;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Topics;
using Barnabas.Metadata.Image;
using Barnabas.Storage;

namespace Barnabas.Broker.Node;

/// <summary>
/// Fails the startup of a broker without remote storage if segments of its logs have been moved there. Loading such a log would raise its log start offset to
/// the first local segment, and the remote segments would then be deleted. A topic with <c>remote.storage.enable=true</c> is accepted if all of its data is
/// local.
/// </summary>
internal static class TieredStorageCheck
{
    private const int MaxListedLogs = 3;

    /// <param name="config">The broker's configuration.</param>
    /// <param name="disk">The file system.</param>
    /// <param name="image">Empty before anything is opened; then the loaded metadata, which reveals more after an unclean shutdown.</param>
    /// <exception cref="ConfigException">A log is tiered.</exception>
    public static void Run(BrokerConfig config, IDisk disk, MetadataImage image)
    {
        var topics = image
            .Configs.Resources.Where(resource => resource.Key.Type == ConfigResourceType.Topic && TieredTopicRules.EnablesRemoteStorage(resource.Value))
            .Select(resource => resource.Key.Name)
            .ToHashSet();
        if (topics.Count == 0 && image != MetadataImage.Empty)
            return;
        var directories = config.LogDirs.Select(Path.GetFullPath).ToList();
        var wasEnabled =
            TieredTopics.HasTieredStorage(image)
            || directories.Exists(directory => IfReadable(() => disk.DirectoryExists(Path.Combine(directory, TieredLogScanner.RemoteIndexCache))));
        foreach (var directory in directories)
        {
            if (IfReadable(() => TieredLogScanner.Find(disk, directory, wasEnabled, topics)) is not { Count: > 0 } logs)
                continue;
            var names = string.Join(", ", logs.Take(MaxListedLogs)) + (logs.Count > MaxListedLogs ? $" and {logs.Count - MaxListedLogs} more" : "");
            throw new ConfigException(
                $"The log directory {directory} has partitions with segments in tiered storage ({names}), but this broker has no remote storage. "
                    + "Their remote segments would be lost. No partition was changed. "
                    + "Set barnabas.tiered.storage to the location of the segments. "
                    + "To stop using tiered storage, first delete the tiered topics or "
                    + "set remote.storage.enable=false,remote.log.delete.on.disable=true on them, and shut the broker down cleanly"
            );
        }
    }

    private static T? IfReadable<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Opening the directory reports the error and takes it offline.
            return default;
        }
    }
}
