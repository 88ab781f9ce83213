using System.Collections.Concurrent;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>
/// Publishes the files of one Kafka partition exactly once. A commit first stages the files under unique names. It then writes a log entry with the file names
/// and the next offset, using compare-and-swap. Finally, it moves the files into place. Writing the entry is the commit point. A new owner of the partition
/// repeats the moves of the last entry, and fences the previous owner by writing an entry of its own. A file is moved only to a path that an entry names; if
/// that path is taken, another entry names the next path. Replayed records need not produce the same files. Not thread-safe, except for concurrent staging.
/// </summary>
internal sealed class CommitLog(IFileStore store, FileLayout layout, string directory, ILogger logger)
{
    /// <summary>The number of files that are uploaded or moved at the same time.</summary>
    public const int Concurrency = 8;

    private readonly VersionedFile _entries = new(store, $"{directory}/log");
    private readonly string _staging = $"{directory}/staged";

    // Failed uploads that are not yet deleted. No entry can refer to them, because their names were never returned.
    private readonly ConcurrentDictionary<string, bool> _failedUploads = new();
    private long _version;

    public Progress Progress { get; private set; } = new(Generation: 0, Stored: []);

    public string Directory => directory;

    /// <summary>Takes over the partition, completes the last commit, and deletes the files that are abandoned.</summary>
    /// <param name="resume">Returns the progress to continue from, given the stored progress, which is null if the log is missing or damaged.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public Task ClaimAsync(Func<Progress?, Task<Progress>> resume, CancellationToken cancellationToken) =>
        ClaimAsync(resume, discardsReplayedFiles: false, cancellationToken);

    /// <summary>Claims the partition and marks the records starting at an offset as not stored.</summary>
    /// <param name="offset">The offset.</param>
    /// <param name="isReplayCertain">Whether those records will be consumed again, so that their unpublished files can be discarded.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public Task RewindAsync(long offset, bool isReplayCertain, CancellationToken cancellationToken) =>
        ClaimAsync(
            stored => Task.FromResult(stored?.RewoundTo(offset) ?? new Progress(Generations.Unassigned, Stored: [])),
            isReplayCertain,
            cancellationToken
        );

    /// <summary>Completes the last commit and returns its progress. This fences the partition's owner only if a file needs another name.</summary>
    public async Task<Progress?> CompleteAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var (version, content) = await _entries.ReadAsync(cancellationToken);
            if (content is null || CommitEntry.Parse(content, layout) is not { } last)
                return null;
            var staged = await ListStagedAsync(cancellationToken);
            var unpublished = last with { Files = [.. last.Files.Where(file => staged.Contains(file.Name))] };
            if (await TryPublishAsync(version, unpublished, cancellationToken))
                return Progress;
        }
    }

    /// <summary>Reads the progress without changing anything; null if the log is missing or damaged.</summary>
    public async Task<Progress?> ReadAsync(CancellationToken cancellationToken) =>
        (await _entries.ReadAsync(cancellationToken)).Content is { } content ? CommitEntry.Parse(content, layout)?.Progress : null;

    /// <summary>Whether the log has an entry, even a damaged one.</summary>
    public async Task<bool> ExistsAsync(CancellationToken cancellationToken) => (await _entries.ReadAsync(cancellationToken)).Version > 0;

    /// <summary>Uploads a file for the next commit. The files of failed uploads are deleted first, so that retries cannot fill the store.</summary>
    public async Task<StagedFile> StageAsync(Stream content, string stem, string extension, long firstOffset, CancellationToken cancellationToken)
    {
        foreach (var failed in _failedUploads.Keys)
        {
            await store.DeleteAsync(failed, cancellationToken);
            _failedUploads.TryRemove(failed, out _);
        }

        var name = $"{VersionedFile.NameOf(_version + 1)}-{StorePaths.UniqueName()}";
        var path = $"{_staging}/{name}";
        try
        {
            await store.WriteAsync(path, content, cancellationToken);
        }
        catch (IOException error)
        {
            _failedUploads[path] = true;
            await FailedWrites.DeleteAsync(store, path, error, cancellationToken);
            _failedUploads.TryRemove(path, out _);
            throw;
        }

        return new StagedFile(name, stem, Progress.Generation, firstOffset, extension);
    }

    /// <summary>Commits and publishes an entry. After a failure, call it again with the same entry, or claim the partition again.</summary>
    /// <returns>False if the log has a later entry, usually another task's. Only a new claim shows whether the entry was committed.</returns>
    public async Task<bool> TryCommitAsync(CommitEntry entry, CancellationToken cancellationToken) =>
        await _entries.TryWriteAsync(_version + 1, entry.ToBytes(), cancellationToken) && await TryPublishAsync(_version + 1, entry, cancellationToken);

    private async Task ClaimAsync(Func<Progress?, Task<Progress>> resume, bool discardsReplayedFiles, CancellationToken cancellationToken)
    {
        while (true)
        {
            (_version, var content) = await _entries.ReadAsync(cancellationToken);
            var last = content is null ? null : CommitEntry.Parse(content, layout);
            if (content is not null && last is null)
                StorageLogMessages.CommitLogDamaged(logger, _entries.Directory);
            var staged = await ListStagedAsync(cancellationToken);
            var progress = await resume(last?.Progress);
            var unpublished = last?.Files.Where(file => staged.Contains(file.Name) && !(discardsReplayedFiles && progress.Replays(file))).ToList() ?? [];
            if (!await TryCommitAsync(new CommitEntry(StorePaths.UniqueName(), progress, unpublished), cancellationToken))
                continue;

            // Files that were staged for a later version belong to a newer owner.
            foreach (var name in staged.Except(unpublished.Select(file => file.Name)).Where(name => VersionedFile.VersionOf(name) <= _version))
                await store.DeleteAsync($"{_staging}/{name}", cancellationToken);
            return;
        }
    }

    private async Task<HashSet<string>> ListStagedAsync(CancellationToken cancellationToken) =>
        [.. (await store.ListAsync(_staging, cancellationToken)).Select(entry => entry.Name)];

    private async Task<bool> TryPublishAsync(long version, CommitEntry entry, CancellationToken cancellationToken)
    {
        while (true)
        {
            List<StagedFile> taken = [];
            foreach (var files in entry.Files.Chunk(Concurrency))
            {
                var isPublished = await Task.WhenAll(
                    files.Select(file => FileTargets.TryPublishAsync(store, layout, $"{_staging}/{file.Name}", file.Target, cancellationToken))
                );
                taken.AddRange(files.Where((_, index) => !isPublished[index]));
            }

            if (taken.Count == 0)
                break;
            entry = entry.WithNextNames(taken);
            if (!await _entries.TryWriteAsync(++version, entry.ToBytes(), cancellationToken))
                return false;
            foreach (var (file, renamed) in taken.Zip(entry.Files))
                StorageLogMessages.NameTaken(logger, file.Target, renamed.Target);
        }

        (_version, Progress) = (version, entry.Progress);
        return true;
    }
}
