namespace Barnabas.WebConsole.Contracts;

/// <summary>A group in the list.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Type">classic, consumer, share or streams.</param>
/// <param name="State">Kafka's name of its state.</param>
/// <param name="Lag">Records that it has not read yet; null where it has committed nothing.</param>
/// <param name="LagPerSecond">By how many they grow a second.</param>
/// <param name="ReadPerSecond">How many it reads a second.</param>
public sealed record GroupRow(string Id, string Type, string State, long? Lag, double LagPerSecond, double ReadPerSecond);

/// <summary>A group with its members.</summary>
/// <param name="Group">What the list says of it.</param>
/// <param name="LagOverTime">Its lag in the last minutes.</param>
/// <param name="Members">Its members.</param>
/// <param name="Partitions">What it has read, by topic and partition; of many those that were asked for, the furthest behind first.</param>
/// <param name="PartitionCount">How many partitions it has read.</param>
/// <param name="Topology">What a streams group's application does; empty for other groups.</param>
public sealed record GroupDetail(
    GroupRow Group, IReadOnlyList<Point> LagOverTime, IReadOnlyList<MemberRow> Members, IReadOnlyList<GroupPartition> Partitions, int PartitionCount,
    IReadOnlyList<SubtopologyRow> Topology);

/// <summary>A member of a group.</summary>
/// <param name="Id">The id that the group knows it by.</param>
/// <param name="ClientId">What it calls itself.</param>
/// <param name="Host">Where it is; null where the group does not say.</param>
/// <param name="Partitions">How many partitions it reads.</param>
/// <param name="Tasks">A streams group's tasks, in words; null for other groups.</param>
public sealed record MemberRow(string Id, string ClientId, string? Host, int Partitions, string? Tasks);

/// <summary>A part of a streams application that runs by itself.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Sources">The topics that it reads.</param>
/// <param name="Changelogs">The topics that its state is kept in.</param>
/// <param name="Tasks">Its tasks, by partition: who runs each, or null for nobody.</param>
public sealed record SubtopologyRow(string Id, IReadOnlyList<string> Sources, IReadOnlyList<string> Changelogs, IReadOnlyList<string?> Tasks);

/// <summary>How far a group is in a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">What it reads next.</param>
/// <param name="NextOffset">What is written next; null while the partition has no leader.</param>
/// <param name="Member">Who reads it; null for nobody.</param>
/// <param name="Share">What a share group does with its records; null for other groups.</param>
public sealed record GroupPartition(string Topic, int Partition, long Offset, long? NextOffset, string? Member, SharePartition? Share)
{
    /// <summary>Records that are not read yet.</summary>
    public long? Lag => NextOffset is { } next ? Math.Max(0, next - Offset) : null;
}

/// <summary>What a share group does with the records of a partition.</summary>
/// <param name="Locked">How many members have and are not done with; null where the broker does not say.</param>
/// <param name="Redelivered">How many wait to be given out again, or were.</param>
/// <param name="MostDeliveries">How often the one that was given out most often was.</param>
/// <param name="Archived">How many were given up.</param>
public sealed record SharePartition(long? Locked, long Redelivered, int MostDeliveries, long Archived);

/// <summary>Where a group is to read on.</summary>
/// <param name="To">What kind of place.</param>
/// <param name="Number">The offset, by how much to shift, the time in milliseconds since 1970, or how many milliseconds ago.</param>
/// <param name="Topic">The topic; null for all that it has read.</param>
/// <param name="Partition">The partition; null for all.</param>
/// <param name="IsPreview">Whether nothing is changed yet.</param>
public sealed record GroupReset(ResetTo To, long Number, string? Topic, int? Partition, bool IsPreview);

/// <summary>Kinds of places to read on at, as <c>kafka-consumer-groups.sh --reset-offsets</c> has them.</summary>
public enum ResetTo
{
    /// <summary>The first record that is there.</summary>
    Earliest,

    /// <summary>What is written next.</summary>
    Latest,

    /// <summary>An offset.</summary>
    Offset,

    /// <summary>Forward, or with a negative number back.</summary>
    Shift,

    /// <summary>The first record of a time or later.</summary>
    Time,

    /// <summary>The first record of so many milliseconds ago or later.</summary>
    Ago,
}

/// <summary>Where a group reads on in a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">What it would read next now; null where it has read nothing.</param>
/// <param name="NewOffset">What it reads next then.</param>
public sealed record ResetRow(string Topic, int Partition, long? Offset, long NewOffset);
