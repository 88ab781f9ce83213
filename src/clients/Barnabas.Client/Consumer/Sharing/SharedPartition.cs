using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>A partition and its topic id, which the share APIs use to identify it.</summary>
internal readonly record struct SharedPartition(Uuid TopicId, TopicPartition Partition);
