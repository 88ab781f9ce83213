#nullable enable
using TopicId = Barnabas.Protocol.Uuid;

namespace Confluent.Kafka;

/// <summary>A snapshot of a consumer's group metadata, and access to the topic IDs of the offsets that the consumer has read. Thread-safe.</summary>
internal sealed class GroupMember(Barnabas.Client.Consumer.Consumer<MessageBytes, MessageBytes> client, AssignmentProgress progress, Func<bool> isClosed)
    : IConsumerGroupMetadata
{
    // The client's polls fill a buffer, so they do not show which messages the application has received.
    public Barnabas.Client.Consumer.ConsumerGroupMetadata Metadata { get; } = client.GroupMetadata with { Input = null };

    /// <summary>Returns the partitions whose topics were deleted after the consumer last read them.</summary>
    public async Task<List<BarnabasPartition>> FindDeletedAsync(IEnumerable<BarnabasPartition> partitions, CancellationToken cancellationToken)
    {
        var topicIds = partitions
            .Select(partition => KeyValuePair.Create(partition, progress.Of(partition, read => read?.TopicId ?? TopicId.Zero)))
            .Where(entry => entry.Value != TopicId.Zero)
            .ToDictionary();
        return topicIds.Count == 0 || isClosed() ? [] : await client.FindDeletedAsync(topicIds, cancellationToken);
    }
}
