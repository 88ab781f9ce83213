namespace Barnabas.ObjectStores;

/// <summary>Deletes the files of failed writes, which would otherwise fill the store with every retry.</summary>
internal static class FailedWrites
{
    /// <summary>Deletes the file of a failed write.</summary>
    public static Task DeleteAsync(IFileStore store, string path, IOException failure, CancellationToken cancellationToken) =>
        CleanUpAsync(store.DeleteAsync(path, cancellationToken), failure);

    /// <summary>Awaits a cleanup. If that fails too, throws an exception with the message of the write's failure and both causes.</summary>
    public static async Task CleanUpAsync(Task cleanup, IOException failure)
    {
        try
        {
            await cleanup;
        }
        catch (IOException error)
        {
            throw new IOException(failure.Message, new AggregateException(failure, error));
        }
    }
}
