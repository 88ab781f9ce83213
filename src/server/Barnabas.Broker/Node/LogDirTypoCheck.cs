using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>
/// Detects typos in log.dirs before a new node is formatted, by looking for a similarly named sibling directory that has data. A typo would otherwise silently
/// start an empty node.
/// </summary>
internal static class LogDirTypoCheck
{
    private const char ReplacementCharacter = '\uFFFD';

    /// <summary>Warns about a directory that has data and a nearly identical name.</summary>
    /// <exception cref="ConfigException">The names differ only in case or in incorrectly decoded characters.</exception>
    public static void Check(IEnumerable<string> directories, IDisk disk, ILogger logger)
    {
        foreach (var directory in directories)
        {
            var name = Path.GetFileName(directory);
            if (name.Length == 0 || Path.GetDirectoryName(directory) is not { } parent || !disk.DirectoryExists(parent))
                continue;
            var others = Formatted(disk, parent, name);
            if (others.Find(other => IsSame(name, other)) is { } same)
                throw new ConfigException(
                    $"{directory} is not formatted, but {Path.Combine(parent, same)} has data: correct log.dirs, or rename the directory that has data."
                );
            if (UnknownKeys.Nearest(name, others) is { } near)
                BrokerLogMessages.NeighbourHasData(logger, directory, Path.Combine(parent, near));
        }
    }

    private static List<string> Formatted(IDisk disk, string parent, string except)
    {
        var names = new List<string>();
        try
        {
            foreach (var entry in disk.List(parent))
            {
                if (entry.IsDirectory && entry.Name != except && disk.FileExists(Path.Combine(parent, entry.Name, LogFileNames.MetaProperties)))
                    names.Add(entry.Name);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The log directory can be usable even if its parent cannot be listed.
        }

        return names;
    }

    private static bool IsSame(string name, string other)
    {
        if (name.Length != other.Length)
            return false;
        for (var at = 0; at < name.Length; at++)
        {
            if (char.ToUpperInvariant(name[at]) != char.ToUpperInvariant(other[at]) && other[at] != ReplacementCharacter)
                return false;
        }

        return true;
    }
}
