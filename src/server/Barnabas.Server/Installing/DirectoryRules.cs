using Barnabas.Storage;

namespace Barnabas.Server.Installing;

/// <summary>The safety rules for a node's data directories. Each method lazily returns the violations, with their remedies.</summary>
/// <param name="host">The disks.</param>
/// <param name="node">The configuration to check.</param>
internal sealed class DirectoryRules(IHostState host, NodeSettings node)
{
    public const string MetadataLog = LogFileNames.ClusterMetadataTopic + "-0";

    private static readonly string[] SystemDirectories = "/ /etc /home /opt /root /run /tmp /usr /usr/local /var /var/lib /var/log /var/tmp".Split(' ');

    private readonly IReadOnlyList<string> _data = node.Directories;

    private IEnumerable<string> Unformatted => _data.Where(path => !IsFormatted(path));

    /// <summary>Returns the cluster ID, or null if the node is not formatted.</summary>
    /// <exception cref="HostException">The metadata directory is unreadable, and must not look unformatted.</exception>
    public string? ReadClusterId() =>
        _data is not [var first, ..] ? null
        : host.IsUnreadable(first) || host.ReadIdentity(first) is { Values.Count: 0 } ? throw new HostException($"Cannot read {first}.")
        : host.ReadIdentity(first)?["cluster.id"] is { Length: > 0 } id ? id
        : null;

    /// <summary>The paths appear in a systemd unit, and the service user becomes the owner of the directories.</summary>
    public IEnumerable<string> CheckPaths(string logs, string home)
    {
        if (_data.Count == 0)
            yield return "The configuration does not set log.dirs.";
        foreach (
            var path in _data.Concat([logs, home]).Where(path => !path.StartsWith('/') || path.AsSpan().ContainsAny("\"'\\%$") || path.Any(char.IsControl))
        )
            yield return $"'{path}' must be an absolute path without line breaks, quotes, backslashes, % or $.";
        foreach (var path in _data.Append(logs))
        {
            if (SystemDirectories.Contains(host.Resolve(path)))
                yield return $"The service user must not own {path}. Choose a subdirectory.";
            foreach (var link in ((string[])[home, "/opt/kafka"]).Where(link => Contains(link, path) && (link == home || host.IsSame(link, home))))
                yield return $"{path} is inside the release, so an upgrade would leave it behind. Move it out of {link}.";
        }
    }

    /// <summary>The node treats a subdirectory such as disk-2 as an unknown partition, and renames it.</summary>
    public IEnumerable<string> CheckNested(string logs) =>
        from parent in _data
        from path in _data.Append(logs)
        where IsPartition(Path.GetRelativePath(host.Resolve(parent), host.Resolve(path)).Split('/')[0])
        select $"{path} is inside the data directory {parent}, where it would be mistaken for a partition. Choose a directory outside it.";

    /// <summary>An unmounted disk looks empty, and mounting it later would hide the records that were written in the meantime.</summary>
    public IEnumerable<string> CheckMounts() =>
        from path in Unformatted
        from point in host.MissingMounts
        where Contains(point, host.Resolve(path)) || Contains(host.Resolve(path), point)
        select $"{point} is a configured mount point for the data directory {path}, but it is not mounted. Mount it, or remove its entry or mount unit.";

    public IEnumerable<string> CheckNodeId()
    {
        if (host.ReadIdentity(_data[0])?["node.id"] is not { Length: > 0 } stored)
            yield return $"{_data[0]} was written in ZooKeeper mode, which Barnabas cannot open. Copy the cluster with barnabas mirror.";
        else if (node.NodeId.Contains("${", StringComparison.Ordinal))
            yield return "The node ID must be a number, because the installer does not resolve config providers.";
        else if (stored != node.NodeId)
            yield return $"This host has the data of node {stored}. Its node_id must not change.";
    }

    /// <summary>The node rejects an unformatted directory only at its next start, after it has been stopped.</summary>
    public IEnumerable<string> CheckAdded(string logs) =>
        from path in Unformatted.Where(path => !host.IsUnreadable(path))
        let quorum = node.Voters.Count == 0 ? " --no-initial-controllers" : ""
        select CheckEmpty(logs).FirstOrDefault()
            ?? $"{path} is not formatted. If its disk is not mounted, mount it. If it is new, run: "
                + $"kafka-storage.sh format --ignore-formatted --cluster-id={ReadClusterId()} --config {node.Path}{quorum}";

    /// <summary>The service user becomes the owner of everything in a data directory, and the node renames subdirectories that look like partitions.</summary>
    public IEnumerable<string> CheckEmpty(string logs)
    {
        foreach (var path in Unformatted.Select(host.Resolve))
        {
            if (Path.GetDirectoryName(path) is { } parent && IsFormatted(parent))
                yield return $"{path} is inside the data directory {parent}. Use that directory, or one outside it.";
            foreach (var inner in Subdirectories(path).SelectMany(child => Subdirectories(child).Prepend(child)).Where(IsFormatted))
                yield return $"{path} contains the data directory {inner}. Use that directory, or one outside {path}.";
            foreach (var file in ForeignFiles(path, host.Resolve(logs)))
                yield return $"{path} is not formatted, but contains other files, such as {file}. Choose an empty directory.";
        }
    }

    /// <summary>Finds a broker that was started with another configuration path. Changing the owner of its files would take its directory offline.</summary>
    public IEnumerable<string> CheckUnused() =>
        from path in _data
        let process = host.FindLockOwner(path)
        where process is not null
        select $"Process {process} is using {path}. Stop it first.";

    /// <summary>Compares the directories with those of an earlier configuration. The node rejects a moved metadata log only at its next start.</summary>
    public IEnumerable<string> CheckChanges(NodeSettings? previous)
    {
        foreach (var old in previous?.Directories.Where(old => IsFormatted(old) && !_data.Any(path => host.IsSame(old, path))) ?? [])
            yield return DescribeRemoved(old);
        if (previous?.Directories is [var first, ..] && host.Exists(Path.Combine(first, MetadataLog)) && !host.IsSame(first, _data[0]))
        {
            yield return $"The node's metadata log is in {first}, but the new configuration expects it in {_data[0]}. "
                + $"List {first} first in log.dirs (the playbook's variable data), or set metadata.log.dir to it. "
                + "To change its disk, stop the node, copy the whole directory, and mount the new disk at the same path. "
                + $"Do not move only {MetadataLog}: a dynamic quorum identifies the node by its directory ID.";
        }
    }

    /// <summary>Returns the directories whose partitions, or a controller's metadata log, a start would leave behind. A copy counts as the original.</summary>
    public IEnumerable<string> FindAbandoned(NodeSettings? previous) =>
        from old in previous?.Directories.Except(_data) ?? []
        let id = host.ReadIdentity(old)?["directory.id"]
        where id is { Length: > 0 } && !_data.Any(path => host.ReadIdentity(path)?["directory.id"] == id)
        where
            Subdirectories(old)
                .Select(path => Path.GetFileName(path))
                .Any(name => name == MetadataLog ? node["process.roles"] == "controller" : IsPartition(name))
        select old;

    /// <summary>The record of a start. An earlier directory stays on record while it is formatted, because a start without it may be a mistake.</summary>
    public string RecordOf(NodeSettings? previous) =>
        $"log.dirs={string.Join(',', _data.Union(previous?.Directories.Except(_data).Where(IsFormatted) ?? [])).Replace(@"\", @"\\", StringComparison.Ordinal)}\n";

    public static string DescribeRemoved(string directory) =>
        $"The node has data in {directory}, which the new configuration does not list. Correct log.dirs (the playbook's variable data). "
        + "To abandon that directory, stop the node and rename its meta.properties, or unmount its disk.";

    private static bool Contains(string parent, string path) => (path + "/").StartsWith(parent + "/", StringComparison.Ordinal);

    private static bool IsPartition(string name) => name.LastIndexOf('-') is > 0 and var dash && uint.TryParse(name.AsSpan(dash + 1), out _);

    private bool IsFormatted(string directory) => host.ReadIdentity(directory) is not null;

    private IEnumerable<string> Subdirectories(string directory) => host.List(directory).Where(entry => entry.IsDirectory).Select(entry => entry.Path);

    // An interrupted format leaves a checkpoint and temporary files.
    private IEnumerable<string> ForeignFiles(string directory, string logs) =>
        from entry in host.List(directory)
        let name = Path.GetFileName(entry.Path)
        where name is not (['.', ..] or "lost+found" or "meta.properties.tmp") && entry.Path != logs
        where !name.StartsWith("bootstrap.checkpoint", StringComparison.Ordinal) && !name.Contains("-0000000000.checkpoint", StringComparison.Ordinal)
        from file in entry.IsDirectory ? ForeignFiles(entry.Path, logs) : [entry.Path]
        select file;
}
