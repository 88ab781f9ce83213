using System.Globalization;
using System.Numerics;
using Barnabas.Broker.Node;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Formation;

/// <summary>
/// A file outside the log directories which records that a node was formatted. A node that has one can join a cluster, but never creates one: its directories
/// may be empty only because a disk is not mounted, or because <c>log.dirs</c> is mistyped. The file can have copies in several directories. Immutable.
/// </summary>
internal sealed class FormatRecord
{
    private const string Prefix = ".log-dirs-";

    private readonly NodeEnvironment _environment;
    private readonly List<string> _directories;
    private readonly string _metadataDirectory;
    private readonly string _nodeId;
    private readonly List<string> _paths;

    private FormatRecord(BrokerConfig config, NodeEnvironment environment, IEnumerable<string> directories)
    {
        (_environment, _directories) = (environment, [.. directories.Select(Path.GetFullPath)]);
        _metadataDirectory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(config.MetadataLogDir));
        _nodeId = config.NodeId.ToString(CultureInfo.InvariantCulture);

        // Several nodes can keep their records in one directory.
        var hash = _metadataDirectory.Aggregate(0u, (sum, letter) => BitOperations.Crc32C(sum, (ushort)letter));
        _paths = _directories.ConvertAll(directory => Path.Combine(directory, Prefix + hash.ToString("x8", CultureInfo.InvariantCulture)));
    }

    private IDisk Disk => _environment.Disk;

    /// <summary>Returns null for a node that does not format automatically.</summary>
    public static FormatRecord? Of(BrokerConfig config, NodeEnvironment environment) =>
        config.FormatsEmptyDirectories
            ? new(config, environment, config.GetOptionalString("barnabas.membership.dir") is { Length: > 0 } one ? [one] : environment.RecordDirectories)
            : null;

    /// <summary>Writes the record if it has changed. A failure is only logged, because a node must be able to start on a full or read-only disk.</summary>
    public void Save(string clusterId, ILogger logger)
    {
        var text = $"cluster.id={clusterId}\nnode.id={_nodeId}\nlog.dirs={Escape(_metadataDirectory)}\nconfig.file={Escape(_environment.ConfigFile ?? "")}\n";
        foreach (var (directory, path) in _directories.Zip(_paths))
        {
            try
            {
                if (Disk.FileExists(path) && Disk.ReadAllText(path) == text)
                    continue;
                Disk.CreateDurableDirectory(directory);
                Disk.WriteAtomically(path, text);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                FormationLogMessages.RecordNotStored(logger, path, error.Message.TrimEnd('.'));
            }
        }

        static string Escape(string path) => path.Replace(@"\", @"\\", StringComparison.Ordinal);
    }

    /// <summary>Checks that a node with empty directories may create a cluster.</summary>
    /// <exception cref="ConfigException">The node was formatted before.</exception>
    public void ThrowIfFormatted()
    {
        if (_paths.FindAll(Disk.FileExists) is [var path, ..] own)
        {
            var cluster = Read(path).GetValueOrDefault("cluster.id") is { } id ? $"cluster {id}" : "a cluster";
            throw Refusal(
                $"it held the data of {cluster} at the node's last start. If its disk is not mounted, mount it. If the cluster has other controllers, list "
                    + "them in controller.quorum.bootstrap.servers. If the data is lost, restore it (docs/recovery.md)",
                [.. own, .. FindOtherDirectories().Select(other => other.Record)]
            );
        }
        if (FindOtherDirectories() is [var first, ..] others)
            throw Refusal($"this node has its data in {first.Data}. Correct log.dirs, or move the data", others.Select(other => other.Record));
    }

    /// <summary>Finds the directories that this node's properties file named at earlier starts, and that still have data.</summary>
    private List<(string Record, string Data)> FindOtherDirectories() =>
        _environment.ConfigFile is not { } file
            ? []
            :
            [
                .. from directory in _directories.Where(Disk.DirectoryExists)
                from entry in Disk.List(directory)
                where entry.Name.StartsWith(Prefix, StringComparison.Ordinal)
                let path = Path.Combine(directory, entry.Name)
                let values = Read(path)
                where values.GetValueOrDefault("config.file") == file && values.GetValueOrDefault("node.id") == _nodeId
                let data = values.GetValueOrDefault("log.dirs", _metadataDirectory)
                where Disk.FileExists(Path.Combine(data, LogFileNames.MetaProperties))
                select (path, data),
            ];

    // A node's own record counts even if it cannot be read. Other records can belong to other users, or be replaced by their nodes meanwhile.
    private Dictionary<string, string> Read(string path)
    {
        try
        {
            return PropertiesFile.Parse(Disk.ReadAllText(path));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ConfigException)
        {
            return [];
        }
    }

    private ConfigException Refusal(string reason, IEnumerable<string> records)
    {
        var isWindows = OperatingSystem.IsWindows();
        var command = $"{(isWindows ? "del" : "rm")} {string.Join(' ', records.Select(path => ShellText.Quote(path, isWindows)))}";
        var alternative = _environment.Network is { IsImage: true } ? "re-create the container, or " : "";
        return new($"{_metadataDirectory} is empty, but {reason}. To start over with a new, empty cluster, {alternative}run: {command}");
    }
}
