using System.Collections.Immutable;

namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>
/// Hashes the metadata of a group's subscribed topics. The hash changes when a topic is created, deleted, re-created or expanded. Failover to a coordinator
/// with a different hash function bumps the epoch once but moves no partitions.
/// </summary>
internal static class TopicsHash
{
    private const ulong OffsetBasis = 14695981039346656037;
    private const ulong Prime = 1099511628211;

    /// <summary>Returns the hash of the given topics, or 0 if none of them exists.</summary>
    public static long Of(ImmutableSortedSet<string> names, IGroupTopics topics)
    {
        var hash = OffsetBasis;
        var any = false;
        foreach (var name in names)
        {
            if (!topics.TryGet(name, out var topic))
                continue;

            any = true;
            foreach (var character in name)
                hash = (hash ^ character) * Prime;
            hash = (hash ^ (ulong)topic.Id.High) * Prime;
            hash = (hash ^ (ulong)topic.Id.Low) * Prime;
            hash = (hash ^ (uint)topic.PartitionCount) * Prime;
        }

        return any ? (long)hash : 0;
    }
}
