using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Sharing;

/// <summary>The persisted state of one share partition. Immutable.</summary>
internal sealed record ShareGroupOffset
{
    /// <summary>The snapshot's sequence number. Subsequent updates carry the same value.</summary>
    public int SnapshotEpoch { get; init; }

    public int StateEpoch { get; init; } = -1;

    /// <summary>The epoch of the partition's leader that last read the state.</summary>
    public int LeaderEpoch { get; init; } = -1;

    /// <summary>The share partition's start offset, or -1 before it was ever read.</summary>
    public long StartOffset { get; init; } = -1;

    /// <summary>The number of records at or above the start offset whose delivery is complete, or -1 if unknown.</summary>
    public int DeliveryCompleteCount { get; init; } = -1;

    public IReadOnlyList<ShareStateBatch> StateBatches { get; init; } = [];

    /// <summary>The time at which the snapshot's state was created, in Unix epoch milliseconds.</summary>
    public long CreateTimestampMs { get; init; }

    /// <summary>
    /// The write time, in Unix epoch milliseconds. Later than the creation time if the snapshot repeats the unchanged state of an idle share partition.
    /// </summary>
    public long WriteTimestampMs { get; init; }

    public static ShareGroupOffset Of(ShareSnapshotValue value) =>
        new()
        {
            SnapshotEpoch = value.SnapshotEpoch,
            StateEpoch = value.StateEpoch,
            LeaderEpoch = value.LeaderEpoch,
            StartOffset = value.StartOffset,
            DeliveryCompleteCount = value.DeliveryCompleteCount,
            StateBatches =
            [
                .. value.StateBatches.Select(batch => new ShareStateBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount)),
            ],
            CreateTimestampMs = value.CreateTimestamp,
            WriteTimestampMs = value.WriteTimestamp,
        };

    /// <summary>This state with an update applied.</summary>
    public ShareGroupOffset With(ShareUpdateValue update)
    {
        var startOffset = update.StartOffset == -1 ? StartOffset : update.StartOffset;
        return this with
        {
            LeaderEpoch = update.LeaderEpoch == -1 ? LeaderEpoch : update.LeaderEpoch,
            StartOffset = startOffset,
            DeliveryCompleteCount = update.DeliveryCompleteCount,
            StateBatches = ShareStateBatches.Combine(
                StateBatches,
                [.. update.StateBatches.Select(batch => new ShareStateBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount))],
                startOffset
            ),
        };
    }
}
