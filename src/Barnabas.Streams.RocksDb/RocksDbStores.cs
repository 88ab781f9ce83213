using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>
/// Keeps stores on disk: a database for each store of a task, below <c>FOLDER/APPLICATION/TASK</c>. A clean stop leaves them for the next start.
/// </summary>
public sealed class RocksDbStores : StoreEngine
{
    private readonly string _folder;

    private RocksDbStores(string folder) => _folder = folder;

    /// <param name="folder">The folder; one for each instance of an application.</param>
    public static RocksDbStores In(string folder)
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        return new RocksDbStores(Path.GetFullPath(folder));
    }

    internal override IEntries Open(string applicationId, string task, string store) =>
        new RocksDbEntries(Path.Combine(_folder, applicationId, task, store), TimeProvider.System);

    // Only what has the shape of a store: the folder may hold other things, such as those of Java's library.
    internal override void Delete(string applicationId)
    {
        var application = Path.Combine(_folder, applicationId);
        var stores = Directory.Exists(application) ? Directory.GetDirectories(application).SelectMany(Directory.GetDirectories) : [];
        foreach (var store in stores.Where(store => File.Exists(Path.Combine(store, StoreFolder.LockName))))
        {
            using var folder = new StoreFolder(store);
            folder.Empty();
        }
    }
}
