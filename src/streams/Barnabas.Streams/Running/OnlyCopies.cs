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

    /// <summary>
    /// Records on disk that the rows are being copied to the changelog (<see cref="UnloggedRows.PartlyCopied"/>). The task's committed input offsets are stored
    /// too, so that a restart can detect whether another instance has run the task since.
    /// </summary>
    void BeginCopy(string inputOffsets);

    /// <summary>Whether <see cref="BeginCopy"/> was called with these input offsets, and that copy has not finished.</summary>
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
