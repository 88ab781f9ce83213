namespace Barnabas.Server.Installing;

/// <summary>The state of a host that the safety rules compare with a configuration. No member changes anything.</summary>
internal interface IHostState
{
    /// <summary>The mount points that <c>/etc/fstab</c> or a mount unit lists, but that are not mounted.</summary>
    IEnumerable<string> MissingMounts { get; }

    /// <summary>Resolves the symbolic links in a path, which need not exist.</summary>
    string Resolve(string path);

    /// <summary>Whether both paths exist and are the same file, also through a link or a bind mount.</summary>
    bool IsSame(string path, string other);

    bool Exists(string path);

    /// <summary>Whether the path exists, but cannot be listed, as on a failed disk.</summary>
    bool IsUnreadable(string directory);

    /// <summary>Lists the paths in a directory, and whether each is a directory that is not a link. The list is empty if it cannot be read.</summary>
    IEnumerable<(string Path, bool IsDirectory)> List(string directory);

    /// <summary>Returns the <c>meta.properties</c> of a directory, or null if it is not formatted. An unreadable file has no values.</summary>
    NodeSettings? ReadIdentity(string directory);

    /// <summary>Returns the ID of a process that has the directory's lock file open, or null.</summary>
    string? FindLockOwner(string directory);

    /// <param name="directory">The metadata directory.</param>
    /// <param name="readsLog">Whether to read the whole log. After a conversion, <c>quorum-state</c> keeps its version until the next election.</param>
    bool HasDynamicQuorum(string directory, bool readsLog);

    bool AcceptsConnections(string address);

    bool ResolvesToLoopback(string host);
}
