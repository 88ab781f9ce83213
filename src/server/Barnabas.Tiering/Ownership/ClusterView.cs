using Barnabas.Protocol;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Tiering.Ownership;

/// <summary>Why a cluster's metadata does not explain stored segments. The values are sent in responses.</summary>
internal enum UnexplainedKind
{
    /// <summary>The topic exists, but <c>__remote_log_metadata</c> does not list the segments.</summary>
    UnlistedSegments = 0,

    /// <summary><c>__remote_log_metadata</c> knows the topic, but the cluster has neither the topic nor a record of its deletion.</summary>
    MissingTopic = 1,

    /// <summary>The cluster has no trace of the topic. It belongs to another cluster, or is newer than a restored backup.</summary>
    UnknownTopic = 2,
}

/// <summary>A cluster's topics and remote segments, against which the objects in a store are compared. Performs no I/O.</summary>
internal sealed class ClusterView
{
    private readonly Func<Uuid, string?> _findTopic;
    private readonly Dictionary<TopicIdPartition, RemotePartition> _partitions;
    private readonly HashSet<(Uuid, string)> _catalogued;
    private readonly HashSet<Uuid> _deleted;

    /// <param name="findTopic">Returns the name of the topic with an ID, or null if the cluster has none.</param>
    /// <param name="catalogs">The content of all partitions of <c>__remote_log_metadata</c>.</param>
    public ClusterView(Func<Uuid, string?> findTopic, IReadOnlyList<RemoteCatalog> catalogs)
    {
        _findTopic = findTopic;
        _partitions = catalogs
            .SelectMany(static catalog => catalog.Partitions)
            .DistinctBy(static partition => partition.Id)
            .ToDictionary(static partition => partition.Id);
        _catalogued = [.. _partitions.Keys.Select(static id => (id.TopicId, id.Topic))];
        _deleted = [.. from catalog in catalogs from remote in catalog.Partitions where catalog.IsMarkedForDeletion(remote.Id) select remote.Id.TopicId];
    }

    public RemotePartition SegmentsOf(TopicIdPartition partition) => _partitions.GetValueOrDefault(partition) ?? new(partition);

    /// <summary>Returns the class of a partition's unexplained segments, or null if its topic was deleted and the brokers remove all of them.</summary>
    public UnexplainedKind? KindOf(TopicIdPartition partition) =>
        _findTopic(partition.TopicId) == partition.Topic ? UnexplainedKind.UnlistedSegments
        : !_catalogued.Contains((partition.TopicId, partition.Topic)) ? UnexplainedKind.UnknownTopic
        : _deleted.Contains(partition.TopicId) ? null
        : UnexplainedKind.MissingTopic;

    /// <summary>Selects the stored segments that the metadata does not explain. An upload is listed before its first object is written.</summary>
    public HashSet<Uuid> SelectUnexplained(TopicIdPartition partition, IEnumerable<Uuid> stored) =>
        (KindOf(partition), SegmentsOf(partition)) switch
        {
            (null, _) => [],
            (UnexplainedKind.UnlistedSegments, var listed) => [.. stored.Where(id => listed.Find(id) is null)],
            _ => [.. stored],
        };
}
