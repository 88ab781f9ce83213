using Barnabas.Protocol;

namespace Barnabas.Streams;

/// <summary>
/// Is notified as the stores of tasks are restored from their changelogs. The methods are called on the stream threads, concurrently if there are several, and
/// must return quickly. An exception fails the thread.
/// </summary>
public interface IStateRestoreListener
{
    /// <summary>A store of an active task starts restoring. Both offsets are equal if its local state is up to date.</summary>
    /// <param name="changelog">The changelog partition.</param>
    /// <param name="store">The store's name.</param>
    /// <param name="startOffset">The first offset that the store lacks.</param>
    /// <param name="endOffset">The offset at which restoration ends, exclusive.</param>
    void OnRestoreStart(TopicPartition changelog, string store, long startOffset, long endOffset) { }

    /// <summary>A batch of records was applied to a store of an active task.</summary>
    /// <param name="changelog">The changelog partition.</param>
    /// <param name="store">The store's name.</param>
    /// <param name="nextOffset">The first offset that the store still lacks.</param>
    /// <param name="records">The number of records in the batch.</param>
    void OnBatchRestored(TopicPartition changelog, string store, long nextOffset, long records) { }

    /// <summary>A store is fully restored.</summary>
    /// <param name="changelog">The changelog partition.</param>
    /// <param name="store">The store's name.</param>
    /// <param name="records">The number of records that were restored in total.</param>
    void OnRestoreEnd(TopicPartition changelog, string store, long records) { }

    /// <summary>A store's task was revoked before it was fully restored.</summary>
    /// <inheritdoc cref="OnRestoreEnd" path="/param"/>
    void OnRestoreSuspended(TopicPartition changelog, string store, long records) { }

    /// <summary>A batch of records was applied to a store of a standby task.</summary>
    /// <inheritdoc cref="OnBatchRestored" path="/param"/>
    void OnStandbyUpdated(TopicPartition changelog, string store, long nextOffset, long records) { }
}

/// <summary>How far one partition of a local store is behind its changelog.</summary>
/// <param name="Store">The store's name.</param>
/// <param name="Partition">The partition.</param>
/// <param name="CurrentOffset">The first changelog offset that the store lacks.</param>
/// <param name="EndOffset">The changelog's end offset.</param>
public sealed record StoreLag(string Store, int Partition, long CurrentOffset, long EndOffset)
{
    /// <summary>The difference between the offsets. It is zero for an active task that is running.</summary>
    public long OffsetLag => Math.Max(0, EndOffset - CurrentOffset);
}
