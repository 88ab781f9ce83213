using Barnabas.Protocol;

namespace Barnabas.Streams;

/// <summary>An instance of an application, and the partitions that its tasks are for.</summary>
/// <param name="Host">Its <see cref="StreamsOptions.ApplicationServer"/>.</param>
/// <param name="ActivePartitions">Those that it processes.</param>
/// <param name="StandbyPartitions">Those whose state it follows.</param>
public sealed record StreamsMetadata(string Host, IReadOnlySet<TopicPartition> ActivePartitions, IReadOnlySet<TopicPartition> StandbyPartitions);

/// <summary>Which instance has a key of a store, by their <see cref="StreamsOptions.ApplicationServer"/>.</summary>
/// <param name="ActiveHost">Who has its newest value.</param>
/// <param name="StandbyHosts">Who follows, a moment behind.</param>
/// <param name="Partition">The partition that the key belongs to; -1 for a global table, which every instance has whole.</param>
public sealed record KeyQueryMetadata(string ActiveHost, IReadOnlyList<string> StandbyHosts, int Partition);
