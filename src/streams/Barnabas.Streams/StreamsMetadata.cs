using Barnabas.Protocol;

namespace Barnabas.Streams;

/// <summary>An application instance and the partitions assigned to it.</summary>
/// <param name="Host">Its <see cref="StreamsOptions.ApplicationServer"/>.</param>
/// <param name="ActivePartitions">The partitions of its active tasks.</param>
/// <param name="StandbyPartitions">The partitions of its standby tasks.</param>
public sealed record StreamsMetadata(string Host, IReadOnlySet<TopicPartition> ActivePartitions, IReadOnlySet<TopicPartition> StandbyPartitions);

/// <summary>The instances that host a key of a store, identified by their <see cref="StreamsOptions.ApplicationServer"/>.</summary>
/// <param name="ActiveHost">The instance that runs the active task and has the latest value.</param>
/// <param name="StandbyHosts">The instances that have standby replicas, which may lag.</param>
/// <param name="Partition">The partition of the key, or -1 for a global table, which every instance hosts in full.</param>
public sealed record KeyQueryMetadata(string ActiveHost, IReadOnlyList<string> StandbyHosts, int Partition);
