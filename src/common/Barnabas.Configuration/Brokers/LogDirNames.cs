namespace Barnabas.Configuration.Brokers;

/// <summary>
/// Detects log directory paths that are probably mistakes. Properties files keep quotes and trailing comments in a value, and do not expand <c>~</c> or shell
/// variables. Formatting such a path would start an empty node instead of using the existing data.
/// </summary>
public static class LogDirNames
{
    /// <summary>Rejects suspicious paths, unless the directory is already formatted.</summary>
    /// <param name="config">The node's configuration.</param>
    /// <param name="isFormatted">Returns whether a directory is formatted.</param>
    /// <exception cref="ConfigException">A path is suspicious. The message includes the key and the value.</exception>
    public static void Check(BrokerConfig config, Func<string, bool> isFormatted)
    {
        ArgumentNullException.ThrowIfNull(config);
        ArgumentNullException.ThrowIfNull(isFormatted);
        foreach (var directory in config.LogDirs.Append(config.MetadataLogDir).Distinct())
        {
            if (FindProblem(directory) is { } doubt && !isFormatted(directory))
                throw new ConfigException(
                    $"{KeyOf(config, directory)}={directory}: {doubt}, and this directory is not formatted. "
                        + $"Correct the value, or format it with kafka-storage.sh if the path is intended."
                );
        }
    }

    private static string? FindProblem(string directory) =>
        directory switch
        {
            ['"' or '\'', ..] or [.., '"' or '\''] => "quotes are part of the value",
            ['~', ..] or ['$', ..] => "~ and shell variables are not expanded",
            _ when directory.Contains(" #", StringComparison.Ordinal) || directory.Contains("\t#", StringComparison.Ordinal) =>
                "a trailing comment is part of the value",
            _ => null,
        };

    private static string KeyOf(BrokerConfig config, string directory) =>
        !config.LogDirs.Contains(directory) ? "metadata.log.dir"
        : config.Get("log.dirs") is null ? "log.dir"
        : "log.dirs";
}
