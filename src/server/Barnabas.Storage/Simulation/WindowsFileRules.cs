namespace Barnabas.Storage.Simulation;

/// <summary>
/// The restrictions of Windows on files that are open with all sharing modes, as <see cref="Disks.PhysicalDisk"/> opens them. Such a file can be renamed,
/// truncated and deleted. It cannot be replaced, and its directories cannot be renamed or deleted. If it is deleted, its name stays in use until it is closed,
/// as on volumes without POSIX delete semantics. Only a memory mapping prevents truncation, and <see cref="IDisk"/> has none. Not thread-safe.
/// </summary>
internal sealed class WindowsFileRules
{
    private readonly List<SimulatedInode> _handles = [];
    private readonly List<(SimulatedDirectoryInode Parent, string Name, SimulatedInode File)> _pendingDeletes = [];

    public void OnOpened(SimulatedInode file) => _handles.Add(file);

    public void OnClosed(SimulatedInode file)
    {
        _handles.Remove(file);
        _pendingDeletes.RemoveAll(pending => !_handles.Contains(pending.File));
    }

    public void OnProcessEnded()
    {
        _handles.Clear();
        _pendingDeletes.Clear();
    }

    public void OnDeletingFile(SimulatedDirectoryInode parent, string name)
    {
        if (IsInUse(parent.Entries[name]))
            _pendingDeletes.Add((parent, name, parent.Entries[name]));
    }

    /// <summary>Checks that an entry can be created under a name, or renamed to it.</summary>
    public void CheckTarget(SimulatedDirectoryInode parent, string name, string path)
    {
        if (_pendingDeletes.Exists(pending => pending.Parent == parent && pending.Name == name))
            throw Denied(path, "a deleted file of that name is still open");
        if (parent.Entries.TryGetValue(name, out var target) && (target is SimulatedDirectoryInode || IsInUse(target)))
            throw Denied(path, "a directory or an open file cannot be replaced");
    }

    /// <summary>Checks that an entry can be renamed or deleted.</summary>
    public void CheckSource(SimulatedInode entry, string path)
    {
        if (entry is SimulatedDirectoryInode && IsInUse(entry))
            throw Denied(path, "the directory contains an open file");
    }

    private static IOException Denied(string path, string reason) => new($"Access to the path '{path}' is denied: {reason}");

    private bool IsInUse(SimulatedInode entry) =>
        entry is SimulatedDirectoryInode directory
            ? directory.Entries.Values.Any(IsInUse) || _pendingDeletes.Exists(pending => pending.Parent == directory)
            : _handles.Contains(entry);
}
