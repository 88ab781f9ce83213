using System.Collections.Concurrent;
using System.Text.Json;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Stores;

/// <summary>The users that can access a directory of the connector's state.</summary>
internal enum DirectoryAccess
{
    /// <summary>Any user that can write to the parent directory can add entries. The sticky bit protects each user's entries from other users.</summary>
    Shared,

    /// <summary>Like a data directory.</summary>
    Default,

    /// <summary>Only the owner.</summary>
    Private,
}

/// <summary>Sends a WebHDFS operation and returns the response; null if a GET finds no such path.</summary>
internal delegate Task<byte[]?> HdfsOperation(HttpMethod method, string path, string operation, CancellationToken cancellationToken);

/// <summary>
/// Creates the state directories in HDFS explicitly. If the WebHDFS CREATE operation created them implicitly, they would get the mode of <c>topics.dir</c> but
/// not its sticky bit or its ACL. Thread-safe.
/// </summary>
internal sealed class HdfsDirectories(string user, HdfsOperation send)
{
    private const int StickyAndOwnerBits = 0b1_111_000_000;

    // HDFS allows 32 entries, three of which are mode bits.
    private const int MaxListedAclEntries = 29;

    private readonly ConcurrentDictionary<string, bool> _prepared = new();

    /// <summary>
    /// Creates nested directories, outermost first. Each shared directory that the HDFS user owns gets its parent's current permissions, the first time that it
    /// is prepared.
    /// </summary>
    public async Task PrepareAsync(IReadOnlyList<(string Path, DirectoryAccess Access)> directories, CancellationToken cancellationToken)
    {
        if (directories.Count == 0 || await IsPreparedAsync(directories[^1].Path, cancellationToken))
            return;
        foreach (var (path, access) in directories)
        {
            if (await IsPreparedAsync(path, cancellationToken))
                continue;
            if (access == DirectoryAccess.Shared)
                await ShareAsync(path, cancellationToken);
            else
                await send(HttpMethod.Put, path, access == DirectoryAccess.Private ? "MKDIRS&permission=700" : "MKDIRS", cancellationToken);
            _prepared[path] = true;
        }
    }

    /// <summary>Copies a directory's current group, mode and access ACL to the given subdirectories, if the HDFS user owns them. Creates nothing.</summary>
    /// <exception cref="UnauthorizedAccessException">The user is not a member of that group.</exception>
    public async Task RefreshAsync(string parentPath, IEnumerable<string> children, CancellationToken cancellationToken)
    {
        Status? parent = null;
        foreach (var path in children)
        {
            if (await FindAsync(path, cancellationToken) is not { } directory || directory.Owner != user)
                continue;
            parent ??= await WithAclAsync(parentPath, await FindAsync(parentPath, cancellationToken) ?? throw Deleted(parentPath), cancellationToken);
            if (directory.Group != parent.Group)
                await send(HttpMethod.Put, path, "SETOWNER&group=" + Uri.EscapeDataString(parent.Group), cancellationToken);
            await CopyPermissionsAsync(parent, path, directory, cancellationToken);
        }
    }

    private static string SharedMode(Status parent) => Convert.ToString(parent.Mode | StickyAndOwnerBits, 8);

    private static string ToSymbols(int bits) => $"{((bits & 4) == 0 ? '-' : 'r')}{((bits & 2) == 0 ? '-' : 'w')}{((bits & 1) == 0 ? '-' : 'x')}";

    private async Task<bool> IsPreparedAsync(string path, CancellationToken token) => _prepared.ContainsKey(path) && await FindAsync(path, token) is not null;

    private async Task ShareAsync(string path, CancellationToken cancellationToken)
    {
        var parentPath = StorePaths.Parent(path);
        var parent = await FindOrCreateAsync(parentPath, "MKDIRS", cancellationToken);
        var directory = await FindOrCreateAsync(path, $"MKDIRS&permission={SharedMode(parent)}", cancellationToken);

        // Changing the group can be denied, which must not block a write. Until a refresh changes it, the parent's permissions would favor the wrong group.
        if (directory.Owner != user || directory.Group != parent.Group)
            return;
        await CopyPermissionsAsync(await WithAclAsync(parentPath, parent, cancellationToken), path, directory, cancellationToken);
    }

    private async Task CopyPermissionsAsync(Status parent, string path, Status directory, CancellationToken cancellationToken)
    {
        var isAclStale = (parent.HasAcl || directory.HasAcl) && !parent.Acl.ToHashSet().SetEquals((await WithAclAsync(path, directory, cancellationToken)).Acl);
        if (isAclStale)
            await send(HttpMethod.Put, path, "SETACL&aclspec=" + Uri.EscapeDataString(string.Join(',', parent.Acl)), cancellationToken);
        if (isAclStale || directory.Mode != (parent.Mode | StickyAndOwnerBits))
            await send(HttpMethod.Put, path, $"SETPERMISSION&permission={SharedMode(parent)}", cancellationToken);
    }

    // HDFS reports the entries of the owner, the mask and other users only as mode bits.
    private async Task<Status> WithAclAsync(string path, Status status, CancellationToken cancellationToken)
    {
        List<string> entries = [];
        if (status.HasAcl)
        {
            using var json = JsonDocument.Parse(await send(HttpMethod.Get, path, "GETACLSTATUS", cancellationToken) ?? throw Deleted(path));
            entries.AddRange(
                json.RootElement.GetProperty("AclStatus")
                    .GetProperty("entries")
                    .EnumerateArray()
                    .Select(entry => entry.GetString()!)
                    .Where(entry => !entry.StartsWith("default:", StringComparison.Ordinal))
            );
        }

        if (entries.Count is > 0 and < MaxListedAclEntries && status.Owner != user)
            entries.Insert(0, $"user:{status.Owner}:{ToSymbols(status.Mode >> 6)}");
        if (entries.Count > 0)
            entries.Add($"mask::{ToSymbols(status.Mode >> 3)}");
        entries.AddRange(["user::rwx", $"group::{ToSymbols(status.Mode >> 3)}", $"other::{ToSymbols(status.Mode)}"]);

        // By default, WebHDFS rejects an ACL with other characters in a name.
        var accepted = entries.Where(entry => entry.All(c => char.IsAsciiLetterOrDigit(c) || c is ':' or '.' or '_' or '-'));
        return status with { Acl = [.. accepted.DistinctBy(entry => entry[..entry.LastIndexOf(':')])] };
    }

    private static IOException Deleted(string path) => new($"{path} was deleted during the operation");

    private async Task<Status> FindOrCreateAsync(string path, string create, CancellationToken cancellationToken)
    {
        if (await FindAsync(path, cancellationToken) is { } status)
            return status;
        await send(HttpMethod.Put, path, create, cancellationToken);
        return await FindAsync(path, cancellationToken) ?? throw Deleted(path);
    }

    private async Task<Status?> FindAsync(string path, CancellationToken cancellationToken)
    {
        if (await send(HttpMethod.Get, path, "GETFILESTATUS", cancellationToken) is not { } response)
            return null;
        using var json = JsonDocument.Parse(response);
        var status = json.RootElement.GetProperty("FileStatus");
        return new Status(
            status.GetProperty("owner").GetString()!,
            status.GetProperty("group").GetString()!,
            Convert.ToInt32(status.GetProperty("permission").GetString(), 8),
            status.TryGetProperty("aclBit", out var hasAcl) && hasAcl.GetBoolean()
        );
    }

    private sealed record Status(string Owner, string Group, int Mode, bool HasAcl)
    {
        /// <summary>The access ACL for a subdirectory that the user owns. Empty until it is read.</summary>
        public IReadOnlyList<string> Acl { get; init; } = [];
    }
}
