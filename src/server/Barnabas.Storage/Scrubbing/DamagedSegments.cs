using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Scrubbing;

/// <summary>The result of a verification that found damage.</summary>
/// <param name="Log">The log.</param>
/// <param name="Segment">The segment.</param>
/// <param name="Size">The size of the segment when it was verified.</param>
/// <param name="Ranges">The damage, in order; not empty.</param>
/// <param name="HasGaps">Whether the valid batches have offset gaps.</param>
/// <param name="TruncationCount">The log's truncation count. A later truncation invalidates the result.</param>
internal sealed record DamagedSegment(UnifiedLog Log, LogSegment Segment, int Size, IReadOnlyList<DamagedRange> Ranges, bool HasGaps, int TruncationCount)
{
    /// <summary>False once the segment has been repaired, deleted or moved.</summary>
    public bool IsInLog => Log.IsOpen && Log.Segments.Contains(Segment);
}

/// <summary>The segments of a node that are known to be damaged. Thread-safe.</summary>
internal sealed class DamagedSegments
{
    private readonly Lock _lock = new();
    private readonly List<DamagedSegment> _segments = [];

    /// <summary>Raised after <see cref="Add"/>. Handlers must not block.</summary>
    public event Action? Added;

    /// <summary>Returns the damaged segments that are still part of an open log.</summary>
    public List<DamagedSegment> List()
    {
        lock (_lock)
        {
            _segments.RemoveAll(static damaged => !damaged.IsInLog);
            return [.. _segments];
        }
    }

    /// <summary>Adds or replaces the entry of a segment.</summary>
    /// <returns>Whether the segment had no entry.</returns>
    public bool Add(DamagedSegment damaged)
    {
        bool isNew;
        lock (_lock)
        {
            isNew = !Remove(damaged.Segment);
            _segments.Add(damaged);
        }

        Added?.Invoke();
        return isNew;
    }

    public bool Remove(LogSegment segment)
    {
        lock (_lock)
            return _segments.RemoveAll(damaged => damaged.Segment == segment) > 0;
    }
}
