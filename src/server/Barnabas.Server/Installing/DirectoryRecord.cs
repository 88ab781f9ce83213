using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server.Container;
using Barnabas.Storage;
using Barnabas.Storage.Disks;

namespace Barnabas.Server.Installing;

/// <summary>A file with the data directories of a node's earlier starts, from which a start notices a directory that is no longer configured.</summary>
/// <param name="node">The configuration of this start.</param>
/// <param name="isService">Whether a removed directory fails the start, as it also does in the container. Otherwise the node starts, as Kafka does.</param>
/// <param name="paths">The file, and any copies of it.</param>
internal sealed class DirectoryRecord(NodeSettings node, bool isService, params string[] paths)
{
    private const string FileName = ".log-dirs";

    private readonly DirectoryRules _rules = new(new HostState(), node);

    /// <summary>
    /// Returns the node's record, or null if it needs none. It has up to two copies: the one that the service's unit names, and one in the metadata directory
    /// if the node has other directories.
    /// </summary>
    public static DirectoryRecord? Of(BrokerConfig config)
    {
        var directories = (config.IsBroker ? config.LogDirs : []).Prepend(config.MetadataLogDir).Select(path => Path.GetFullPath(path)).Distinct().ToList();
        var own = Path.Combine(directories[0], FileName);
        var ofService = Environment.GetEnvironmentVariable("BARNABAS_LOG_DIRS_RECORD") is { Length: > 0 } named ? named : null;
        string[] paths = [.. new[] { ofService, directories.Count > 1 || File.Exists(own) ? own : null }.OfType<string>()];
        var values = new Dictionary<string, string>
        {
            ["log.dirs"] = string.Join(',', directories),
            ["process.roles"] = config.IsBroker ? "broker" : "controller",
        };
        return paths.Length > 0 ? new(new("", values), ofService is not null, paths) : null;
    }

    /// <returns>A warning if this start leaves partitions behind; otherwise null.</returns>
    /// <exception cref="ConfigException">The node must not start without them.</exception>
    public string? Check()
    {
        if (UnlessHung(() => _rules.FindAbandoned(ReadPrevious()).FirstOrDefault()) is not { } abandoned)
            return null;
        var problem = DirectoryRules.DescribeRemoved(abandoned);
        return isService || ContainerHost.OfImage() is not null ? throw new ConfigException(problem) : problem;
    }

    /// <summary>Records this start.</summary>
    /// <returns>A warning if the file cannot be written, which must not keep a node on a full disk from starting; otherwise null.</returns>
    public string? Save()
    {
        try
        {
            if (UnlessHung(() => _rules.RecordOf(ReadPrevious())) is not { } text)
                return null;
            foreach (var path in paths.Where(path => NodeSettings.Find(path)?.ToString() != text))
                new PhysicalDisk().WriteAtomically(path, text);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"Failed to record the data directories: {error.Message}";
        }
    }

    // The directory may have been removed from the configuration because its disk hangs.
    private static string? UnlessHung(Func<string?> read) => Task.Run(read) is var reading && reading.Wait(TimeSpan.FromSeconds(10)) ? reading.Result : null;

    // Save reports a file that cannot be read.
    private NodeSettings? ReadPrevious() => paths.Select(path => HostState.Try(() => NodeSettings.Find(path))).FirstOrDefault(found => found is not null);
}
