namespace Barnabas.WebConsole.Contracts;

/// <summary>A topic in the list.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsInternal">Whether it is an internal topic.</param>
/// <param name="Partitions">How many partitions it has.</param>
/// <param name="Replicas">The replication factor.</param>
/// <param name="NotInSync">The number of under-replicated partitions.</param>
/// <param name="Records">The approximate record count: end offsets minus start offsets.</param>
/// <param name="Bytes">The total size of all replicas, or null if not reported.</param>
/// <param name="WrittenPerSecond">Records produced per second.</param>
/// <param name="Groups">How many groups read it.</param>
/// <param name="Lag">The maximum consumer lag of those groups, or null if there are none.</param>
public sealed record TopicRow(
    string Name,
    bool IsInternal,
    int Partitions,
    int Replicas,
    int NotInSync,
    long Records,
    long? Bytes,
    double WrittenPerSecond,
    int Groups,
    long? Lag
)
{
    /// <summary>Whether the record count and the lag omit unavailable partitions.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Whether the size omits replicas on unavailable brokers.</summary>
    public bool IsSizePartial { get; init; }

    /// <summary>The totals of tiered storage, or null if the topic is not tiered. <see cref="Bytes"/> is the size of the local tier.</summary>
    public TierRow? Tiers { get; init; }
}

/// <summary>The remote tier of a topic or a partition. Apache Kafka reports no sizes.</summary>
/// <param name="RemoteBytes">The size of the remote segments, or null if not reported.</param>
/// <param name="LagBytes">The size of the segments that await upload, or null if not reported.</param>
/// <param name="LocalOnlyRecords">If the lag is not reported, the records that are not in remote storage, including those of the active segment.</param>
public sealed record TierRow(long? RemoteBytes, long? LagBytes, long? LocalOnlyRecords)
{
    /// <summary>Whether the sizes omit partitions.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>A topic with its partitions.</summary>
/// <param name="Topic">The topic's summary.</param>
/// <param name="Partitions">The requested page of its partitions, in order.</param>
/// <param name="Groups">The groups that consume it, with their lag on this topic.</param>
public sealed record TopicDetail(TopicRow Topic, IReadOnlyList<PartitionRow> Partitions, IReadOnlyList<GroupRow> Groups)
{
    /// <summary>The topic ID. A change with this value in its <c>topicId</c> query parameter is rejected if the topic has been re-created.</summary>
    public string? TopicId { get; init; }
}

/// <summary>A partition.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="Leader">The leader's broker ID, or null if there is no leader.</param>
/// <param name="Replicas">The brokers that hold it.</param>
/// <param name="InSync">The in-sync replicas.</param>
/// <param name="FirstOffset">The log start offset.</param>
/// <param name="NextOffset">The end offset.</param>
/// <param name="Bytes">The size on the leader, or null if not reported.</param>
public sealed record PartitionRow(
    int Partition,
    int? Leader,
    IReadOnlyList<int> Replicas,
    IReadOnlyList<int> InSync,
    long FirstOffset,
    long NextOffset,
    long? Bytes
)
{
    /// <summary>Whether the leader reported the offsets.</summary>
    public bool HasOffsets { get; init; }

    /// <summary>The remote tier, or null if the leader reports none.</summary>
    public TierRow? Tiers { get; init; }
}

/// <summary>A topic configuration entry.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">The value, or null if it is sensitive or unset.</param>
/// <param name="IsOwn">Whether it was set for this topic.</param>
/// <param name="Documentation">The description from the broker, or null if not reported.</param>
public sealed record ConfigRow(string Name, string? Value, bool IsOwn, string? Documentation)
{
    /// <summary>Whether the value comes from the broker's configuration instead of the built-in default.</summary>
    public bool IsFromBroker { get; init; }
}

/// <summary>A request to create a topic.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Partitions">The partition count, or null for the broker default.</param>
/// <param name="Replicas">The replication factor, or null for the broker default.</param>
/// <param name="Configs">The topic configuration.</param>
public sealed record NewTopicForm(string Name, int? Partitions, short? Replicas, IReadOnlyDictionary<string, string>? Configs);

/// <summary>A request to alter a topic.</summary>
/// <param name="Partitions">The new partition count, or null to keep the current one.</param>
/// <param name="Configs">The configuration changes. A null value resets a key to its default.</param>
public sealed record TopicChange(int? Partitions, IReadOnlyDictionary<string, string?>? Configs)
{
    /// <summary>The configuration values that the user saw. The request is rejected if one of them has changed.</summary>
    public IReadOnlyDictionary<string, string?>? Expected { get; init; }
}

/// <summary>The effect of a change to a topic's configuration.</summary>
/// <param name="Records">The number of existing records that it can delete.</param>
public sealed record RecordLoss(long Records);
