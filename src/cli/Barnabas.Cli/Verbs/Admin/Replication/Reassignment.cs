using Barnabas.Cli.Framework;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Admin.Replication;

/// <summary>A partition's target assignment: its replicas, each with a log directory or "any".</summary>
internal sealed record Reassignment(TopicPartition Partition, IReadOnlyList<int> Replicas, IReadOnlyList<string> LogDirs)
{
    public const string AnyDirectory = "any";

    /// <summary>Reads <c>--reassignment-json-file</c>.</summary>
    /// <exception cref="VerbException">The file is missing or malformed. Uses Kafka's error message if there is one.</exception>
    public static List<Reassignment> Read(string path)
    {
        var file = JsonFile.Read(path);
        file.RequireVersion1();
        var list = file["partitions"].Items.Select(Parse).ToList();
        if (list.Count == 0)
            throw new VerbException("Partition reassignment list cannot be empty");
        var twice = list.GroupBy(r => r.Partition).Where(g => g.Count() > 1).Select(g => g.Key).ToList();
        if (twice.Count > 0)
            throw new VerbException($"Partition reassignment contains duplicate topic partitions: {string.Join(",", twice)}");
        if (list.Find(r => r.Replicas.Count == 0) is { } empty)
            throw new VerbException($"Partition replica list cannot be empty for {empty.Partition}");
        if (list.Find(r => r.Replicas.Distinct().Count() != r.Replicas.Count) is { } doubled)
            throw new VerbException(
                $"Partition replica lists may not contain duplicate entries: {doubled.Partition} contains multiple entries for "
                    + $"{string.Join(",", doubled.Replicas.GroupBy(r => r).Where(g => g.Count() > 1).Select(g => g.Key))}"
            );
        return list;
    }

    /// <summary>Serializes assignments in the <c>--reassignment-json-file</c> format.</summary>
    public static string Write(IEnumerable<Reassignment> reassignments) =>
        JsonText.Of(json =>
        {
            json.WriteStartObject();
            json.WriteNumber("version", 1);
            json.WriteStartArray("partitions");
            foreach (
                var (partition, replicas, logDirs) in reassignments.OrderBy(r => r.Partition.Topic, StringComparer.Ordinal).ThenBy(r => r.Partition.Partition)
            )
            {
                json.WriteStartObject();
                json.WriteString("topic", partition.Topic);
                json.WriteNumber("partition", partition.Partition);
                json.WriteStartArray("replicas");
                foreach (var replica in replicas)
                    json.WriteNumberValue(replica);
                json.WriteEndArray();
                json.WriteStartArray("log_dirs");
                foreach (var directory in logDirs)
                    json.WriteStringValue(directory);
                json.WriteEndArray();
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
        });

    private static Reassignment Parse(JsonFile entry)
    {
        var partition = PartitionFile.PartitionOf(entry);
        var replicas = entry["replicas"].Items.Select(r => r.Int).ToList();
        var logDirs = entry.Find("log_dirs")?.Items.Select(d => d.Text).ToList() ?? [.. replicas.Select(_ => AnyDirectory)];
        return logDirs.Count == replicas.Count
            ? new Reassignment(partition, replicas, logDirs)
            : throw new VerbException(
                $"Size of replicas list [{string.Join(", ", replicas)}] is different from size of log dirs list [{string.Join(", ", logDirs)}] "
                    + $"for partition {partition}"
            );
    }
}
