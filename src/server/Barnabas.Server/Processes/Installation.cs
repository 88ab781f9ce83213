namespace Barnabas.Server.Processes;

/// <summary>Decides whether a node belongs to an installation. Paths are compared in full, after resolving symbolic links.</summary>
/// <param name="home">The installation directory.</param>
/// <param name="launcher">The launcher, which for a .NET tool is an executable outside that directory.</param>
internal sealed class Installation(string home, string launcher)
{
    private const int MaxLinks = 40;

    private static readonly StringComparer PathComparer = OperatingSystem.IsLinux() ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase;

    private readonly string _root = RootOf(home);
    private readonly string _launcher = Resolve(launcher);

    /// <summary>Whether a directory is the installation directory, or the directory of its executable.</summary>
    public bool HasDirectory(string? directory) => Path.IsPathRooted(directory) && PathComparer.Equals(RootOf(directory), _root);

    public bool HasExecutable(string path) =>
        Path.IsPathRooted(path) && (HasDirectory(Path.GetDirectoryName(path)) || PathComparer.Equals(Resolve(path), _launcher));

    /// <summary>Resolves the links in every component of a path. Components that are missing or inaccessible are kept.</summary>
    public static string Resolve(string path)
    {
        var remainingLinks = MaxLinks;
        return Follow(Path.IsPathRooted(path) ? path : Path.GetFullPath(path));

        string Follow(string current)
        {
            current = Path.TrimEndingDirectorySeparator(current);
            if (Path.GetDirectoryName(current) is not { } parent)
                return current;
            parent = Follow(parent);
            current = Path.GetFullPath(Path.Join(parent, Path.GetFileName(current)));
            return new FileInfo(current).LinkTarget is { } target && remainingLinks-- > 0 ? Follow(Path.Combine(parent, target)) : current;
        }
    }

    // A package has its executable in libexec, and a checkout in .build/cli/BUILD.
    private static string RootOf(string directory)
    {
        var parts = Path.TrimEndingDirectorySeparator(directory).Split(Path.DirectorySeparatorChar);
        var depth = parts switch
        {
            [_, .., "libexec"] => 1,
            [_, .., ".build", "cli", _] => 3,
            _ => 0,
        };
        return Resolve(string.Join(Path.DirectorySeparatorChar, parts[..^depth]) + Path.DirectorySeparatorChar);
    }
}
