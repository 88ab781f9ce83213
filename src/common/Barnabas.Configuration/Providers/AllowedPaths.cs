using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Providers;

/// <summary>The paths that a config provider may read (KIP-993). Without a list, all paths are allowed. Immutable.</summary>
internal sealed class AllowedPaths
{
    /// <summary>The name of the config provider parameter that lists the allowed paths.</summary>
    public const string Parameter = "allowed.paths";

    private readonly string _key;
    private readonly IReadOnlyList<string>? _paths;

    private AllowedPaths(string key, IReadOnlyList<string>? paths)
    {
        _key = key;
        _paths = paths;
    }

    /// <summary>Reads a list of paths.</summary>
    /// <param name="key">The configuration key, for error messages.</param>
    /// <param name="value">Comma-separated paths. Null or empty allows all paths.</param>
    /// <exception cref="ConfigException">A path is not absolute or does not exist.</exception>
    public static AllowedPaths Parse(string key, string? value)
    {
        if (string.IsNullOrEmpty(value))
            return new AllowedPaths(key, null);
        var paths = new List<string>();
        foreach (var path in ConfigValue.SplitList(value))
        {
            if (!Path.IsPathRooted(path) || !Path.Exists(path))
                throw new ConfigException($"Path {path} is not valid. The path should be absolute and exist");
            paths.Add(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        }

        return new AllowedPaths(key, paths);
    }

    /// <summary>Normalizes a path, resolving <c>..</c>, and checks that it is allowed.</summary>
    /// <exception cref="ConfigException">The path is not allowed.</exception>
    public string Check(string path)
    {
        var full = Path.GetFullPath(path);
        return _paths is null || _paths.Any(allowed => full == allowed || full.StartsWith(allowed + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            ? full
            : throw new ConfigException($"The path {path} is not allowed to be accessed: it is outside {_key}.");
    }
}
