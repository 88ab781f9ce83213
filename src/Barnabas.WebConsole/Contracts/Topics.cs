namespace Barnabas.WebConsole.Contracts;

/// <summary>A topic in the list.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsInternal">Whether it is one of Kafka's own.</param>
/// <param name="Partitions">How many partitions it has.</param>
/// <param name="Replicas">How many replicas each has.</param>
/// <param name="NotInSync">Partitions that lack a replica in sync.</param>
/// <param name="Records">Records between the first and the last offset.</param>
/// <param name="Bytes">What all replicas take; null where no broker says.</param>
/// <param name="WrittenPerSecond">Records written a second.</param>
/// <param name="Groups">How many groups read it.</param>
/// <param name="Lag">Records that the slowest of them has not read yet; null where none reads it.</param>
public sealed record TopicRow(
    string Name, bool IsInternal, int Partitions, int Replicas, int NotInSync, long Records, long? Bytes, double WrittenPerSecond, int Groups, long? Lag);

/// <summary>A topic with its partitions.</summary>
/// <param name="Topic">What the list says of it.</param>
/// <param name="Partitions">Its partitions, by number; of many those that were asked for.</param>
/// <param name="Groups">Who reads it.</param>
public sealed record TopicDetail(TopicRow Topic, IReadOnlyList<PartitionRow> Partitions, IReadOnlyList<GroupRow> Groups);

/// <summary>A partition.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="Leader">The broker that leads it; null without one.</param>
/// <param name="Replicas">The brokers that hold it.</param>
/// <param name="InSync">Those of them that are in sync.</param>
/// <param name="FirstOffset">The offset of the first record that is there.</param>
/// <param name="NextOffset">The offset that the next record gets.</param>
/// <param name="Bytes">What its leader holds; null where it does not say.</param>
public sealed record PartitionRow(
    int Partition, int? Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> InSync, long FirstOffset, long NextOffset, long? Bytes);

/// <summary>A configuration.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value; null where it is a secret or has none.</param>
/// <param name="IsOwn">Whether it was set for this topic.</param>
/// <param name="Documentation">What it means, in Kafka's words; null where the broker does not say.</param>
public sealed record ConfigRow(string Name, string? Value, bool IsOwn, string? Documentation);

/// <summary>A topic to be made.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Partitions">How many partitions it gets; null for the cluster's default.</param>
/// <param name="Replicas">How many replicas each gets; null for the cluster's default.</param>
/// <param name="Configs">What is set for it.</param>
public sealed record NewTopicForm(string Name, int? Partitions, short? Replicas, IReadOnlyDictionary<string, string>? Configs);

/// <summary>A change of a topic.</summary>
/// <param name="Partitions">How many partitions it has from then on; null for as many as now.</param>
/// <param name="Configs">What is set for it, and with null what is no longer.</param>
public sealed record TopicChange(int? Partitions, IReadOnlyDictionary<string, string?>? Configs);
