using System.Text;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Epochs;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Tiering.Reading;

/// <summary>Validates the leader epoch index of a remote segment, which has a checksum only in the manifests that Barnabas writes.</summary>
internal static class LeaderEpochIndex
{
    /// <summary>Returns the epochs up to the end of the segment; never empty.</summary>
    /// <exception cref="InvalidDataException">The index is malformed or out of order, or contradicts the segment's metadata.</exception>
    public static List<EpochEntry> Parse(ReadOnlySpan<byte> index, RemoteSegment segment)
    {
        var entries = LeaderEpochCheckpointFile.Parse(Encoding.UTF8.GetString(index), segment.Id.ToString());
        if (entries.Zip(entries.Skip(1)).Any(static pair => pair.First.Epoch >= pair.Second.Epoch || pair.First.StartOffset > pair.Second.StartOffset))
            throw new InvalidDataException("its epochs are out of order");
        entries.RemoveAll(entry => entry.StartOffset >= segment.NextOffset);
        if (entries is not [var first, ..] || entries[^1].Epoch != segment.LastEpoch)
            throw new InvalidDataException($"its last epoch is not {segment.LastEpoch}");
        // Either list can start later, because the log start offset can move during an upload.
        var common = Math.Max(first.StartOffset, segment.Epochs[0].StartOffset);
        return new Lineage(entries, segment.NextOffset).AgreesUntil(segment, common) == segment.NextOffset
            ? entries
            : throw new InvalidDataException("its epochs differ from those in the segment's metadata");
    }
}
