using Barnabas.Storage;

namespace Barnabas.Tiering.Stores;

/// <inheritdoc cref="RemoteStore.OfDirectory"/>
internal sealed class DirectoryStore(IDisk disk, string root, StorageWorkers workers)
    : RemoteStore(new ObjectStores.DirectoryStore(disk, root, createsRoot: false), 2 * 1024 * 1024, workers);
