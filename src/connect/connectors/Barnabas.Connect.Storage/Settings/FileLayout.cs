using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Storage.Buffering;
using Barnabas.Connect.Storage.Partitioning;
using Barnabas.Connect.Storage.Stores;
using Barnabas.ObjectStores;
using Barnabas.Protocol;

namespace Barnabas.Connect.Storage.Settings;

/// <summary>The paths of data files and of the connector's own state.</summary>
/// <param name="TopicsDirectory">The parent of the topics' directories; may be empty.</param>
/// <param name="Delimiter">Separates the parts of a file name.</param>
/// <param name="OffsetWidth">The minimum number of digits of an offset.</param>
/// <param name="NamesLastOffset">Whether a file name has the last offset as well as the first.</param>
internal sealed record FileLayout(string TopicsDirectory, string Delimiter, int OffsetWidth, bool NamesLastOffset)
{
    // Spark, Hive and pyarrow ignore names that start with an underscore.
    private const string StateDirectory = "_barnabas";

    // S3 allows keys of 1,024 bytes, and a file name has up to 255.
    private const int MaxDirectoryBytes = 768;

    // Leaves space for a copy number, which is chosen after the commit point.
    private const int MaxFileNameBytes = PathSegments.MaxBytes - 4;

    /// <summary>The parent of all state.</summary>
    public string StateRoot => StorePaths.Join(TopicsDirectory, StateDirectory);

    /// <summary>The parent of all connectors' commit directories.</summary>
    public string CommitsDirectory => StorePaths.Join(StateRoot, "commits");

    /// <summary>The object whose repeated creation shows whether a server supports conditional writes.</summary>
    public string ProbeFile => StorePaths.Join(StateRoot, "conditional-write");

    /// <summary>
    /// Returns a topic's data directory. A transform can set the topic name to any text, so slashes in the name create subdirectories only if every segment is
    /// an ordinary directory name.
    /// </summary>
    public string TopicDirectory(string topic)
    {
        var levels = topic.Split('/');
        if (levels.Length > 1 && levels.Any(level => level is "" or "." or ".." || ResemblesDataFile(level)))
            levels = [topic];
        return StorePaths.Join([TopicsDirectory, .. levels.Select(level => TopicSegment(level, keepsEqualsSigns: true))]);
    }

    /// <exception cref="DataException">The path is too long.</exception>
    public string DataDirectory(string topic, string partitionDirectory)
    {
        var directory = $"{TopicDirectory(topic)}/{partitionDirectory}";
        return Encoding.UTF8.GetByteCount(directory) <= MaxDirectoryBytes
            ? directory
            : throw new DataException(
                $"The record's output directory path exceeds the limit of {MaxDirectoryBytes} bytes. Shorten topics.dir or the partition values."
            );
    }

    /// <summary>
    /// Returns a data file's path without its extension. The file name includes the topic and partition that the records were consumed from, because transforms
    /// can route records with equal offsets to one directory.
    /// </summary>
    public string DataFileStem(TopicPartition partition, OutputFile file, int generation, string extension)
    {
        var offsets = NamesLastOffset ? Pad(file.FirstOffset) + Delimiter + Pad(file.LastOffset) : Pad(file.FirstOffset);
        var name = $"{partition.Topic}{Delimiter}{partition.Partition}{Delimiter}{offsets}{(generation == 0 ? "" : $"-{generation}")}";
        return Encoding.UTF8.GetByteCount(name + extension) <= MaxFileNameBytes
            ? $"{file.Directory}/{name}"
            : throw new ConnectException($"The file name {name}{extension} exceeds the limit of {MaxFileNameBytes} bytes.");
    }

    /// <summary>Whether a path is below a topic's directory.</summary>
    public bool IsDataPath(string path)
    {
        var prefix = TopicsDirectory.Length == 0 ? "" : TopicsDirectory + "/";
        return path.StartsWith(prefix, StringComparison.Ordinal)
            && path[prefix.Length..].Split('/', '\\') is [not ("" or "." or StateDirectory), _, ..] segments
            && !segments.Contains("..");
    }

    public string CommitDirectory(string connector) => StorePaths.Join(CommitsDirectory, PathSegments.Escape(connector));

    /// <summary>The parent of the partitions' commit logs, given a connector's commit directory.</summary>
    public static string TopicCommitDirectory(string connectorDirectory, string topic) => StorePaths.Join(connectorDirectory, TopicSegment(topic));

    public string CommitDirectory(string connector, TopicPartition partition, string? topicId) =>
        StorePaths.Join(
            TopicCommitDirectory(CommitDirectory(connector), partition.Topic),
            topicId is null ? $"{partition.Partition}" : $"{partition.Partition}-{topicId}"
        );

    public string GenerationsDirectory(TopicPartition partition) =>
        StorePaths.Join(TopicsDirectory, StateDirectory, "generations", TopicSegment(partition.Topic), $"{partition.Partition}");

    /// <summary>The lock file that all connectors use to publish a data file.</summary>
    public string ReservationFile(string target) =>
        StorePaths.Join(TopicsDirectory, StateDirectory, "names", Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(target))));

    public string SchemaDirectory(string topic, string location) => StorePaths.Join(TopicsDirectory, StateDirectory, "schemas", TopicSegment(topic), location);

    /// <summary>
    /// Returns the ancestor directories of a state file that need their own permissions, outermost first. Returns an empty list if the path is not a state
    /// file.
    /// </summary>
    public List<(string Path, DirectoryAccess Access)> StateDirectoriesOf(string path)
    {
        var root = StateRoot;
        if (!path.StartsWith($"{root}/", StringComparison.Ordinal))
            return [];
        var levels = StorePaths.Parent(path)[root.Length..].Split('/');
        return [.. AccessesOf(levels).Take(levels.Length).Select((access, depth) => (root + string.Join('/', levels.Take(depth + 1)), access))];
    }

    /// <summary>Whether the subdirectories of a state directory are <see cref="DirectoryAccess.Shared"/>.</summary>
    public bool HasSharedChildren(string directory)
    {
        var levels = directory[StateRoot.Length..].Split('/');
        return AccessesOf(levels).Skip(levels.Length).Take(1).Contains(DirectoryAccess.Shared);
    }

    // One element per level of a branch, starting with the root.
    private static DirectoryAccess[] AccessesOf(string[] levels) =>
        levels.ElementAtOrDefault(1) switch
        {
            "commits" => [DirectoryAccess.Shared, DirectoryAccess.Shared, DirectoryAccess.Default, DirectoryAccess.Default, DirectoryAccess.Private],
            "schemas" => [DirectoryAccess.Shared, DirectoryAccess.Shared, DirectoryAccess.Shared, DirectoryAccess.Private],
            "generations" => [DirectoryAccess.Shared, DirectoryAccess.Shared, DirectoryAccess.Shared, DirectoryAccess.Shared],
            _ => [DirectoryAccess.Shared, DirectoryAccess.Shared],
        };

    private static string TopicSegment(string topic, bool keepsEqualsSigns = false)
    {
        var escaped = topic == StateDirectory ? "%5F" + topic[1..] : PathSegments.Escape(topic);
        return PathSegments.CheckLength(keepsEqualsSigns ? escaped.Replace("%3D", "=", StringComparison.Ordinal) : escaped);
    }

    // A directory cannot be created where a file exists, so a commit into it would never complete.
    private bool ResemblesDataFile(string name) =>
        Regex.IsMatch(name, $"{Regex.Escape(Delimiter)}[0-9]+{Regex.Escape(Delimiter)}[0-9]{{{Math.Clamp(OffsetWidth, 1, 19)}}}");

    private string Pad(long offset) => offset.ToString(CultureInfo.InvariantCulture).PadLeft(OffsetWidth, '0');
}
