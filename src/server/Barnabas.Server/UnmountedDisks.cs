using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Storage;

namespace Barnabas.Server;

/// <summary>Keeps a node from formatting the empty mount point of a file system that <c>/etc/fstab</c> lists but that is not mounted.</summary>
internal static class UnmountedDisks
{
    private const string Configured = "/etc/fstab";
    public const string Mounted = "/proc/self/mounts";

    /// <exception cref="ConfigException">A directory that would be formatted is on such a file system.</exception>
    public static void Check(BrokerConfig config)
    {
        if (!config.FormatsEmptyDirectories)
            return;
        foreach (var directory in config.LogDirs.Append(config.MetadataLogDir))
        {
            if (
                File.Exists(Path.Combine(directory, LogFileNames.MetaProperties))
                || ReadTable(Configured) is not { } configured
                || ReadTable(Mounted) is not { } mounted
                || FindMissingMount(directory, configured, mounted) is not { } mountPoint
            )
                continue;
            throw new ConfigException(
                $"{directory} is not formatted, because {Configured} lists a file system at {mountPoint} that is not mounted. "
                    + "Mount it. To use the directory without it, format the directory with kafka-storage.sh."
            );
        }
    }

    /// <summary>The mount point that should contain a directory but is not mounted, or null. Both tables have the format of fstab(5).</summary>
    internal static string? FindMissingMount(string directory, string[] configured, string[] mounted)
    {
        var path = Resolve(Path.GetFullPath(directory));
        var nearest = MountPoints(configured).Select(Resolve).Where(point => Contains(point, path)).MaxBy(point => point.Length);

        // A container or an operator may have mounted another file system at or below that point.
        return nearest is null || MountPoints(mounted).Any(point => Contains(nearest, point) && Contains(point, path)) ? null : nearest;
    }

    internal static bool Contains(string parent, string path) => (path + "/").StartsWith(parent + "/", StringComparison.Ordinal);

    internal static IEnumerable<string> MountPoints(string[] table) =>
        from line in table
        let fields = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
        where fields is [[not '#', ..], ['/', _, ..], ..]
        select fields[1].Replace(@"\040", " ", StringComparison.Ordinal).TrimEnd('/');

    // The kernel lists mount points without symbolic links.
    internal static string Resolve(string path)
    {
        if (Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(path)) is not { Length: > 0 } parent)
            return path;
        var entry = new DirectoryInfo(Path.Combine(Resolve(parent), Path.GetFileName(Path.TrimEndingDirectorySeparator(path))));
        return entry is { Exists: true, LinkTarget: not null } ? Resolve(entry.ResolveLinkTarget(returnFinalTarget: true)!.FullName) : entry.FullName;
    }

    internal static string[]? ReadTable(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : null;
        }
        catch (UnauthorizedAccessException)
        {
            // The check is an additional safeguard; a hardened host may hide the table from the service user.
            return null;
        }
    }
}
