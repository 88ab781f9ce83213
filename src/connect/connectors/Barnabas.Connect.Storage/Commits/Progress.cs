using System.Text.Json.Serialization;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>Consecutive offsets.</summary>
/// <param name="Start">The first offset.</param>
/// <param name="End">The offset after the last one.</param>
/// <param name="MaxTimestamp">For a range of an earlier generation, the highest Kafka timestamp of that generation.</param>
internal readonly record struct OffsetRange(
    long Start,
    long End,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? MaxTimestamp = null
)
{
    public bool Contains(long offset) => Start <= offset && offset < End;
}

/// <summary>Which records of a Kafka partition are stored.</summary>
/// <param name="Generation">The suffix of the file names; see <see cref="Generations"/>.</param>
/// <param name="Stored">
/// The offsets whose records are in committed files or were rejected, ordered by their ends. Only ranges of different generations overlap. A gap is never
/// assumed to be empty, because transaction markers and filtered records cannot be distinguished from records that the consumer group skipped.
/// </param>
/// <param name="MaxTimestamp">The highest Kafka timestamp of the current generation's records.</param>
/// <param name="LastFile">A file of the last commit. If it is missing, the dataset may have been deleted.</param>
/// <param name="Dataset">Identifies the settings that determined the paths and contents of the files.</param>
/// <param name="IsAdopted">Whether the offsets come from another connector, and take precedence over the consumer group's.</param>
/// <param name="ResumeOffset">The position of an adopting connector. It is below <see cref="NextOffset"/> while a rewound group fills a gap.</param>
/// <param name="Extensions">The extensions of all files that the log accounts for, including those of earlier formats.</param>
/// <param name="HasSuccessor">Whether another connector has resumed after these offsets, and can therefore be ahead.</param>
/// <param name="Samples">The fingerprints of some records; see <see cref="ReplayCheck"/>. Null for the files of 0.3.0 and Confluent's connector.</param>
internal sealed record Progress(
    int Generation,
    IReadOnlyList<OffsetRange> Stored,
    long MaxTimestamp = 0,
    string? LastFile = null,
    string? Dataset = null,
    bool IsAdopted = false,
    long ResumeOffset = 0,
    IReadOnlyList<string>? Extensions = null,
    bool HasSuccessor = false,
    byte[]? Samples = null
)
{
    /// <summary>
    /// The maximum number of offset ranges, which limits the size of a commit entry. Dropping the lowest range loses no data; at worst, it causes duplicates
    /// after a rewind.
    /// </summary>
    public const int MaxRanges = 1000;

    [JsonIgnore]
    public long NextOffset => Stored.Count == 0 ? 0 : Stored[^1].End;

    public bool Covers(long offset) => offset < NextOffset && RangesContaining(offset).Any();

    /// <summary>Whether a record has a stored offset but is newer than all stored records, so that it cannot be a redelivered one.</summary>
    public bool IsSupersededBy(long offset, long? timestamp) => offset < NextOffset && timestamp > MaxTimestampAt(offset);

    /// <summary>Whether all records of a file will be consumed again.</summary>
    public bool Replays(StagedFile file) => file.Generation == Generation && !Covers(file.FirstOffset);

    /// <summary>Returns the progress after a commit of a range.</summary>
    public Progress Including(OffsetRange added)
    {
        var touches = Stored.ToLookup(range => range.MaxTimestamp is null && range.Start <= added.End && added.Start <= range.End);
        var merged = touches[true].Aggregate(added, (sum, range) => new(Math.Min(sum.Start, range.Start), Math.Max(sum.End, range.End)));
        return this with
        {
            Stored = [.. touches[false].TakeLast(MaxRanges - 1).Append(merged).OrderBy(range => range.End)],
            IsAdopted = false,
            HasSuccessor = false,
            ResumeOffset = merged.End,
        };
    }

    public Progress RewoundTo(long offset) =>
        this with
        {
            Stored = [.. Stored.Where(range => range.Start < offset).Select(range => range with { End = Math.Min(range.End, offset) })],
            IsAdopted = false,
            HasSuccessor = false,
            ResumeOffset = Math.Min(ResumeOffset, offset),
        };

    /// <summary>
    /// Returns the progress after a log truncation, with a new generation that starts at the first offset known to hold a new record. The log may have been
    /// truncated at a lower offset. The remaining ranges therefore keep their maximum timestamp, which lets a rewound task recognize new records in those
    /// ranges.
    /// </summary>
    public Progress TruncatedAt(long offset, int generation)
    {
        var rewound = RewoundTo(offset);
        return rewound with
        {
            Generation = generation,
            Stored = [.. rewound.Stored.Select(range => range with { MaxTimestamp = range.MaxTimestamp ?? MaxTimestamp })],
            MaxTimestamp = 0,
            Samples = ReplayCheck.Truncate(Samples, offset),
        };
    }

    private IEnumerable<OffsetRange> RangesContaining(long offset) => Stored.Where(range => range.Contains(offset));

    // Null if the offset is not stored.
    private long? MaxTimestampAt(long offset) => RangesContaining(offset).Min(range => (long?)(range.MaxTimestamp ?? MaxTimestamp));
}
