using System.Collections.Concurrent;
using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>
/// Publishes the files of one Kafka partition exactly once. A commit first stages the files, under unique names or as <see cref="ObjectUploads"/>. It then
/// writes a log entry with the file names and the next offset, using compare-and-swap. Finally, it publishes the files. Writing the entry is the commit point.
/// A new owner of the partition completes the last entry, and fences the previous owner by writing an entry of its own. A file is published only at a path
/// that an entry names; if that path is taken, another entry names another path. Replayed records need not produce the same files. Not thread-safe, except
/// for concurrent staging.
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
            await PublishUploadsAsync(last, cancellationToken);
            var staged = await ListStagedAsync(cancellationToken);
            var unpublished = last with { Files = [.. last.Files.Where(file => staged.Contains(file.Name))] };
            if (await TryPublishAsync(version, unpublished, restage: null, cancellationToken))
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
        if (store is IObjectStore objects)
        {
            var first = new StagedFile(StorePaths.UniqueName(), stem, Progress.Generation, firstOffset, extension);
            var file = await ObjectUploads.StageAsync(objects, first, content, cancellationToken);
            if (file.Copy > 0)
                StorageLogMessages.NameTaken(logger, first.Target, file.Target);
            return file;
        }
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
    /// <param name="entry">The entry.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <param name="restage">Stages a file again, because an upload cannot be renamed. Returns null if it cannot.</param>
    /// <returns>
    /// False if the log has a later entry, usually another task's, or if a file is lost. Only a new claim shows which records were committed.
    /// </returns>
    public async Task<bool> TryCommitAsync(CommitEntry entry, CancellationToken cancellationToken, Func<StagedFile, Task<StagedFile?>>? restage = null) =>
        await _entries.TryWriteAsync(_version + 1, entry.ToBytes(), cancellationToken)
        && await TryPublishAsync(_version + 1, entry, restage, cancellationToken);

    private async Task ClaimAsync(Func<Progress?, Task<Progress>> resume, bool discardsReplayedFiles, CancellationToken cancellationToken)
    {
        while (true)
        {
            (_version, var content) = await _entries.ReadAsync(cancellationToken);
            var last = content is null ? null : CommitEntry.Parse(content, layout);
            if (content is not null && last is null)
                StorageLogMessages.CommitLogDamaged(logger, _entries.Directory);
            var staged = await ListStagedAsync(cancellationToken);
            // The group's offset is behind an interrupted commit, so the records of a lost upload are consumed again.
            var lost = last is null ? [] : await PublishUploadsAsync(last, cancellationToken, discardsReplayedFiles ? await resume(last.Progress) : null);
            var stored = lost.Count == 0 ? last?.Progress : last!.Progress.RewoundTo(lost.Min(file => file.FirstOffset));
            var progress = await resume(stored);
            var unpublished = last?.Files.Where(file => staged.Contains(file.Name) && !(discardsReplayedFiles && progress.Replays(file))).ToList() ?? [];
            if (!await TryCommitAsync(new CommitEntry(StorePaths.UniqueName(), progress, unpublished), cancellationToken))
                continue;

            // Files that were staged for a later version belong to a newer owner.
            foreach (var name in staged.Except(unpublished.Select(file => file.Name)).Where(name => VersionedFile.VersionOf(name) <= _version))
                await store.DeleteAsync($"{_staging}/{name}", cancellationToken);
            return;
        }
    }

    /// <summary>Completes the uploads of an entry, except those whose records are replayed after a rewind. Returns the ones that are lost.</summary>
    private async Task<List<StagedFile>> PublishUploadsAsync(CommitEntry entry, CancellationToken cancellationToken, Progress? rewound = null)
    {
        if (store is not IObjectStore objects)
            return [];
        var uploads = entry.Files.Where(file => file.Upload is not null).ToLookup(file => rewound?.Replays(file) == true);
        foreach (var replayed in uploads[true])
            await ObjectUploads.AbortAsync(objects, replayed, cancellationToken);
        return await PublishFilesAsync(uploads[false], cancellationToken);
    }

    /// <summary>Returns the files that could not be published at their targets.</summary>
    private async Task<List<StagedFile>> PublishFilesAsync(IEnumerable<StagedFile> all, CancellationToken cancellationToken)
    {
        List<StagedFile> taken = [];
        foreach (var files in all.Chunk(Concurrency))
        {
            var isPublished = await Task.WhenAll(
                files.Select(file =>
                    file.Upload is not null && store is IObjectStore objects
                        ? ObjectUploads.TryPublishAsync(objects, file, cancellationToken)
                        : FileTargets.TryPublishAsync(store, layout, $"{_staging}/{file.Name}", file.Target, cancellationToken)
                )
            );
            taken.AddRange(files.Where((_, index) => !isPublished[index]));
        }
        return taken;
    }

    private async Task<HashSet<string>> ListStagedAsync(CancellationToken cancellationToken) =>
        [.. (await store.ListAsync(_staging, cancellationToken)).Select(entry => entry.Name)];

    private async Task<bool> TryPublishAsync(long version, CommitEntry entry, Func<StagedFile, Task<StagedFile?>>? restage, CancellationToken cancellationToken)
    {
        while (await PublishFilesAsync(entry.Files, cancellationToken) is { Count: > 0 } taken)
        {
            List<StagedFile> renamed = [];
            foreach (var file in taken)
            {
                if (
                    (
                        file.Upload is null ? file.WithNextName()
                        : restage is null ? null
                        : await restage(file)
                    )
                    is not { } next
                )
                    return false;
                renamed.Add(next);
            }
            entry = entry.WithNewNames(taken, renamed);
            if (!await _entries.TryWriteAsync(++version, entry.ToBytes(), cancellationToken))
                return false;
            foreach (var (file, next) in taken.Zip(renamed).Where(pair => pair.First.Upload is null))
                StorageLogMessages.NameTaken(logger, file.Target, next.Target);
        }
        (_version, Progress) = (version, entry.Progress);
        return true;
    }
}
