namespace Barnabas.Streams.State;

/// <summary>Where stores keep their entries: in memory, unless the application is given another one.</summary>
public abstract class StoreEngine
{
    internal StoreEngine()
    {
    }

    /// <summary>Opens a store of a task.</summary>
    /// <param name="applicationId">The application.</param>
    /// <param name="task">The task.</param>
    /// <param name="store">The store.</param>
    internal abstract IEntries Open(string applicationId, string task, string store);

    /// <summary>Deletes the stores of an application, none of which is open.</summary>
    internal abstract void Delete(string applicationId);
}

/// <summary>The entries of a store, sorted by their keys' bytes. For one thread.</summary>
internal interface IEntries : IDisposable
{
    long Count { get; }

    /// <summary>Where its changelog goes on with what is not in it yet; null to begin with the first change.</summary>
    long? Checkpoint { get; }

    /// <summary>The keys of all entries, in any order.</summary>
    IEnumerable<byte[]> Keys { get; }

    /// <summary>Whether a range is found without putting all entries in order first.</summary>
    bool IsSorted => true;

    Entry? Find(ReadOnlySpan<byte> key);

    /// <summary>Sets the value of a key; an entry that was found for it before may be overwritten.</summary>
    /// <returns>Whether the key may be a new one.</returns>
    bool Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timestamp);

    void Remove(ReadOnlySpan<byte> key);

    /// <summary>Takes one of many changes, between which nothing is looked up; without a value it removes the key.</summary>
    void Load(ReadOnlySpan<byte> key, LentBytes value, long timestamp)
    {
        if (value.IsThere) Put(key, value.Span, timestamp);
        else Remove(key);
    }

    /// <summary>The first entry from one key to another, both included.</summary>
    Entry? First(byte[] from, byte[] to);

    /// <summary>The entries from one key to another, both included; null for no bound. Whoever reads them may add and remove others.</summary>
    IReadOnlyList<Entry> Range(byte[]? from, byte[]? to, int limit = int.MaxValue);

    /// <summary>Forgets all of them.</summary>
    void Clear();

    /// <summary>Keeps them for the next time, complete up to an offset of their changelog; null takes that back.</summary>
    void Keep(long? checkpoint);
}
