using Barnabas.Protocol;

namespace Barnabas.Client.Consumer;

/// <summary>Receives assignment changes during a poll, which waits for it and throws its exceptions. It may commit and seek.</summary>
public interface IRebalanceListener
{
    /// <summary>Called before the first records of these partitions are returned.</summary>
    ValueTask OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken);

    /// <summary>The last chance to commit offsets for these partitions. They are revoked even if it throws.</summary>
    ValueTask OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken);

    /// <summary>These partitions may already belong to another member, so a commit fails.</summary>
    ValueTask OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
        OnPartitionsRevokedAsync(partitions, cancellationToken);
}
