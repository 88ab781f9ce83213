using Barnabas.Connect.Mirror.Formats;

namespace Barnabas.Connect.Mirror.Translation;

/// <summary>The end of the last run of a block, and the target offsets at which the copies of that run end.</summary>
/// <param name="Upstream">The source offset after the run.</param>
/// <param name="To">The source offset up to which no further record exists.</param>
/// <param name="FirstDownstream">The target offset after the earliest copy.</param>
/// <param name="LastDownstream">The target offset after the latest copy.</param>
internal readonly record struct RunEnd(long Upstream, long To, long FirstDownstream, long LastDownstream)
{
    public static RunEnd Of(IndexBlock block) => new(block.Runs[^1].UpstreamEnd, block.To, block.Runs[^1].DownstreamEnd, block.Runs[^1].DownstreamEnd);

    /// <summary>Returns the end that is later in the source log, or both combined if they are the same.</summary>
    public RunEnd Max(RunEnd other) =>
        Upstream > other.Upstream ? this
        : Upstream < other.Upstream ? other
        : new(Upstream, Math.Max(To, other.To), Math.Min(FirstDownstream, other.FirstDownstream), Math.Max(LastDownstream, other.LastDownstream));
}

/// <summary>
/// Translates one source offset from the index blocks that it is shown, in any order. If at-least-once delivery has copied a record more than once, it chooses
/// the earliest copy: every later source record follows that copy, even if a stalled task wrote its copies late. No I/O; not thread-safe.
/// </summary>
internal sealed class OffsetLookup(long upstream)
{
    public long Upstream => upstream;

    /// <summary>The target offset of the first record at or after the source offset, or null if no block has that record.</summary>
    public long? NextRecord { get; private set; }

    /// <summary>The nearest end of a block at or before the source offset, or null.</summary>
    public RunEnd? Before { get; private set; }

    /// <summary>Whether the result is exact and does not depend on the source's log end offset.</summary>
    public bool IsDecided => NextRecord is not null || (Before is { } end && upstream <= end.To && end.FirstDownstream == end.LastDownstream);

    /// <summary>Considers a block that has runs.</summary>
    public void Add(IndexBlock block)
    {
        if (block.Runs[^1].UpstreamEnd <= upstream)
        {
            Add(RunEnd.Of(block));
        }
        else if (block.From <= upstream)
        {
            var run = Array.Find(block.Runs, run => run.UpstreamEnd > upstream);
            AddNextRecord(run.Downstream + Math.Max(0, upstream - run.Upstream));
        }
    }

    public void Add(RunEnd end) => Before = Before?.Max(end) ?? end;

    public void AddNextRecord(long downstream) => NextRecord = Math.Min(NextRecord ?? long.MaxValue, downstream);

    /// <summary>The best translation, or null if no block starts at or before the source offset.</summary>
    /// <param name="isSourceEnd">
    /// Whether the source log had no record at or after the offset, once the blocks had been read. All copies then precede it.
    /// </param>
    public TranslatedOffset? Result(bool isSourceEnd) =>
        NextRecord is { } next ? new TranslatedOffset(next, IsExact: true)
        : Before is { } end ? new TranslatedOffset(isSourceEnd ? end.LastDownstream : end.FirstDownstream, IsExact: upstream <= end.To)
        : null;
}
