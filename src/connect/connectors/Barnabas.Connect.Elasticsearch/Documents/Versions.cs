using System.IO.Hashing;
using System.Runtime.InteropServices;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Elasticsearch.Documents;

/// <summary>
/// The version of a document that has a key: the record's timestamp, a sequence number, a tag for its partition, and two bits for the updates of other
/// clients. It exceeds every offset. A conflict quotes the stored version, and thereby shows which partition wrote the document, and when. Indexes store
/// these versions, so the layout must never change.
/// </summary>
internal static class KeyVersions
{
    /// <summary>The limit below which <see cref="Above"/> cannot overflow.</summary>
    public const long Max = long.MaxValue - (1L << SequenceShift);

    private const int TagShift = 2;
    private const int SequenceShift = 12;
    private const int TimeShift = 21;
    private const long TagMask = (1L << SequenceShift) - (1L << TagShift);
    private const long MinTime = 1L << 33;
    private const long MaxTimestamp = (1L << 42) - (2 * MinTime);

    // The offset orders most records with equal timestamps without a conflict. It leaves half of the sequence numbers to Above.
    private const long OffsetMask = (1L << (TimeShift - SequenceShift - 1)) - 1;

    public static long Of(SinkRecord record)
    {
        var tag = XxHash32.HashToUInt32(MemoryMarshal.AsBytes(record.OriginalTopic.AsSpan())) + record.OriginalPartition;
        var time = MinTime + Math.Clamp(record.Timestamp ?? 0, 0, MaxTimestamp);
        return (time << TimeShift) | ((record.Offset & OffsetMask) << SequenceShift) | ((tag << TagShift) & TagMask);
    }

    /// <summary>Whether a stored version has this layout, and is not an offset or a count of writes.</summary>
    public static bool HasTime(long version) => version >> TimeShift >= MinTime;

    /// <summary>Whether a later record of another partition has written the stored version. A record without a timestamp is never the older one.</summary>
    public static bool Supersedes(long stored, long version) =>
        ((stored ^ version) & TagMask) != 0 && stored >> TimeShift > version >> TimeShift && version >> TimeShift > MinTime;

    /// <summary>Returns the version if it exceeds the stored one, and otherwise the next one above that for the same partition.</summary>
    public static long Above(long stored, long version) =>
        version > stored ? version : (((stored >> SequenceShift) + 1) << SequenceShift) | (version & TagMask);
}

/// <summary>
/// The version of a document whose ID is a position. It falls with the time of the write, so a later write always has a conflict instead of replacing the
/// document. Its low bits identify the record, so the conflict shows whether the write is a replay. Indexes store these versions, so the layout must never
/// change.
/// </summary>
internal static class PositionVersions
{
    // The clock counts quarter seconds from 2025 to 2058.
    private const long Epoch = 1_735_689_600_000;
    private const long TickMilliseconds = 250;
    private const int TickShift = 21;
    private const long IsFuture = 1L << (TickShift - 1);

    // Release 0.3.0 subtracted the record's timestamp from this version. The last tick keeps all newer versions below those.
    private const long FormerMax = (1L << 53) - 1;
    private const long LastTick = (1L << 32) - (1L << 22);

    public static long Of(SinkRecord record, DateTimeOffset now) =>
        At(record, Math.Clamp((now.ToUnixTimeMilliseconds() - Epoch) / TickMilliseconds, 0, LastTick));

    /// <summary>Whether an earlier delivery of the record has written the stored version.</summary>
    public static bool IsOf(SinkRecord record, long stored) =>
        stored == At(record, LastTick - (stored >> TickShift)) || stored == FormerMax - Math.Clamp(record.Timestamp ?? 0, 0, FormerMax / 2);

    // A record that was created after the document was written differs in one bit, even if the few bits of the fingerprint are equal.
    private static long At(SinkRecord record, long tick) =>
        ((LastTick - tick) << TickShift)
        | (record.Timestamp >= Epoch + ((tick + 1) * TickMilliseconds) ? IsFuture : 0)
        | ((long)record.Fingerprint & (IsFuture - 1));
}
