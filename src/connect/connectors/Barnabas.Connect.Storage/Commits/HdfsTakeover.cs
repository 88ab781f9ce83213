using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>
/// Finds the stored records of a partition that is new to this connector. Confluent's HDFS sink keeps its progress in the file names, so it resumes after
/// existing files whatever the connector's name. A file name does not identify the topic, so it never makes this sink skip a record. Not thread-safe.
/// </summary>
internal sealed class HdfsTakeover(IFileStore store, StorageConfig config, string connector, string logsDirectory, string extension, ILogger logger)
{
    private readonly FileLayout _layout = config.Layout;

    // One scan serves all partitions of a topic: a partition that is written after the scan has a commit log.
    private readonly Dictionary<string, Dictionary<int, LastFile>> _lastFiles = [];

    /// <summary>Returns the progress to adopt, or null if no files are known to hold the records of this topic and dataset.</summary>
    /// <exception cref="ConnectException">Files without a commit log are ahead of the consumer's position.</exception>
    public async Task<Progress?> FindProgressAsync(TopicPartition partition, long position, int generation, long now, CancellationToken cancellationToken)
    {
        // Commit logs take precedence over file names, because they identify the dataset and also cover routed directories.
        var (logs, foreignLog) = await CompleteOtherLogsAsync(partition, generation, cancellationToken);
        if (await AdoptAsync(logs, after: -1, cancellationToken) is { } adopted)
            return adopted;
        if (logs.Exists(log => log.Progress.Extensions?.Contains(extension) == true))
            return null;
        if (foreignLog is not null)
        {
            StorageLogMessages.ForeignLogFound(logger, partition, foreignLog);
            return null;
        }

        if (await FindLastFileAsync(partition, cancellationToken) is not { } last || last.Generation != generation)
            return null;
        if (position < last.NextOffset)
        {
            throw new ConnectException(
                $"The connector is at offset {position} of {partition}, but {last.Path} ends at offset {last.NextOffset - 1}, and no commit log shows "
                    + "whether that file has the records of this topic or of another one with its name. Stop the connector, and alter this partition's "
                    + $"offset through the REST API: to {last.NextOffset} if the files have this topic's records, or to {position} to store them all."
            );
        }

        return new Progress(
            generation,
            [new(0, last.NextOffset)],
            MaxTimestamp: now,
            last.Path,
            config.Dataset.Content,
            IsAdopted: true,
            last.NextOffset,
            [extension]
        );
    }

    /// <summary>
    /// Returns the progress of another connector that has continued writing this connector's dataset, or null if no other connector is ahead.
    /// </summary>
    public async Task<Progress?> FindSuccessorAsync(TopicPartition partition, Progress own, CancellationToken cancellationToken)
    {
        var (logs, _) = await CompleteOtherLogsAsync(partition, own.Generation, cancellationToken);
        return await AdoptAsync(logs, after: own.NextOffset, cancellationToken);
    }

    // A connector that was deleted or renamed can have left a commit partly published. Resuming after it would lose the other files.
    private async Task<(List<OtherLog> Logs, string? ForeignLog)> CompleteOtherLogsAsync(TopicPartition partition, int generation, CancellationToken token)
    {
        List<OtherLog> logs = [];
        string? foreignLog = null;
        foreach (var entry in await store.ListAsync(_layout.CommitsDirectory, token))
        {
            var other = $"{_layout.CommitsDirectory}/{entry.Name}";
            if (!entry.IsDirectory || other == _layout.CommitDirectory(connector))
                continue;

            // Another user's log is never applied: it could make this user publish files or skip records.
            if (entry.IsForeign)
            {
                foreignLog ??= await FindForeignLogAsync(other, partition, token);
                continue;
            }

            foreach (var (directory, progress) in await PartitionLogs.CompleteAsync(store, _layout, other, partition, token))
            {
                if (progress.Generation == generation)
                    logs.Add(new OtherLog(directory, progress));
            }
        }

        return (logs, foreignLog);
    }

    private async Task<string?> FindForeignLogAsync(string connectorDirectory, TopicPartition partition, CancellationToken cancellationToken)
    {
        try
        {
            return (await PartitionLogs.ListAsync(store, connectorDirectory, partition, cancellationToken)).FirstOrDefault();
        }
        catch (IOException error) when (error.IsAccessDenied())
        {
            // This directory is created like the connector's data directories, so its files cannot be listed either.
            return null;
        }
    }

    // The mark in the other log makes its connector check for a successor if it is started again.
    private async Task<Progress?> AdoptAsync(List<OtherLog> logs, long after, CancellationToken cancellationToken)
    {
        foreach (var (directory, other) in logs.OrderByDescending(log => log.Progress.NextOffset))
        {
            if (other.NextOffset <= after || other.Dataset != config.Dataset.Content)
                continue;
            if (other.LastFile is not { } last || !last.EndsWith(extension, StringComparison.Ordinal))
                continue;
            if (await store.SizeAsync(last, cancellationToken) is null)
                continue;
            var log = new CommitLog(store, _layout, directory, logger);
            await log.ClaimAsync(stored => Task.FromResult((stored ?? other) with { HasSuccessor = true }), cancellationToken);
            return log.Progress with { IsAdopted = true, HasSuccessor = false };
        }

        return null;
    }

    private async Task<LastFile?> FindLastFileAsync(TopicPartition partition, CancellationToken cancellationToken)
    {
        var delimiter = Regex.Escape(_layout.Delimiter);
        var fileName = new Regex(
            $@"/{Regex.Escape(partition.Topic)}{delimiter}([0-9]{{1,9}}){delimiter}[0-9]+{delimiter}0*([0-9]{{1,18}})(?:-([0-9]{{1,9}}))?(\.[a-z]+)+"
        );
        if (!_lastFiles.TryGetValue(partition.Topic, out var files))
        {
            files = [];
            await VisitFilesAsync(_layout.TopicDirectory(partition.Topic), path => Count(path, fileName.Match(path), files), cancellationToken);
            _lastFiles[partition.Topic] = files;
        }

        foreach (var (source, name) in await FindPendingRenamesAsync(partition, fileName, cancellationToken))
        {
            var target = _layout.TopicDirectory(partition.Topic) + StorePaths.Parent(source)[TemporaryDirectory(partition.Topic).Length..] + name.Value;
            Count(target, name, files);
            await store.MoveAsync(source, target, cancellationToken);
        }

        return files.GetValueOrDefault(partition.Partition);
    }

    private void Count(string path, Match name, Dictionary<int, LastFile> files)
    {
        if (!name.Success || !name.Value.Contains(extension, StringComparison.Ordinal))
            return;
        var partition = int.Parse(name.Groups[1].ValueSpan, CultureInfo.InvariantCulture);
        var generation = name.Groups[3].Success ? int.Parse(name.Groups[3].ValueSpan, CultureInfo.InvariantCulture) : 0;
        var next = long.Parse(name.Groups[2].ValueSpan, CultureInfo.InvariantCulture) + 1;
        if (!files.TryGetValue(partition, out var last) || (generation, next).CompareTo((last.Generation, last.NextOffset)) > 0)
            files[partition] = new LastFile(path, generation, next);
    }

    // The write-ahead log has each temporary path followed by its final path, as plain text, and END after a complete commit. If only some files of a
    // commit were renamed, resuming after the highest offset would lose the others. An empty or torn log has no END and is ignored.
    private async Task<List<(string Source, Match Name)>> FindPendingRenamesAsync(TopicPartition partition, Regex fileName, CancellationToken token)
    {
        List<string> temporaries = [];
        await VisitFilesAsync(TemporaryDirectory(partition.Topic), temporaries.Add, token);
        var path = StorePaths.Join(logsDirectory, partition.Topic, partition.Partition.ToString(CultureInfo.InvariantCulture), "log");
        if (temporaries.Count == 0 || await store.ReadAsync(path, token) is not { } content)
            return [];
        var log = Encoding.Latin1.GetString(content);
        var end = log.LastIndexOf("\u0003END", StringComparison.Ordinal);
        return
        [
            .. from source in temporaries
            let position = log.IndexOf(source[source.LastIndexOf('/')..], StringComparison.Ordinal)
            where position >= 0 && position < end
            let name = fileName.Match(log, position)
            where name.Success
            select (source, name),
        ];
    }

    private string TemporaryDirectory(string topic) => StorePaths.Join(_layout.TopicsDirectory, "+tmp", topic);

    private async Task VisitFilesAsync(string directory, Action<string> visit, CancellationToken cancellationToken)
    {
        foreach (var entry in await store.ListAsync(directory, cancellationToken))
        {
            if (!entry.IsDirectory)
                visit($"{directory}/{entry.Name}");
            else if (!IsHidden(entry.Name))
                await VisitFilesAsync($"{directory}/{entry.Name}", visit, cancellationToken);
        }
    }

    // The work directories of Hive and Spark. A name such as _id=1 is a partition.
    private static bool IsHidden(string name) => name is ['.' or '_', ..] && !name.Contains('=');

    private sealed record OtherLog(string Directory, Progress Progress);

    private sealed record LastFile(string Path, int Generation, long NextOffset);
}
