namespace Barnabas.Storage.Checkpoints;

/// <summary>The file in a partition directory in which the broker records the log's origin. Apache Kafka ignores it.</summary>
internal static class LogOriginFile
{
    public static string PathOf(UnifiedLog log) => Path.Combine(log.Directory, "log-origin");

    public static void Copy(IDisk disk, UnifiedLog log, UnifiedLog future)
    {
        var (source, destination) = (PathOf(log), PathOf(future));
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
