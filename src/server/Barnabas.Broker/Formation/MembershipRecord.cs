using System.Globalization;
using System.Numerics;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Storage;

namespace Barnabas.Broker.Formation;

/// <summary>
/// A file that records that this controller belongs to a multi-node cluster. The file is stored outside the log directories, so it survives when a disk is
/// replaced or unmounted. It prevents the node from creating a second cluster while the other nodes are down.
/// </summary>
/// <param name="Path">The file.</param>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Controllers">The addresses of the other controllers; empty if the other nodes are all brokers.</param>
internal sealed record MembershipRecord(string Path, string ClusterId, IReadOnlyList<(string Host, int Port)> Controllers)
{
    /// <summary>
    /// Returns the path of the node's membership file, or null if the node keeps none. The file name is derived from the node id and the metadata
    /// directory, so that several nodes can keep their files in one directory.
    /// </summary>
    public static string? PathOf(BrokerConfig config)
    {
        if (!config.IsController || !config.FormatsEmptyDirectories || config.GetOptionalString("barnabas.membership.dir") is not { Length: > 0 } directory)
            return null;
        var name = string.Create(CultureInfo.InvariantCulture, $"node-{config.NodeId}-{HashMetadataPath(config)}.membership");
        return System.IO.Path.GetFullPath(System.IO.Path.Combine(directory, name));
    }

    /// <summary>Returns a short text for file names that identifies the node's metadata directory.</summary>
    public static string HashMetadataPath(BrokerConfig config)
    {
        var hash = 0u;
        foreach (var letter in System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(config.MetadataLogDir)))
            hash = BitOperations.Crc32C(hash, (ushort)letter);
        return hash.ToString("x8", CultureInfo.InvariantCulture);
    }

    /// <returns>Null if there is no record.</returns>
    /// <exception cref="ConfigException">The file cannot be read.</exception>
    public static MembershipRecord? Read(BrokerConfig config, IDisk disk)
    {
        if (PathOf(config) is not { } path || !disk.FileExists(path))
            return null;
        try
        {
            var values = PropertiesFile.Parse(disk.ReadAllText(path));
            var controllers = values.GetValueOrDefault("controllers", "").Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ParseAddress);
            return new(path, values.GetValueOrDefault("cluster.id") ?? throw new FormatException("cluster.id is missing"), [.. controllers]);
        }
        catch (Exception error) when (error is IOException or FormatException or ConfigException)
        {
            throw new ConfigException(
                $"Failed to read {path}, which records this node's cluster: {error.Message.TrimEnd('.')}. Delete it if this node is new."
            );
        }
    }

    /// <summary>The content of the file.</summary>
    public string ToText() =>
        "# Keeps this node from creating a second cluster if its log directories are empty.\n"
        + $"cluster.id={ClusterId}\ncontrollers={string.Join(',', Controllers.Select(FormatAddress))}\n";

    /// <summary>
    /// Returns a message that explains why this membership record prevents the node from formatting its storage, and what the operator can do.
    /// </summary>
    public string Explain(PreviousCluster? previous) =>
        $"This node belongs to cluster {ClusterId}, which has other nodes. If its disk is not mounted, mount it. "
        + $"To abandon that cluster and create a new one, delete {Path}{(previous is null ? "" : $" and {previous.RecordPath},")} and restart the node";

    public static string FormatAddress((string Host, int Port) address) => HostAndPort.Join(address.Host, address.Port);

    private static (string Host, int Port) ParseAddress(string text) =>
        HostAndPort.TrySplit(text, out var host, out var digits) && ushort.TryParse(digits, CultureInfo.InvariantCulture, out var port)
            ? (host, port)
            : throw new FormatException($"{text} is not host:port");
}
