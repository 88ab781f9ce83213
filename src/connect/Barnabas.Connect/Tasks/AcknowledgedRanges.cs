using System.Globalization;
using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// The offsets of a partition that a sink has acknowledged although an earlier record still waits. They are committed as the offset's metadata, so that the
/// partition's next owner does not write them again. Immutable.
/// </summary>
/// <param name="ranges">Ascending, disjoint ranges whose end is exclusive.</param>
/// <param name="epoch">The highest leader epoch of their records; -1 if unknown.</param>
internal sealed class AcknowledgedRanges(List<(long Start, long End)> ranges, int epoch)
{
    private const string EpochPrefix = "epoch=";

    // Below the default of offset.metadata.max.bytes. The records of further ranges are delivered again.
    private const int MaxMetadataLength = 3000;

    public static AcknowledgedRanges None { get; } = new([], -1);

    public bool IsEmpty => ranges.Count == 0;

    /// <summary>Parses <see cref="ToMetadata"/>. Other metadata has no ranges, including a copy that MirrorMaker has made for another cluster.</summary>
    public static AcknowledgedRanges Parse(OffsetAndMetadata committed, Uuid topicId)
    {
        var prefix = PrefixOf(committed.Offset, topicId);
        if (!committed.Metadata.StartsWith(prefix, StringComparison.Ordinal))
            return None;
        var (parsed, position, parsedEpoch) = (new List<(long Start, long End)>(), committed.Offset, -1);
        foreach (var range in ReplicaNotes.Strip(committed.Metadata)[prefix.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (range.StartsWith(EpochPrefix, StringComparison.Ordinal) && TryParse(range[EpochPrefix.Length..], out var number))
            {
                parsedEpoch = (int)number;
                continue;
            }

            if (range.Split('+') is not [var first, var second] || !TryParse(first, out var gap) || !TryParse(second, out var length))
                return None;
            parsed.Add((position + gap, position += gap + length));
        }

        return new(parsed, parsedEpoch);

        static bool TryParse(string text, out long number) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    public bool Contains(long offset) => ranges is [.., var last] && offset < last.End && ranges.Exists(range => offset >= range.Start && offset < range.End);

    /// <summary>Whether a record proves that the log was truncated before the end of the ranges, so that other records have their offsets.</summary>
    public bool AreReplacedBy(long offset, int leaderEpoch) => epoch >= 0 && leaderEpoch > epoch && ranges is [.., var last] && offset < last.End;

    /// <summary>Returns the ranges after a put.</summary>
    /// <param name="remaining">The ascending offsets of the polled records that the sink has not acknowledged.</param>
    /// <param name="next">The offset after the last polled record.</param>
    /// <param name="leaderEpoch">The leader epoch of that record.</param>
    public AcknowledgedRanges After(IEnumerable<long> remaining, long next, int leaderEpoch)
    {
        List<(long Start, long End)> result = [];
        long? start = null;
        foreach (var offset in remaining.Append(next))
        {
            if (start < offset)
                result.Add((start.Value, offset));
            start = offset + 1;
        }

        List<(long Start, long End)> later = [.. ranges.Where(range => range.End > next).Select(range => (Math.Max(range.Start, next), range.End))];
        return new([.. result, .. later], later.Count > 0 ? epoch : leaderEpoch);
    }

    /// <summary>Formats the ranges after an offset, each as the distance from its predecessor and its length; empty if there are none.</summary>
    public string ToMetadata(long offset, Uuid topicId)
    {
        if (topicId == Uuid.Zero || ranges is not [.., var last] || last.End <= offset)
            return "";
        var (text, position) = (new StringBuilder(PrefixOf(offset, topicId)), offset);
        foreach (var (start, end) in ranges.Where(range => range.End > offset).TakeWhile(_ => text.Length < MaxMetadataLength))
        {
            var first = Math.Max(start, position);
            text.Append(CultureInfo.InvariantCulture, $" {first - position}+{end - first}");
            position = end;
        }

        return (epoch < 0 ? text : text.Append(CultureInfo.InvariantCulture, $" {EpochPrefix}{epoch}")).ToString();
    }

    private static string PrefixOf(long offset, Uuid topicId) => string.Create(CultureInfo.InvariantCulture, $"acknowledged {topicId}@{offset}:");
}
