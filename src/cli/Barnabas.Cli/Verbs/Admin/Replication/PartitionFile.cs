using Barnabas.Cli.Framework;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Replication;

/// <summary>The JSON files that name partitions: <c>{"partitions":[{"topic":"foo","partition":1}]}</c>.</summary>
internal static class PartitionFile
{
    /// <exception cref="VerbException">The file is absent, malformed or names a partition twice.</exception>
    public static List<TopicPartition> Read(string path)
    {
        var partitions = JsonFile.Read(path)["partitions"].Items.Select(PartitionOf).ToList();
        var twice = partitions.GroupBy(p => p).Where(g => g.Count() > 1).Select(g => g.Key).ToList();
        return twice.Count == 0 ? partitions : throw new VerbException($"Replica election data contains duplicate partitions: [{string.Join(", ", twice)}]");
    }

    /// <summary>Parses one partition entry.</summary>
    public static TopicPartition PartitionOf(JsonFile entry) => new(entry["topic"].Text, entry["partition"].Int);
}
