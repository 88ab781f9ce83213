namespace Barnabas.Storage;

/// <content>Supports the file in which the broker records a log's origin.</content>
public sealed partial class LogManager
{
    /// <summary>The name of that file in a partition directory. Apache Kafka ignores it.</summary>
    internal const string LogOriginFileName = "log-origin";

    /// <summary>Changes files in the directories of many logs in parallel. Skips the logs whose log directory is offline or stops responding.</summary>
    internal void ChangeDirectories(List<(UnifiedLog Log, Action Change)> changes) => RunInParallel(changes, CreationThreads, entry =>
        {
            var directory = entry.Log.LogDirectory;
            try
            {
                directory.EnsureOnline();
                directory.RunUntilTimeout(entry.Change);
            }
            catch (KafkaStorageException) when (directory.IsOffline)
            {
                // The failure of the directory has been logged.
            }
        });

    private void CopyOrigin(UnifiedLog log, UnifiedLog future)
    {
        var (disk, source, destination) = (_services.Disk, Path.Combine(log.Directory, LogOriginFileName), Path.Combine(future.Directory, LogOriginFileName));
        try
        {
            if (disk.FileExists(source))
                disk.WriteAtomically(destination, disk.ReadAllBytes(source));
        }
        catch (IOException e)
        {
            throw new KafkaStorageException($"Error while copying {source} to {destination}: {e.Message}", e);
        }
    }
}
