using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups;

/// <summary>Maps a key to a partition of the coordinator's topic. Uses Kafka's mapping, so that log directories are interchangeable.</summary>
public static class GroupPartitioner
{
    /// <summary>Java's <c>String.hashCode</c>, made non-negative as Kafka does, modulo <paramref name="partitionCount"/>.</summary>
    public static int PartitionFor(string key, int partitionCount) => JavaHash.PartitionFor(key, partitionCount);
}
