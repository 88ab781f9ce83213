using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>A connector has one commit log per partition and topic ID, so that offsets are never applied to another topic of the same name.</summary>
internal static class PartitionLogs
{
    /// <summary>Lists the directories of a partition's logs, given a connector's commit directory.</summary>
    public static async Task<List<string>> ListAsync(IFileStore store, string connectorDirectory, TopicPartition partition, CancellationToken token)
    {
        var directory = FileLayout.TopicCommitDirectory(connectorDirectory, partition.Topic);
        var entries = await store.ListAsync(directory, token);
        return [.. entries.Where(entry => entry.Name.Split('-')[0] == $"{partition.Partition}").Select(entry => $"{directory}/{entry.Name}")];
    }

    /// <summary>Completes the last commit of each log of a partition, and returns the progress of the readable ones by directory.</summary>
    public static async Task<Dictionary<string, Progress>> CompleteAsync(
        IFileStore store,
        FileLayout layout,
        string connectorDirectory,
        TopicPartition partition,
        CancellationToken token
    )
    {
        Dictionary<string, Progress> logs = [];
        foreach (var directory in await ListAsync(store, connectorDirectory, partition, token))
        {
            if (await new CommitLog(store, layout, directory, NullLogger.Instance).CompleteAsync(token) is { } progress)
                logs[directory] = progress;
        }

        return logs;
    }

    /// <summary>
    /// Whether a connector has stored offsets for any partition of the given topic. A partition of another topic also counts if its last file was written to
    /// the given data directory.
    /// </summary>
    public static async Task<bool> HasStoredOffsetsAsync(
        IFileStore store,
        FileLayout layout,
        string connectorDirectory,
        (string Name, string? Id) topic,
        string dataDirectory,
        CancellationToken token
    )
    {
        var ownDirectory = FileLayout.TopicCommitDirectory(connectorDirectory, topic.Name);
        foreach (var directory in (await store.ListAsync(connectorDirectory, token)).Select(entry => $"{connectorDirectory}/{entry.Name}"))
        {
            var isOwn = directory == ownDirectory;
            foreach (var log in await store.ListAsync(directory, token))
            {
                if (!log.IsDirectory || (isOwn && log.Name.Split('-', 2).ElementAtOrDefault(1) != topic.Id))
                    continue;
                var progress = await new CommitLog(store, layout, $"{directory}/{log.Name}", NullLogger.Instance).ReadAsync(token);
                if (progress is { Stored.Count: > 0 } && (isOwn || progress.LastFile?.StartsWith($"{dataDirectory}/", StringComparison.Ordinal) == true))
                    return true;
            }
        }

        return false;
    }
}
