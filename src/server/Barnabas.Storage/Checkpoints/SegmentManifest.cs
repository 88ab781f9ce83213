using System.Globalization;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Checkpoints;

/// <summary>The state of a segment when the <see cref="SegmentManifest"/> was written.</summary>
/// <param name="BaseOffset">The base offset.</param>
/// <param name="EndOffset">The base offset of the next segment, or an offset up to the log end offset.</param>
/// <param name="Size">The size of a closed segment's file; 0 for the active segment, and for one that a power failure can shorten.</param>
/// <param name="LastModifiedMs">The modification time of a closed segment's file in a compacted log; otherwise 0.</param>
/// <param name="AbortedCount">The number of entries in the transaction index, or <see cref="int.MaxValue"/> if some may be missing.</param>
/// <param name="LacksRecords">Whether records after the segment's last batch await repair.</param>
internal readonly record struct ListedSegment(long BaseOffset, long EndOffset, long Size, long LastModifiedMs, long AbortedCount, bool LacksRecords);

/// <summary>
/// The <c>segment-manifest</c> file of a log with closed segments or transactions. It reveals losses that the remaining files do not: a missing transaction
/// index looks like an empty one, and a missing segment like compaction or retention. Other programs do not update the file, so it is deleted if
/// <see cref="LastShutdownFile"/> shows that one has run. Guarded by the log's flush lock.
/// </summary>
internal sealed class SegmentManifest
{
    public const string FileName = "segment-manifest";

    private readonly IDisk _disk;
    private ListedSegment[] _entries = [];

    /// <summary>Reads the manifest of a partition directory. A missing or damaged file lists nothing.</summary>
    public SegmentManifest(IDisk disk, string directory)
    {
        _disk = disk;
        try
        {
            _entries = Array.ConvertAll(CheckpointFile.Read(disk, PathIn(directory)), line => Parse(line, directory));
        }
        catch (InvalidDataException)
        {
            // The next update replaces the file.
        }
    }

    private bool Exists => _entries.Length > 0;

    /// <summary>Durably deletes the file of a log that is not open.</summary>
    public static void Delete(IDisk disk, string directory)
    {
        if (disk.DeleteFile(PathIn(directory)))
            disk.FlushDirectory(directory);
    }

    /// <summary>Describes the segments that have records at or above the start offset. The caller holds the append lock.</summary>
    /// <returns>The entries for <see cref="Write"/>, or null if the log neither has nor needs a manifest.</returns>
    public ListedSegment[]? Describe(IReadOnlyList<LogSegment> segments, long startOffset, long endOffset, ProducerStateManager producers)
    {
        var isTransactional =
            producers.Producers.Any(static producer => producer.CoordinatorEpoch >= 0 || producer.CurrentTransactionFirstOffset >= 0)
            || segments.Any(static segment => segment.Transactions.Count > 0 || !segment.Transactions.IsComplete);
        if (!Exists && !isTransactional && segments.Count == 1)
            return null;
        var entries = new List<ListedSegment>();
        for (var i = 0; i < segments.Count; i++)
        {
            var segment = segments[i];
            var aborted = segment.Transactions.IsComplete ? segment.Transactions.Count : int.MaxValue;
            var size = segment.IsFullyFlushed || segment.LacksRecords ? segment.Size : 0;
            // Only transactions need the log end offset, which would change the file at every shutdown.
            if (i == segments.Count - 1)
                entries.Add(new(segment.BaseOffset, isTransactional ? endOffset : segment.BaseOffset, 0, 0, aborted, false));
            else if (segments[i + 1].BaseOffset > startOffset)
                entries.Add(new(segment.BaseOffset, segments[i + 1].BaseOffset, size, 0, aborted, segment.LacksRecords));
        }

        return [.. entries];
    }

    /// <summary>Whether a segment's transaction index has fewer entries than it had.</summary>
    public bool LacksAbortedTransactions(LogSegment segment) =>
        IndexOf(segment.BaseOffset) is >= 0 and var at && segment.Transactions.Count < _entries[at].AbortedCount;

    /// <summary>Whether a segment's transaction index is known to have lost no entry.</summary>
    public bool HasAllAbortedTransactions(LogSegment segment) => IndexOf(segment.BaseOffset) >= 0 && !LacksAbortedTransactions(segment);

    /// <summary>Whether the transaction indexes are known to have an entry for each abort marker in [from, to).</summary>
    /// <param name="from">The first offset.</param>
    /// <param name="to">The end offset.</param>
    /// <param name="countOf">Returns the number of index entries of the segment with a base offset; 0 if there is no such segment.</param>
    public bool ConfirmsAbortedTransactions(long from, long to, Func<long, int> countOf) =>
        Exists
        && _entries[0].BaseOffset <= from
        && to <= _entries[^1].EndOffset
        && _entries.Where(entry => entry.BaseOffset < to && entry.EndOffset > from).All(entry => countOf(entry.BaseOffset) >= entry.AbortedCount);

    /// <summary>Whether a segment that has just been opened was shortened, or segments between it and the next one were lost.</summary>
    public bool AreRecordsLostAfter(LogSegment segment, LogSegment next, bool hadCleanShutdown)
    {
        var (at, nextAt) = (IndexOf(segment.BaseOffset), IndexOf(next.BaseOffset));
        // A file that has grown was restored, or was not flushed when it was listed.
        if (at < 0 || nextAt <= at || segment.Size > _entries[at].Size)
            return false;
        // Between two crashes, another program can run unnoticed. Its cleaner gives an output the modification time of the last source.
        var mayBeCleaned = !hadCleanShutdown && _entries[nextAt - 1].LastModifiedMs is > 0 and var modified && modified == segment.LastModifiedMs;
        return _entries[at].LacksRecords || !mayBeCleaned && (segment.Size < _entries[at].Size || HasRecords(at + 1, nextAt));
    }

    /// <summary>Whether a segment may have had a successor. A log gets a manifest when it closes its first segment.</summary>
    public bool MayHaveBeenClosed(LogSegment segment) => segment.BaseOffset != (Exists ? _entries[^1].BaseOffset : 0);

    /// <summary>Returns the base offset of the first listed segment if segments with records preceded the given one, or else null.</summary>
    public long? FindStartBefore(LogSegment segment) => IndexOf(segment.BaseOffset) is > 0 and var at && HasRecords(0, at) ? _entries[0].BaseOffset : null;

    /// <summary>Durably writes the manifest, unless it is unchanged.</summary>
    /// <param name="directory">The partition directory.</param>
    /// <param name="segments">The segments.</param>
    /// <param name="entries">Their description.</param>
    /// <param name="isCompacted">Whether to add the modification times.</param>
    public void Write(string directory, IReadOnlyList<LogSegment> segments, ListedSegment[] entries, bool isCompacted)
    {
        if (isCompacted && entries.Length > 1)
            AddModificationTimes(directory, segments, entries);
        if (entries.AsSpan().SequenceEqual(_entries))
            return;
        CheckpointFile.Write(_disk, PathIn(directory), Array.ConvertAll(entries, Format));
        _entries = entries;
    }

    /// <summary>Durably deletes the file, so that the removal of segments cannot be mistaken for a loss.</summary>
    public void Clear(string directory)
    {
        if (Exists)
            Delete(_disk, directory);
        _entries = [];
    }

    private static string PathIn(string directory) => Path.Combine(directory, FileName);

    private static string Format(ListedSegment e) =>
        FormattableString.Invariant($"{e.BaseOffset} {e.EndOffset} {e.Size} {e.LastModifiedMs} {e.AbortedCount} {(e.LacksRecords ? 1 : 0)}");

    private static ListedSegment Parse(string line, string directory)
    {
        return Array.ConvertAll(line.Split(' '), ParseField) is [var baseOffset, var end, var size, var modified, var aborted, var lacksRecords]
            ? new(baseOffset, end, size, modified, aborted, lacksRecords == 1)
            : throw CheckpointFile.Malformed(PathIn(directory), line);

        long ParseField(string field) =>
            long.TryParse(field, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
                ? value
                : throw CheckpointFile.Malformed(PathIn(directory), line);
    }

    private void AddModificationTimes(string directory, IReadOnlyList<LogSegment> segments, ListedSegment[] entries)
    {
        var files = _disk.List(directory).ToDictionary(static file => file.Name, static file => file.LastModifiedMs);
        for (var i = 0; i < entries.Length - 1; i++)
        {
            // The listing can miss a cleaner's output that is being renamed. Such a segment knows its exact modification time.
            var segment = segments[segments.Count - entries.Length + i];
            entries[i] = entries[i] with { LastModifiedMs = files.GetValueOrDefault(Path.GetFileName(segment.LogPath), segment.LastModifiedMs) };
        }
    }

    private bool HasRecords(int from, int to) => Array.Exists(_entries[from..to], static entry => entry.Size > 0 || entry.LacksRecords);

    private int IndexOf(long baseOffset) => _entries.AsSpan().BinarySearch(new BaseOffsetKey(baseOffset));

    private readonly struct BaseOffsetKey(long baseOffset) : IComparable<ListedSegment>
    {
        public int CompareTo(ListedSegment other) => baseOffset.CompareTo(other.BaseOffset);
    }
}
