using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// The state of a record search: the best matches so far and the ranges to read next. A partition is read only while it could contain better matches, so a
/// topic with many partitions costs only the first few records of each. It does not access the clock or the network. Not thread-safe.
/// </summary>
internal sealed class Search
{
    private readonly RecordQuery _query;
    private readonly bool _isBackwards;
    private readonly long _total;

    // For each partition: the remaining range, the range of the current step, and the progress within that step.
    private readonly Dictionary<TopicPartition, (long From, long To)> _left;
    private Dictionary<TopicPartition, (long From, long To)> _step = [];
    private readonly Dictionary<TopicPartition, long> _passed = [];

    // The furthest timestamp seen in the search direction. The remaining records are beyond it.
    private readonly Dictionary<TopicPartition, long> _edges = [];

    // The offsets of matches that were displaced by better ones. A continued search starts there.
    private readonly Dictionary<TopicPartition, long> _dropped = [];

    private readonly SortedSet<ConsumeResult<byte[]?, byte[]?>> _kept;
    private readonly HashSet<(int Partition, long Offset)> _reported = [];
    private long _done;
    private int _size;

    /// <param name="query">The search parameters.</param>
    /// <param name="stretches">The offset range to search in each partition.</param>
    public Search(RecordQuery query, Dictionary<TopicPartition, (long From, long To)> stretches)
    {
        (_query, _left, _isBackwards, _size) = (query, stretches, query.From == SearchFrom.Newest, query.Most);
        _total = stretches.Values.Sum(stretch => stretch.To - stretch.From);
        _kept = new SortedSet<ConsumeResult<byte[]?, byte[]?>>(Comparer<ConsumeResult<byte[]?, byte[]?>>.Create(Compare));
    }

    /// <summary>Returns the offset ranges to read next. The result is empty when the search is complete.</summary>
    /// <param name="largest">The maximum number of offsets per partition.</param>
    public IReadOnlyDictionary<TopicPartition, (long From, long To)> NextStep(int largest)
    {
        _step = _left
            .Where(one => one.Value.From < one.Value.To && MayHaveMore(one.Key))
            .ToDictionary(
                one => one.Key,
                one =>
                    _isBackwards
                        ? (Math.Max(one.Value.From, one.Value.To - _size), one.Value.To)
                        : (one.Value.From, Math.Min(one.Value.To, one.Value.From + _size))
            );
        _size = Math.Min(largest, _size * 2);
        _passed.Clear();
        return _step;
    }

    public void Take(ConsumeResult<byte[]?, byte[]?> record)
    {
        var partition = record.TopicPartition;
        if (!_edges.TryGetValue(partition, out var edge) || (_isBackwards ? record.Timestamp < edge : record.Timestamp > edge))
            _edges[partition] = record.Timestamp;
        if (!_query.Filter.Matches(record) || !_kept.Add(record) || _kept.Count <= _query.Most)
            return;
        var last = _kept.Max;
        _kept.Remove(last);
        var place = last.TopicPartition;
        _dropped[place] = _dropped.TryGetValue(place, out var before)
            ? _isBackwards
                ? Math.Max(before, last.Offset)
                : Math.Min(before, last.Offset)
            : last.Offset;
    }

    /// <summary>Records the read position of a partition within the current step.</summary>
    public void Passed(TopicPartition partition, long offset) => _passed[partition] = offset - _step[partition].From;

    public void EndStep()
    {
        foreach (var (partition, (from, to)) in _step)
        {
            _left[partition] = _isBackwards ? (_left[partition].From, from) : (to, _left[partition].To);
            _done += to - from;
        }
        _step = [];
        _passed.Clear();
    }

    /// <summary>Returns the matches found since the previous call.</summary>
    public FoundRecords TakeProgress(bool isLast)
    {
        var newMatches = _kept
            .Where(record => _reported.Add((record.Partition, record.Offset)))
            .Select(record => RecordSearch.Row(record, PayloadFormatter.MaxListLength))
            .ToList();
        return new FoundRecords(newMatches, _done + _passed.Values.Sum(), _total, isLast ? Next() : null);
    }

    private bool MayHaveMore(TopicPartition partition)
    {
        if (_kept.Count < _query.Most || !_edges.TryGetValue(partition, out var edge))
            return true;
        return _isBackwards ? edge > _kept.Max.Timestamp : edge < _kept.Max.Timestamp;
    }

    private string? Next()
    {
        var positions = _left.ToDictionary(
            one => one.Key.Partition,
            one =>
                _dropped.TryGetValue(one.Key, out var dropped)
                    ? _isBackwards
                        ? dropped + 1
                        : dropped
                    : _isBackwards
                        ? one.Value.To
                        : one.Value.From
        );
        return _left.All(one => positions[one.Key.Partition] == (_isBackwards ? one.Value.From : one.Value.To)) ? null : RecordQuery.Write(positions);
    }

    // Orders records in the search direction.
    private int Compare(ConsumeResult<byte[]?, byte[]?> one, ConsumeResult<byte[]?, byte[]?> other)
    {
        var order =
            one.Timestamp != other.Timestamp ? one.Timestamp.CompareTo(other.Timestamp)
            : one.Partition != other.Partition ? one.Partition.CompareTo(other.Partition)
            : one.Offset.CompareTo(other.Offset);
        return _isBackwards ? -order : order;
    }
}
