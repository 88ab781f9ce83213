namespace Barnabas.Server;

/// <summary>Reads tables in the format of fstab(5), and compares paths with their mount points.</summary>
internal static class MountTable
{
    public const string Mounted = "/proc/self/mounts";

    public static bool Contains(string parent, string path) => (path + "/").StartsWith(parent + "/", StringComparison.Ordinal);

    public static IEnumerable<string> MountPoints(string[] table) =>
        from line in table
        let fields = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
        where fields is [[not '#', ..], ['/', _, ..], ..]
        select fields[1].Replace(@"\040", " ", StringComparison.Ordinal).TrimEnd('/');

    // The kernel lists mount points without symbolic links.
    public static string Resolve(string path)
    {
        if (Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(path)) is not { Length: > 0 } parent)
            return path;
        var entry = new DirectoryInfo(Path.Combine(Resolve(parent), Path.GetFileName(Path.TrimEndingDirectorySeparator(path))));
        return entry is { Exists: true, LinkTarget: not null } ? Resolve(entry.ResolveLinkTarget(returnFinalTarget: true)!.FullName) : entry.FullName;
    }

    public static string[]? Read(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : null;
        }
        catch (UnauthorizedAccessException)
        {
            // A hardened host may hide the table from the service user.
            return null;
        }
    }
}
