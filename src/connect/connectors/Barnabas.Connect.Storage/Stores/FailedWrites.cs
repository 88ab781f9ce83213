namespace Barnabas.Connect.Storage.Stores;

/// <summary>Deletes the files of failed writes, which would otherwise fill the store with every retry.</summary>
internal static class FailedWrites
{
    /// <summary>Deletes the file. If that fails too, throws an exception with the message of the write's failure and both causes.</summary>
    public static async Task DeleteAsync(IFileStore store, string path, IOException failure, CancellationToken cancellationToken)
    {
        try
        {
            await store.DeleteAsync(path, cancellationToken);
        }
        catch (IOException error)
        {
            throw new IOException(failure.Message, new AggregateException(failure, error));
        }
    }
}
