namespace Barnabas.WebConsole.Contracts;

/// <summary>A group in the list.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Type">classic, consumer, share or streams.</param>
/// <param name="State">Kafka's name of its state.</param>
/// <param name="Lag">The consumer lag, or null if the group has no committed offsets.</param>
/// <param name="LagPerSecond">The lag growth, in records per second.</param>
/// <param name="ReadPerSecond">Records consumed per second.</param>
public sealed record GroupRow(string Id, string Type, string State, long? Lag, double LagPerSecond, double ReadPerSecond)
{
    /// <summary>Whether the lag omits unavailable partitions, or the committed offsets cannot be read.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The protocol type, such as consumer or connect.</summary>
    public string? Protocol { get; init; }

    /// <summary>Whether the members are not consumers, but for example Connect workers.</summary>
    internal bool HasOtherProtocol => Type == "classic" && Protocol is not (null or "" or "consumer");

    internal string TypeLabel => HasOtherProtocol ? $"{Type} ({Protocol})" : Type;
}

/// <summary>A group with its members.</summary>
/// <param name="Group">The group's summary.</param>
/// <param name="LagOverTime">Its lag in the last minutes.</param>
/// <param name="Members">Its members.</param>
/// <param name="Partitions">The requested page of its partitions. If there are many, they are sorted by descending lag.</param>
/// <param name="PartitionCount">The total number of its partitions.</param>
/// <param name="Topology">The sub-topologies of a streams group. Empty for other groups.</param>
public sealed record GroupDetail(
    GroupRow Group,
    IReadOnlyList<Point> LagOverTime,
    IReadOnlyList<MemberRow> Members,
    IReadOnlyList<GroupPartition> Partitions,
    int PartitionCount,
    IReadOnlyList<SubtopologyRow> Topology
)
{
    /// <summary>All topics for which the group has committed offsets, in order.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>Whether the group has no visible offsets, but may have some for topics that the user may not describe.</summary>
    public bool MayHideOffsets { get; init; }
}

/// <summary>A member of a group.</summary>
/// <param name="Id">The member ID.</param>
/// <param name="ClientId">The client ID.</param>
/// <param name="Host">The client host, or null if not reported.</param>
/// <param name="Partitions">The number of assigned partitions.</param>
/// <param name="Tasks">The tasks of a streams group member as text, or null for other groups.</param>
public sealed record MemberRow(string Id, string ClientId, string? Host, int Partitions, string? Tasks);

/// <summary>A sub-topology of a Kafka Streams application.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Sources">The topics that it reads.</param>
/// <param name="Changelogs">Its changelog topics.</param>
/// <param name="Tasks">The owner of each task, indexed by partition. Null means unassigned.</param>
public sealed record SubtopologyRow(string Id, IReadOnlyList<string> Sources, IReadOnlyList<string> Changelogs, IReadOnlyList<string?> Tasks);

/// <summary>The position of a group in one partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The committed offset, or -1 if the partition is assigned but has none.</param>
/// <param name="NextOffset">The end offset, or null while the partition has no leader.</param>
/// <param name="Member">The assigned member, or null if unassigned.</param>
/// <param name="Share">The delivery state for a share group, or null for other groups.</param>
public sealed record GroupPartition(string Topic, int Partition, long Offset, long? NextOffset, string? Member, SharePartition? Share)
{
    /// <summary>The log start offset, or null while the partition has no leader.</summary>
    public long? FirstOffset { get; init; }

    /// <summary>The consumer lag, in records.</summary>
    public long? Lag => Offset >= 0 && NextOffset is { } next ? Math.Max(0, next - Offset) : null;
}

/// <summary>The delivery state of a share group in one partition.</summary>
/// <param name="Locked">The number of acquired records, or null if not reported.</param>
/// <param name="Redelivered">The number of records that were or will be redelivered.</param>
/// <param name="MostDeliveries">The highest delivery count.</param>
/// <param name="Archived">The number of archived records.</param>
public sealed record SharePartition(long? Locked, long Redelivered, int MostDeliveries, long Archived);

/// <summary>A request to reset the offsets of a group.</summary>
/// <param name="To">The reset strategy.</param>
/// <param name="Number">The offset, the shift, the time in Unix epoch milliseconds, or the duration in milliseconds, depending on the strategy.</param>
/// <param name="Topic">The topic, or null for all topics with committed offsets.</param>
/// <param name="Partition">The partition; null for all.</param>
/// <param name="IsPreview">Whether this is a dry run.</param>
public sealed record GroupReset(ResetTo To, long Number, string? Topic, int? Partition, bool IsPreview)
{
    /// <summary>The preview that the user confirmed. It replaces the strategy, so that new records or a repeated request do not change the result.</summary>
    public IReadOnlyList<ResetRow>? Confirmed { get; init; }
}

/// <summary>The offset reset strategies, as in <c>kafka-consumer-groups.sh --reset-offsets</c>.</summary>
public enum ResetTo
{
    /// <summary>Reset to the log start offset.</summary>
    Earliest,

    /// <summary>Reset to the end offset.</summary>
    Latest,

    /// <summary>Reset to a given offset.</summary>
    Offset,

    /// <summary>Shift the committed offset. A negative number rewinds.</summary>
    Shift,

    /// <summary>Reset to the first record at or after a timestamp.</summary>
    Time,

    /// <summary>Reset to the first record at or after the current time minus a duration.</summary>
    Ago,
}

/// <summary>The result of an offset reset for one partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The current committed offset, or null if there is none.</param>
/// <param name="NewOffset">The offset after the reset.</param>
public sealed record ResetRow(string Topic, int Partition, long? Offset, long NewOffset);
