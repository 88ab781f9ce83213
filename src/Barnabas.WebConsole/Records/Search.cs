using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Which records a search keeps, and where it reads next. It goes on in a partition only while that may have records that come before those it keeps: a topic
/// of many partitions costs no more than their newest ones. Without a clock or a network; for one thread.
/// </summary>
internal sealed class Search
{
    private readonly RecordQuery _query;
    private readonly bool _isBackwards;
    private readonly long _total;

    // What is left of each partition, what of it is read now, and how far that is.
    private readonly Dictionary<TopicPartition, (long From, long To)> _left;
    private Dictionary<TopicPartition, (long From, long To)> _step = [];
    private readonly Dictionary<TopicPartition, long> _passed = [];

    // The last time that was seen in the direction of the search: what is left lies beyond.
    private readonly Dictionary<TopicPartition, long> _edges = [];

    // What was found and is not kept, since others come before it: another search begins there.
    private readonly Dictionary<TopicPartition, long> _dropped = [];

    private readonly SortedSet<ConsumeResult<byte[]?, byte[]?>> _kept;
    private readonly HashSet<(int Partition, long Offset)> _told = [];
    private long _done;
    private int _size;

    /// <param name="query">What is looked for.</param>
    /// <param name="stretches">What there is to search of each partition.</param>
    public Search(RecordQuery query, Dictionary<TopicPartition, (long From, long To)> stretches)
    {
        (_query, _left, _isBackwards, _size) = (query, stretches, query.From == SearchFrom.Newest, query.Most);
        _total = stretches.Values.Sum(stretch => stretch.To - stretch.From);
        _kept = new SortedSet<ConsumeResult<byte[]?, byte[]?>>(Comparer<ConsumeResult<byte[]?, byte[]?>>.Create(Compare));
    }

    /// <summary>What to read next; empty when the search is at its end.</summary>
    /// <param name="largest">The most offsets of a partition.</param>
    public IReadOnlyDictionary<TopicPartition, (long From, long To)> NextStep(int largest)
    {
        _step = _left.Where(one => one.Value.From < one.Value.To && MayHaveMore(one.Key)).ToDictionary(
            one => one.Key,
            one => _isBackwards
                ? (Math.Max(one.Value.From, one.Value.To - _size), one.Value.To)
                : (one.Value.From, Math.Min(one.Value.To, one.Value.From + _size)));
        _size = Math.Min(largest, _size * 2);
        _passed.Clear();
        return _step;
    }

    public void Take(ConsumeResult<byte[]?, byte[]?> record)
    {
        var partition = record.TopicPartition;
        if (!_edges.TryGetValue(partition, out var edge) || (_isBackwards ? record.Timestamp < edge : record.Timestamp > edge))
            _edges[partition] = record.Timestamp;
        if (!_query.Filter.Matches(record) || !_kept.Add(record) || _kept.Count <= _query.Most) return;
        var last = _kept.Max;
        _kept.Remove(last);
        var place = last.TopicPartition;
        _dropped[place] = _dropped.TryGetValue(place, out var before) ? _isBackwards
            ? Math.Max(before, last.Offset)
            : Math.Min(before, last.Offset) : last.Offset;
    }

    /// <summary>How far a partition of the step is read.</summary>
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

    /// <summary>What was found since the last time.</summary>
    public FoundRecords Tell(bool isLast)
    {
        var news = _kept.Where(record => _told.Add((record.Partition, record.Offset))).Select(record => RecordSearch.Row(record, Contents.InList)).ToList();
        return new FoundRecords(news, _done + _passed.Values.Sum(), _total, isLast ? Next() : null);
    }

    private bool MayHaveMore(TopicPartition partition)
    {
        if (_kept.Count < _query.Most || !_edges.TryGetValue(partition, out var edge)) return true;
        return _isBackwards ? edge > _kept.Max.Timestamp : edge < _kept.Max.Timestamp;
    }

    private string? Next()
    {
        var positions = _left.ToDictionary(one => one.Key.Partition, one =>
            _dropped.TryGetValue(one.Key, out var dropped) ? _isBackwards ? dropped + 1 : dropped : _isBackwards ? one.Value.To : one.Value.From);
        return _left.All(one => positions[one.Key.Partition] == (_isBackwards ? one.Value.From : one.Value.To)) ? null : RecordQuery.Write(positions);
    }

    // Those that come first in the search are the least.
    private int Compare(ConsumeResult<byte[]?, byte[]?> one, ConsumeResult<byte[]?, byte[]?> other)
    {
        var order = one.Timestamp != other.Timestamp ? one.Timestamp.CompareTo(other.Timestamp)
            : one.Partition != other.Partition ? one.Partition.CompareTo(other.Partition)
            : one.Offset.CompareTo(other.Offset);
        return _isBackwards ? -order : order;
    }
}
