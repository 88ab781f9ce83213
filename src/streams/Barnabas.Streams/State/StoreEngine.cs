using Barnabas.Protocol;

namespace Barnabas.Streams.State;

/// <summary>The storage backend for an application's state stores. If no engine is configured, stores are kept in memory.</summary>
public abstract class StoreEngine
{
    internal StoreEngine() { }

    /// <summary>The pool of reusable record cache objects. All stores of this engine share the pool.</summary>
    internal ChangePool ChangePool { get; } = new();

    /// <summary>The names of the stores that the engine has options for.</summary>
    internal virtual IEnumerable<string> ConfiguredStores => [];

    /// <exception cref="StateStoreException">The store cannot be opened.</exception>
    internal abstract IEngineEntries Open(StoreSpec store);

    /// <summary>Deletes the stores of an application. None of them may be open.</summary>
    internal abstract void Delete(string applicationId);

    /// <summary>
    /// Returns the size of the memory that all stores of an application share, in bytes. Excludes the memory of individual stores. Thread-safe.
    /// </summary>
    internal virtual long SharedMemoryBytes(string applicationId) => 0;

    /// <summary>The tasks that have local state, each with the sum of its stores' checkpointed offsets.</summary>
    internal virtual IReadOnlyDictionary<string, long> ListTasks(string applicationId) => new Dictionary<string, long>();

    /// <summary>Deletes the local state of a task if none of its stores was open during the last <paramref name="delay"/>.</summary>
    /// <returns>Whether it was deleted.</returns>
    internal virtual bool DeleteIfUnused(string applicationId, string task, TimeSpan delay) => false;

    /// <summary>Locks the process ID that belongs to the local state, and stores <paramref name="newId"/> if there is none yet.</summary>
    /// <returns>The ID and the lock; null if the state is not persistent or another instance holds the lock.</returns>
    internal virtual (Uuid Id, IDisposable Lock)? LockProcessId(string applicationId, Uuid newId) => null;
}

/// <summary>The parameters that an engine needs to open one store of a task.</summary>
internal sealed record StoreSpec(string ApplicationId, string Task, string Name)
{
    public const long DefaultMemoryBytes = 96 * 1024 * 1024;

    /// <summary>Whether the store cannot be restored from any topic. If so, the engine keeps the store's data even without a checkpoint.</summary>
    public bool IsOnlyCopy { get; init; }

    /// <summary>The memory that the engine may use for all stores of the application together.</summary>
    public long MemoryBytes { get; init; } = DefaultMemoryBytes;
}

/// <summary>The changelog position up to which a store is up to date.</summary>
/// <param name="Offset">The first offset that it lacks.</param>
/// <param name="TopicId">The changelog's topic ID; zero if unknown.</param>
/// <param name="FurtherOffsets">For a global table, the offsets of the partitions after the first.</param>
internal readonly record struct Checkpoint(long Offset, Uuid TopicId = default, long[]? FurtherOffsets = null);

/// <summary>The size of a store. The key count is an estimate, and an engine reports zero for sizes that it does not track.</summary>
internal readonly record struct StoreSize(long Keys, long DiskBytes, long MemoryBytes);

/// <summary>The entries of a store, in the byte order of their keys. Not thread-safe. Failures are <see cref="StateStoreException"/>.</summary>
internal interface IEntries : IDisposable
{
    long Count { get; }

    /// <summary>The size of the store. This is the only member that other threads may use, even after disposal.</summary>
    StoreSize Size { get; }

    /// <summary>The checkpoint that the store was opened with; null to restore it from the start.</summary>
    Checkpoint? Checkpoint { get; }

    bool IsOnDisk { get; }

    /// <summary>All keys in no particular order, if the store has not sorted its keys for range queries yet; otherwise null.</summary>
    IEnumerable<byte[]>? UnsortedKeys => null;

    Entry? Find(ReadOnlySpan<byte> key);

    /// <summary>Sets the value of a key. An entry that was returned for the key earlier may be overwritten.</summary>
    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timestamp);

    void Remove(ReadOnlySpan<byte> key);

    /// <summary>Applies one change of a bulk load, during which the store is not read. A null value removes the key.</summary>
    void Load(ReadOnlySpan<byte> key, BorrowedBytes value, long timestamp)
    {
        if (value.HasValue)
            Put(key, value.Span, timestamp);
        else
            Remove(key);
    }

    /// <summary>The entries between two inclusive bounds; null for no bound. The caller may change the store while it reads them.</summary>
    IReadOnlyList<Entry> Range(byte[]? from, byte[]? to, int limit = int.MaxValue);

    /// <summary>The entries between two inclusive bounds, as of the start of the enumeration. A store on disk does not load them all into memory.</summary>
    IEnumerable<Entry> Snapshot(byte[]? from, byte[]? to) => Range(from, to);

    void Clear();

    /// <summary>Persists the entries with a checkpoint for the next task that opens the store; null erases the checkpoint.</summary>
    void SaveCheckpoint(Checkpoint? checkpoint);

    /// <summary>Called before offsets are committed. Persists a store that has no changelog, and throws if the store failed earlier.</summary>
    void PrepareCommit();
}

/// <summary>The entries as an engine stores them, with the bulk operations that <see cref="SegmentedEntries"/> needs.</summary>
internal interface IEngineEntries : IEntries
{
    /// <summary>The reason why the store's files were deleted when it was opened; null if they were not damaged.</summary>
    string? Damage => null;

    /// <summary>Whether the store has no changelog and was emptied when it was opened, because an earlier version left it incomplete.</summary>
    bool WasStale => false;

    /// <summary>Sets aside a part of the store's memory for <see cref="SegmentFilters"/>, in place of any earlier reservation, and returns its size.</summary>
    int ReserveFilterBytes() => 0;

    /// <summary>Removes the keys from <paramref name="from"/>, inclusive, to <paramref name="end"/>, exclusive.</summary>
    void RemoveRange(byte[] from, byte[] end);

    /// <summary>
    /// Atomically replaces the contents with the entries that <paramref name="fill"/> writes to an empty store. The callback may read this store meanwhile.
    /// </summary>
    void Rewrite(Action<IEngineEntries> fill);
}

internal static class EntryScans
{
    private const int PageSize = 256;

    /// <summary>Reads the entries between two inclusive bounds in pages. Changes that the caller makes beyond the current page are visible.</summary>
    public static IEnumerable<Entry> Scan(this IEntries entries, byte[]? from, byte[]? to)
    {
        while (true)
        {
            var page = entries.Range(from, to, PageSize);
            foreach (var entry in page)
                yield return entry;
            if (page.Count < PageSize)
                yield break;
            from = [.. page[^1].Key, 0];
        }
    }
}
