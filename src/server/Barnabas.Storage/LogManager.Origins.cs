namespace Barnabas.Storage;

/// <content>Supports the file in which the broker records a log's origin.</content>
public sealed partial class LogManager
{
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
}
