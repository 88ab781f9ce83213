namespace Barnabas.Streams.Running;

/// <summary>Whether a store that has a changelog now still holds rows that were written without one.</summary>
internal enum UnloggedRows
{
    None,

    /// <summary>The store has unlogged rows, and none of them has been copied to the changelog.</summary>
    NotCopied,

    /// <summary>The store has unlogged rows, and some of them may have been copied to the changelog.</summary>
    PartlyCopied,
}

/// <summary>Entries that persist without a changelog. Clearing them resets <see cref="UnloggedRows"/>.</summary>
internal interface IPersistentEntries
{
    UnloggedRows UnloggedRows { get; }

    /// <summary>Persists <see cref="UnloggedRows.PartlyCopied"/>, with the committed input offsets of the task.</summary>
    void BeginCopy(string inputOffsets);

    /// <summary>Whether an unfinished copy began at these input offsets.</summary>
    bool HasCopyBegunAt(string inputOffsets);

    /// <summary>Moves the store's files to a directory that is never cleaned up. The store is then empty and remains usable.</summary>
    /// <returns>That directory.</returns>
    string SetAside();
}

/// <summary>An engine that keeps a directory for each store of each task. Failures are <see cref="State.StateStoreException"/>.</summary>
internal interface IStoreDirectories
{
    /// <summary>The stores that a task has on disk, and whether each has rows that are in no changelog.</summary>
    IReadOnlyList<(string Name, bool IsOnlyCopy)> ListStores(string applicationId, string task);

    /// <summary>Moves a store to another task, unless the store is open or the target task already has a store of that name.</summary>
    bool TryMove(string applicationId, string store, string fromTask, string toTask);
}
