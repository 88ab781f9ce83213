using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Streams.Running;

/// <summary>
/// Tracks which records of a table's input topic the source node has skipped, so that a restoration from that topic can tell a row from an invalid record. The
/// state is three marks that are committed with the offsets: the first tracked offset, the last skipped offset, and a filter with one bit for each skipped
/// offset modulo 61. Each mark only grows, because the highest committed value of a mark takes effect. Not thread-safe.
/// </summary>
internal sealed class SkippedOffsets
{
    private const int FilterBits = 61;

    // Enough for 15 tables in one task. Brokers limit offset metadata to 4,096 characters by default, and windowed aggregations need marks too.
    private const int MaxMarkBytes = 768;

    private readonly Dictionary<string, long> _marks;
    private readonly string _first;
    private readonly string _last;
    private readonly string _filter;

    public SkippedOffsets(StreamTask task, string topic)
    {
        // The names contain a hash, because brokers limit the size of offset metadata.
        var name = $"{Murmur2.PartitionForKey(Encoding.UTF8.GetBytes(topic), int.MaxValue):x}";
        (_marks, _first, _last, _filter) = (task.Marks, $"from:{name}", $"last:{name}", $"skip:{name}");
    }

    /// <summary>Starts tracking at an offset, unless an earlier owner of the task has started.</summary>
    public void StartTracking(long offset)
    {
        if (CommitMetadata.SizeOf(_marks.Keys) <= MaxMarkBytes)
            _marks.TryAdd(_first, offset);
    }

    public void Add(long offset)
    {
        if (!_marks.ContainsKey(_first))
            return;
        _marks[_last] = Math.Max(offset, _marks.GetValueOrDefault(_last));
        _marks[_filter] = _marks.GetValueOrDefault(_filter) | BitOf(offset);
    }

    /// <summary>Whether a record before the committed offset certainly became a row. False if it was skipped or if that is unknown.</summary>
    public bool WasProcessed(long offset) =>
        offset >= _marks.GetValueOrDefault(_first, long.MaxValue)
        && (offset > _marks.GetValueOrDefault(_last, -1) || (_marks.GetValueOrDefault(_filter) & BitOf(offset)) == 0);

    private static long BitOf(long offset) => 1L << (int)(offset % FilterBits);
}
