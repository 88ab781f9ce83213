using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups;

/// <summary>The topic metadata needed for partition assignment.</summary>
/// <param name="Name">The name.</param>
/// <param name="Id">The id.</param>
/// <param name="PartitionCount">The number of partitions.</param>
public readonly record struct GroupTopic(string Name, Uuid Id, int PartitionCount);

/// <summary>An immutable snapshot of the cluster's topics, which gives an operation a consistent view.</summary>
public interface IGroupTopics
{
    /// <summary>The snapshot version, which increases when the metadata changes.</summary>
    long Version { get; }

    /// <summary>The names of all topics.</summary>
    IEnumerable<string> Names { get; }

    /// <summary>Looks up a topic by name.</summary>
    bool TryGet(string name, out GroupTopic topic);

    /// <summary>Looks up a topic by id.</summary>
    bool TryGet(Uuid id, out GroupTopic topic);

    /// <summary>Returns a group-level config value (resource type GROUP), or null if it is unset.</summary>
    string? GroupConfig(string groupId, string key);
}
