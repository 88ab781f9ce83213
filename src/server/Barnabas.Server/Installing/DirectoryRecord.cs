using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server.Container;
using Barnabas.Storage;
using Barnabas.Storage.Disks;

namespace Barnabas.Server.Installing;

/// <summary>A file with the data directories of a node's earlier starts, from which a start notices a directory that is no longer configured.</summary>
/// <param name="path">The file.</param>
/// <param name="node">The configuration of this start.</param>
/// <param name="isService">Whether such a directory fails the start, as it also does in the container. Otherwise the node starts, as Kafka does.</param>
internal sealed class DirectoryRecord(string path, NodeSettings node, bool isService)
{
    private readonly DirectoryRules _rules = new(new HostState(), node);
    private readonly NodeSettings? _previous = NodeSettings.Find(path);

    /// <summary>Returns the record that the service's unit names, or the one in the metadata directory. A node with only that directory needs none.</summary>
    public static DirectoryRecord? Of(BrokerConfig config)
    {
        var directories = config.LogDirs.Prepend(config.MetadataLogDir).Select(directory => Path.GetFullPath(directory)).Distinct().ToList();
        var ofService = Environment.GetEnvironmentVariable("BARNABAS_LOG_DIRS_RECORD") is { Length: > 0 } named ? named : null;
        var path = ofService ?? Path.Combine(directories[0], ".log-dirs");
        return config.IsBroker && (ofService is not null || directories.Count > 1 || File.Exists(path))
            ? new(path, new("", new Dictionary<string, string> { ["log.dirs"] = string.Join(',', directories) }), ofService is not null)
            : null;
    }

    /// <returns>A warning if this start leaves partitions behind; otherwise null.</returns>
    /// <exception cref="ConfigException">The node must not start without them.</exception>
    public string? Check()
    {
        var image = ContainerHost.OfImage();
        if (UnlessHung(() => _rules.FindAbandoned(_previous).FirstOrDefault(directory => image?.Ignores(directory) != true)) is not { } abandoned)
            return null;
        var problem = DirectoryRules.DescribeRemoved(abandoned) + (image is null ? "" : $" To start anyway, set {ContainerHost.IgnoreVariable}={abandoned}");
        return isService || image is not null ? throw new ConfigException(problem) : problem;
    }

    /// <summary>Records this start.</summary>
    /// <returns>A warning if the file cannot be written, which must not keep a node on a full disk from starting; otherwise null.</returns>
    public string? Save()
    {
        try
        {
            if (UnlessHung(() => _rules.RecordOf(_previous)) is { } text && text != _previous?.ToString())
                new PhysicalDisk().WriteAtomically(path, text);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"Failed to record the data directories in {path}: {error.Message}";
        }
    }

    // The directory may have been removed from the configuration because its disk hangs.
    private static string? UnlessHung(Func<string?> read) => Task.Run(read) is var reading && reading.Wait(TimeSpan.FromSeconds(10)) ? reading.Result : null;
}
