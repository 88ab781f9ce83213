using Barnabas.Configuration.Brokers;
using Barnabas.Server.Installing;

namespace Barnabas.Server;

/// <summary>Recognizes data directories that the operating system deletes, at a reboot or when their files are old.</summary>
internal static class TemporaryDirectories
{
    // On Windows, /tmp is a directory of the current drive, which the system does not clean.
    private static readonly string[] Roots = OperatingSystem.IsWindows() ? [Path.GetTempPath()] : ["/tmp", "/var/tmp", "/dev/shm"];

    /// <summary>Returns a warning if the node keeps data or metadata in a temporary directory; otherwise null.</summary>
    public static string? Describe(BrokerConfig config)
    {
        var directories = (config.IsBroker ? config.LogDirs : []).Prepend(config.MetadataLogDir).Select(path => Path.GetFullPath(path)).Distinct();
        return directories.Where(directory => FindTopLevel(directory) is not null).ToList() is { Count: > 0 } found
            ? $"The node keeps its data in {string.Join(", ", found)}, in a temporary directory that the operating system can delete at a reboot or during "
                + "a periodic cleanup. To keep the data, stop the node, move it to a permanent directory, and set that directory in log.dirs "
                + "(or in metadata.log.dir, dataDir or --data, if that is where it is set)"
            : null;
    }

    /// <summary>
    /// Returns the entry of a temporary directory that contains a resolved path. Returns null if there is none, or if a volume is mounted in it.
    /// </summary>
    internal static string? FindTopLevel(string path, IEnumerable<string> roots, string[] mounted)
    {
        foreach (var root in roots)
        {
            var name = Path.GetRelativePath(root, path).Split(Path.DirectorySeparatorChar)[0];
            if (name == ".." || Path.GetPathRoot(root) != Path.GetPathRoot(path))
                continue;
            var top = name == "." ? root : Path.Combine(root, name);
            return MountTable.MountPoints(mounted).Any(point => point != root && MountTable.Contains(top, point) && MountTable.Contains(point, path))
                ? null
                : top;
        }
        return null;
    }

    private static string? FindTopLevel(string directory) => FindTopLevel(Resolve(directory), Roots.Select(Resolve), MountTable.Read(MountTable.Mounted) ?? []);

    // A failed disk must not keep the node from starting on its other directories.
    private static string Resolve(string path) => Path.TrimEndingDirectorySeparator(HostState.Try(() => MountTable.Resolve(path)) ?? path);
}
