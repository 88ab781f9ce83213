using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Stores;

internal static class StoreDirectories
{
    /// <summary>Whether a directory or one of its descendants has a file.</summary>
    public static async Task<bool> HasFilesAsync(this IFileStore store, string parent, CancellationToken cancellationToken)
    {
        IReadOnlyList<StoreEntry> entries;
        try
        {
            entries = await store.ListAsync(parent, cancellationToken);
        }
        catch (IOException error) when (error.IsAccessDenied())
        {
            // Another user's directory may contain files.
            return true;
        }

        foreach (var entry in entries)
        {
            // S3 consoles create an empty object with the name of a directory.
            if (entry.IsDirectory ? await store.HasFilesAsync($"{parent}/{entry.Name}", cancellationToken) : entry.Name.Length > 0)
                return true;
        }

        return false;
    }
}
