using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups;

/// <summary>
/// Validates an offset commit for one partition. A commit with an older member epoch is valid if the member already owned the partition in that epoch
/// (KIP-1251).
/// </summary>
/// <exception cref="KafkaException">The commit is invalid. The error applies to the whole request.</exception>
internal delegate void CommitPartitionValidator(string topic, Uuid topicId, int partition);
