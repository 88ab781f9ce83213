using System.Globalization;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>
/// A small value with compare-and-swap, stored as numbered files in one directory. The highest number is current and is never deleted. Older files are
/// deleted if the store permits it, so a stale writer can create an old number again; reads and writes therefore confirm that their number is the highest.
/// </summary>
internal sealed class VersionedFile(IFileStore store, string directory)
{
    private const int Digits = 19;
    private const int PageSize = 1000;

    private long _deletedUpTo;

    public string Directory => directory;

    public static string NameOf(long version) => version.ToString("D19", CultureInfo.InvariantCulture);

    /// <summary>The version that a file name starts with, or null.</summary>
    public static long? VersionOf(string name) =>
        name.Length >= Digits && long.TryParse(name.AsSpan(0, Digits), NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : null;

    /// <summary>Reads the current value; version 0 and null if there is none.</summary>
    public async Task<(long Version, byte[]? Content)> ReadAsync(CancellationToken cancellationToken)
    {
        var version = await FindHighestAsync(0, cancellationToken);
        while (version > 0)
        {
            var content = await store.ReadAsync(PathOf(version), cancellationToken);
            var highest = await FindHighestAsync(version - 1, cancellationToken);
            if (highest == version)
                return (version, content ?? throw new IOException($"{PathOf(version)} appears in the directory listing but cannot be read"));
            version = highest;
        }

        return (0, null);
    }

    /// <summary>Writes a version. It can be called again with the same arguments after a failure.</summary>
    /// <returns>False if another writer has written this version or a later one. A later one may have been based on this content.</returns>
    public async Task<bool> TryWriteAsync(long version, byte[] content, CancellationToken cancellationToken)
    {
        if (!await store.TryCreateAsync(PathOf(version), content, cancellationToken))
        {
            var existing = await store.ReadAsync(PathOf(version), cancellationToken);
            if (existing is null || !existing.AsSpan().SequenceEqual(content))
                return false;
        }

        if (store is IObjectStore objects)
        {
            if (await FindHighestAsync(version - 1, cancellationToken) != version)
                return false;
            // Two versions, in case the previous writer stopped before this step.
            await Task.WhenAll(
                ((long[])[version - 1, version - 2]).Where(older => older > _deletedUpTo).Select(older => objects.DeleteAsync(PathOf(older), cancellationToken))
            );
            _deletedUpTo = version - 1;
            return true;
        }
        var entries = await store.ListAsync(directory, cancellationToken);
        if (Highest(entries) != version)
            return false;
        foreach (var entry in entries.Where(entry => VersionOf(entry.Name) < version))
            await store.DeleteAsync($"{directory}/{entry.Name}", cancellationToken);
        return true;
    }

    // Longer names are the temporary files of TryCreateAsync.
    private static long Highest(IReadOnlyList<StoreEntry> entries) =>
        entries.Where(entry => entry.Name.Length == Digits).Max(entry => VersionOf(entry.Name)) ?? 0;

    // Without the permission to delete, an object store keeps every version, so it is searched instead of listed. Returns 0 if none is above the bound.
    private async Task<long> FindHighestAsync(long above, CancellationToken cancellationToken)
    {
        if (store is not IObjectStore objects)
            return Highest(await store.ListAsync(directory, cancellationToken));
        for (var highest = 0L; ; above = highest)
        {
            var page = await objects.ListAfterAsync(directory, NameOf(above), PageSize, cancellationToken);
            highest = Math.Max(highest, page.Where(name => name.Length == Digits).Max(VersionOf) ?? 0);
            if (page.Count < PageSize || highest <= above)
                return highest;
            var isGrowing = true;
            for (long step = PageSize; step >= PageSize; step = isGrowing ? step * 2 : step / 2)
            {
                if (await objects.ListAfterAsync(directory, NameOf(highest + step), 1, cancellationToken) is [var name] && VersionOf(name) is { } found)
                    highest = found;
                else
                    isGrowing = false;
            }
        }
    }

    private string PathOf(long version) => $"{directory}/{NameOf(version)}";
}
