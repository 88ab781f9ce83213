using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// The state of a record search: the best matches so far and the ranges to read next. Partitions are merged by timestamp, but each stays in offset order, so
/// one offset per partition continues the search without gaps or duplicates. A partition is read only while it could contain better matches. It does not access
/// the clock or the network. Not thread-safe.
/// </summary>
internal sealed class Search
{
    // A partition's matches are kept until its step is complete, so the partitions of a wide topic are read in groups.
    private const int MaxPendingMatches = 1_500;

    private readonly RecordQuery _query;
    private readonly SearchRanges _ranges;
    private readonly bool _isBackwards;
    private readonly Dictionary<int, Scan> _scans;
    private readonly SortedSet<RecordRow> _kept;
    private readonly Queue<int> _round = [];
    private HashSet<(int Partition, long Offset)> _reported = [];
    private long _scanned;
    private long _undecoded;
    private int _stepSize;

    public Search(RecordQuery query, SearchRanges ranges)
    {
        (_query, _ranges, _isBackwards) = (query, ranges, query.From == SearchFrom.Newest);
        _scans = ranges.Ranges.ToDictionary(range => range.Key.Partition, range => new Scan { Remaining = range.Value });
        _kept = new(RecordRow.Order(_isBackwards));
    }

    /// <summary>Returns the offset ranges to read next. The result is empty when the search is complete.</summary>
    /// <param name="largest">The maximum number of offsets per partition.</param>
    public Dictionary<TopicPartition, (long From, long To)> NextStep(int largest)
    {
        var step = new Dictionary<TopicPartition, (long From, long To)>();
        if (!_round.Any(partition => MayHaveBetter(_scans[partition])))
        {
            _round.Clear();
            foreach (var partition in _scans.Keys)
                _round.Enqueue(partition);
            _stepSize = _stepSize == 0 ? _query.Most : Math.Min(largest, _stepSize * 2);
        }
        for (var matches = 0L; matches < MaxPendingMatches && _round.TryDequeue(out var partition); )
        {
            var scan = _scans[partition];
            if (!MayHaveBetter(scan))
                continue;
            var (from, to) = scan.Remaining;
            scan.Step = _isBackwards ? (Math.Max(from, to - _stepSize), to) : (from, Math.Min(to, from + _stepSize));
            scan.Edge = null;
            step[new(_query.Topic, partition)] = scan.Step;
            matches += Math.Min(scan.Step.To - scan.Step.From, _query.Most + 1);
        }
        return step;
    }

    /// <summary>Notes the timestamps of the first and the last of some records of the current step, whether or not they match.</summary>
    public void Observe(int partition, long first, long last)
    {
        var scan = _scans[partition];
        scan.Edge = _isBackwards ? scan.Edge ?? first : last;
    }

    /// <summary>Whether further matches in the current step of a partition cannot be part of the page.</summary>
    public bool IsSatisfied(int partition) => !_isBackwards && _scans[partition].Matches.Count > _query.Most;

    /// <summary>Adds a record of the current step. The records of a partition arrive in offset order.</summary>
    public void Take(DecodedRecord record)
    {
        var scan = _scans[record.Source.Partition];
        // One match more than a page is kept: it will be displaced, and marks the start of the next page.
        var isFull = scan.Matches.Count > _query.Most;
        if (IsSatisfied(record.Source.Partition))
            return;
        var matches = _query.Filter.Matches(record);
        if (matches is null || record.Key.Error is not null || record.Value.Error is not null)
            _undecoded++;
        if (matches != true)
            return;
        if (isFull)
            scan.Matches.Dequeue();
        scan.Matches.Enqueue(record.ToRow(Payload.MaxListLength));
    }

    /// <summary>Merges the matches of a partition whose step has been read completely.</summary>
    public void Complete(TopicPartition partition)
    {
        var scan = _scans[partition.Partition];
        foreach (var row in _isBackwards ? scan.Matches.Reverse() : scan.Matches)
        {
            if (scan.SortTime is not { } time || Precedes(time, row.Timestamp))
                scan.SortTime = row.Timestamp;
            _kept.Add(row with { SortTime = scan.SortTime });
            if (_kept.Count <= _query.Most)
                continue;
            var displaced = _kept.Max!;
            _kept.Remove(displaced);
            var (owner, position) = (_scans[displaced.Partition], displaced.Offset + (_isBackwards ? 1 : 0));
            if (owner.ResumeAt is not { } known || Precedes(position, known))
                owner.ResumeAt = position;
        }
        scan.Matches.Clear();
        scan.Matches.TrimExcess();
        scan.Remaining = _isBackwards ? (scan.Remaining.From, scan.Step.From) : (scan.Step.To, scan.Remaining.To);
        _scanned += scan.Step.To - scan.Step.From;
    }

    /// <summary>Stops reading a partition that has become unavailable. A continued search repeats its current step.</summary>
    public void Abandon(TopicPartition partition) => _scans[partition.Partition].IsAbandoned = true;

    /// <summary>Returns the matches found since the previous call.</summary>
    public FoundRecords TakeProgress(bool isLast)
    {
        var matches = _kept.Where(row => !_reported.Contains((row.Partition, row.Offset))).ToList();
        _reported = [.. _kept.Select(row => (row.Partition, row.Offset))];
        return new(matches, _scanned, _ranges.Ranges.Values.Sum(range => range.To - range.From), isLast ? CreateNext() : null)
        {
            Ends = isLast ? CreateToken(_ranges.Ranges.ToDictionary(range => range.Key.Partition, range => range.Value.To), _query.After) : null,
            Unavailable = [.. _ranges.Unavailable, .. _scans.Where(one => one.Value.IsAbandoned).Select(one => one.Key)],
            Unstable = _ranges.Unstable,
            TopicId = _ranges.TopicId,
            Undecoded = _undecoded,
        };
    }

    private bool Precedes(long one, long other) => _isBackwards ? one > other : one < other;

    private bool MayHaveBetter(Scan scan) =>
        scan is { IsAbandoned: false, ResumeAt: null }
        && scan.Remaining.From < scan.Remaining.To
        && (_kept.Count < _query.Most || scan.Edge is not { } edge || Precedes(edge, _kept.Max!.SortTime!.Value));

    private string? CreateNext()
    {
        var hasMore =
            _scans.Values.Any(scan => scan.ResumeAt is not null || scan.Remaining.From < scan.Remaining.To)
            || (_query.Positions is { } previous && _ranges.Unavailable.Any(previous.ContainsKey));
        var positions = _scans.ToDictionary(one => one.Key, one => one.Value.ResumeAt ?? (_isBackwards ? one.Value.Remaining.To : one.Value.Remaining.From));
        return hasMore ? CreateToken(positions, _query.Positions ?? _query.After) : null;
    }

    // Unavailable partitions keep their previous positions.
    private string CreateToken(Dictionary<int, long> positions, IReadOnlyDictionary<int, long>? previous) =>
        OffsetToken.Write(positions.Concat(previous?.IntersectBy(_ranges.Unavailable, position => position.Key) ?? []));

    private sealed class Scan
    {
        public (long From, long To) Remaining { get; set; }

        public (long From, long To) Step { get; set; }

        /// <summary>The matches of the current step, in offset order.</summary>
        public Queue<RecordRow> Matches { get; } = [];

        /// <summary>The timestamp of the record next to the remaining range.</summary>
        public long? Edge { get; set; }

        /// <summary>The furthest timestamp of a match in the search direction.</summary>
        public long? SortTime { get; set; }

        /// <summary>The position of the first displaced match.</summary>
        public long? ResumeAt { get; set; }

        public bool IsAbandoned { get; set; }
    }
}
