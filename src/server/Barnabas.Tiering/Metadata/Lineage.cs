using Barnabas.Storage;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Tiered;

namespace Barnabas.Tiering.Metadata;

/// <summary>
/// The leader epochs of a replica. Two logs that have the same epoch at an offset have the same record there (KIP-101), so the lineage tells which part of a
/// remote segment belongs to the replica. After an unclean election or a power loss, that may be none or only the beginning.
/// </summary>
/// <param name="Epochs">The epochs, in ascending order.</param>
/// <param name="EndOffset">The log end offset.</param>
internal readonly record struct Lineage(IReadOnlyList<EpochEntry> Epochs, long EndOffset)
{
    public static Lineage Of(LocalLogState state) => new(state.Epochs, state.LogEndOffset);

    public static Lineage Of(UnifiedLog log) => log.LogEndOffset is var end ? new(log.LeaderEpochs, end) : default;

    /// <summary>Returns the offset up to which a segment has this replica's records, starting at an offset; that offset itself if it has none.</summary>
    public long AgreesUntil(RemoteSegment segment, long offset)
    {
        var end = Math.Min(segment.NextOffset, EndOffset);
        while (offset < end && (IndexAt(segment.Epochs, offset), IndexAt(Epochs, offset)) is (>= 0 and var remote, >= 0 and var own))
        {
            if (segment.Epochs[remote].Epoch != Epochs[own].Epoch)
                break;
            offset = Math.Min(end, Math.Min(EndOf(segment.Epochs, remote), EndOf(Epochs, own)));
        }
        return offset;
    }

    /// <summary>Returns the epochs of the offsets in [from, to), none of which starts before <paramref name="from"/>.</summary>
    public EpochEntry[] Slice(long from, long to) =>
        [
            .. Epochs
                .Skip(Math.Max(0, IndexAt(Epochs, from)))
                .TakeWhile(entry => entry.StartOffset < to)
                .Select(entry => entry with { StartOffset = Math.Max(from, entry.StartOffset) }),
        ];

    /// <summary>Returns the index of the last entry that starts at or before an offset, or -1.</summary>
    public static int IndexAt(IReadOnlyList<EpochEntry> epochs, long offset)
    {
        var (low, high) = (0, epochs.Count - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            if (epochs[middle].StartOffset <= offset)
                low = middle + 1;
            else
                high = middle - 1;
        }
        return high;
    }

    private static long EndOf(IReadOnlyList<EpochEntry> epochs, int index) => index + 1 < epochs.Count ? epochs[index + 1].StartOffset : long.MaxValue;
}
