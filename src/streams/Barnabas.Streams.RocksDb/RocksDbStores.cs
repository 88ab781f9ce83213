using System.Text;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;
using RocksDbSharp;

namespace Barnabas.Streams;

/// <summary>Keeps state stores on disk, as one RocksDB database per store and task under <c>FOLDER/APPLICATION/TASK</c>. Thread-safe.</summary>
public sealed class RocksDbStores : StoreEngine, IStoreDirectories
{
    private readonly string _folder;
    private readonly RocksDbOptions _options;
    private readonly Dictionary<(string ApplicationId, long Bytes), RocksDbBudget> _budgets = [];

    private RocksDbStores(string folder, RocksDbOptions options) => (_folder, _options) = (folder, options);

    private static TimeProvider Time => TimeProvider.System;

    /// <param name="folder">The state directory. Each instance of an application needs its own.</param>
    public static RocksDbStores In(string folder) => In(folder, new());

    /// <param name="folder">The state directory. Each instance of an application needs its own.</param>
    /// <param name="options">Changes to the RocksDB options.</param>
    /// <exception cref="ConfigException">RocksDB rejects an option.</exception>
    public static RocksDbStores In(string folder, RocksDbOptions options)
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        ArgumentNullException.ThrowIfNull(options);
        foreach (var text in options.PerStore.Values.Prepend(options.AllStores).OfType<string>())
        {
            try
            {
                RocksDbBudget.With(new DbOptions(), text);
            }
            catch (RocksDbException error)
            {
                throw new ConfigException($"Invalid RocksDB options \"{text}\": {error.Message}");
            }
        }
        return new RocksDbStores(Path.GetFullPath(folder), options);
    }

    internal override IEnumerable<string> ConfiguredStores => _options.PerStore.Keys;

    internal override IEngineEntries Open(StoreSpec store)
    {
        var root = Path.Combine(_folder, store.ApplicationId, store.Task, store.Name);
        try
        {
            var budget = BudgetOf(store);
            var options = budget.OptionsWith(_options.AllStores, _options.PerStore.GetValueOrDefault(store.Name));
            return new RocksDbEntries(new StoreFolder(root, Time), options, budget, store.IsOnlyCopy);
        }
        catch (Exception error) when (error is not StateStoreException)
        {
            throw new StateStoreException($"Failed to open the state store in {root}: {error.Message}", error);
        }
    }

    internal override void Delete(string applicationId)
    {
        foreach (var store in TasksOf(applicationId).SelectMany(StoresOf))
        {
            using var folder = new StoreFolder(store, Time);
            folder.Delete();
        }
    }

    internal override long SharedMemoryBytes(string applicationId)
    {
        lock (_budgets)
            return _budgets.Where(budget => budget.Key.ApplicationId == applicationId).Sum(budget => budget.Value.BlockCacheBytes);
    }

    internal override IReadOnlyDictionary<string, long> ListTasks(string applicationId) =>
        Guard(applicationId, () =>
            TasksOf(applicationId)
                .Select(task => (Name: Path.GetFileName(task), Stores: StoresOf(task)))
                .Where(task => task.Stores.Count > 0)
                .ToDictionary(task => task.Name, task => task.Stores.Sum(store => StoreFolder.ReadCheckpoint(store, Time)?.Offset ?? 0))
        );

    internal override bool DeleteIfUnused(string applicationId, string task, TimeSpan delay) => Guard(applicationId, () =>
        {
            var locked = new List<StoreFolder>();
            try
            {
                foreach (var store in StoresOf(Path.Combine(_folder, applicationId, task)))
                    locked.Add(new(store, Time, waits: false));
                if (locked.Count == 0 || locked.Exists(store => Time.GetUtcNow() - store.LastUsed < delay))
                    return false;
                foreach (var store in locked)
                    store.Delete();
                return true;
            }
            catch (StoreInUseException)
            {
                return false;
            }
            finally
            {
                foreach (var store in locked)
                    store.Dispose();
            }
        });

    internal override (Uuid Id, IDisposable Lock)? LockProcessId(string applicationId, Uuid newId) => Guard<(Uuid, IDisposable)?>(applicationId, () =>
        {
            var path = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, applicationId)).FullName, "process-id");
            FileStream? file = null;
            try
            {
                file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
                return (ReadOrWriteId(file, newId), file);
            }
            catch (IOException) when (file is null && File.Exists(path))
            {
                return null;
            }
            catch
            {
                file?.Dispose();
                throw;
            }
        });

    IReadOnlyList<(string Name, bool IsOnlyCopy)> IStoreDirectories.ListStores(string applicationId, string task) =>
        Guard(applicationId, () =>
            StoresOf(Path.Combine(_folder, applicationId, task)).ConvertAll(store => (Path.GetFileName(store), StoreFolder.HasUnloggedMarker(store)))
        );

    bool IStoreDirectories.TryMove(string applicationId, string store, string fromTask, string toTask) => Guard(applicationId, () =>
        {
            var target = Path.Combine(_folder, applicationId, toTask, store);
            if (Directory.Exists(target))
                return false;
            try
            {
                using var folder = new StoreFolder(Path.Combine(_folder, applicationId, fromTask, store), Time, waits: false);
                folder.MoveTo(target);
                return true;
            }
            catch (StoreInUseException)
            {
                return false;
            }
        });

    // A copied directory gets a new ID: the ID is part of transactional.id, so two instances with the same one would fence each other.
    private static Uuid ReadOrWriteId(FileStream file, Uuid newId)
    {
        var owner = $"{Environment.MachineName} {file.Name}";
        using var reader = new StreamReader(file, leaveOpen: true);
        if (Uuid.TryParse(reader.ReadLine(), out var id) && reader.ReadToEnd() == owner)
            return id;
        file.SetLength(0);
        file.Write(Encoding.UTF8.GetBytes($"{newId}\n{owner}"));
        file.Flush(flushToDisk: true);
        return newId;
    }

    // Only directories that look like stores: the state directory may hold other files, such as those of Java's library.
    private static List<string> StoresOf(string task) =>
        Directory.Exists(task) ? [.. Directory.GetDirectories(task).Where(store => File.Exists(Path.Combine(store, StoreFolder.LockName)))] : [];

    private string[] TasksOf(string applicationId) =>
        Path.Combine(_folder, applicationId) is var path && Directory.Exists(path) ? Directory.GetDirectories(path) : [];

    private RocksDbBudget BudgetOf(StoreSpec store)
    {
        var key = (store.ApplicationId, store.MemoryBytes);
        lock (_budgets)
            return _budgets.TryGetValue(key, out var budget) ? budget : _budgets[key] = new(store.MemoryBytes);
    }

    private T Guard<T>(string applicationId, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StateStoreException($"Failed to access the state directory {Path.Combine(_folder, applicationId)}: {error.Message}", error);
        }
    }
}

/// <summary>
/// Changes to the options of the RocksDB databases, like Java's <c>rocksdb.config.setter</c>. Each is an option string in RocksDB's own syntax, such as
/// <c>compression=kZSTD;max_open_files=500;block_based_table_factory={block_size=16384}</c>.
/// </summary>
public sealed record RocksDbOptions
{
    /// <summary>The options of every store; null to use the defaults.</summary>
    public string? AllStores { get; init; }

    /// <summary>The options of single stores, by store name. They are applied after <see cref="AllStores"/>.</summary>
    public IReadOnlyDictionary<string, string> PerStore { get; init; } = new Dictionary<string, string>();
}
