using Barnabas.Connect.Records;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>The converted records of one poll, and any that were read ahead, until the sink accepts them. Not thread-safe.</summary>
internal sealed class SinkBatch
{
    private readonly Dictionary<TopicPartition, long> _next = [];

    public IReadOnlyList<SinkRecord> Records { get; private set; } = [];

    /// <summary>Whether the batch has neither records nor offsets. A batch whose records were all dropped or skipped still has offsets.</summary>
    public bool IsEmpty => _next.Count == 0;

    /// <summary>The offset after the last polled record of each partition, before any transform.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Next => _next;

    /// <summary>Keeps only the records that the sink has not acknowledged, and returns their offsets by partition.</summary>
    public ILookup<TopicPartition, long> Retain(IReadOnlyList<SinkRecord> remaining) =>
        (Records = remaining).ToLookup(record => new TopicPartition(record.OriginalTopic, record.OriginalPartition), record => record.Offset);

    public void Add(IReadOnlyList<SinkRecord> records) => Records = Records.Count == 0 ? records : [.. Records, .. records];

    /// <summary>Records the offset of a partition's last polled record.</summary>
    public void Passed(TopicPartition partition, long offset) => _next[partition] = offset + 1;

    /// <summary>Removes partitions that were closed or repositioned. Does not modify the list that the sink has received.</summary>
    public void Remove(IReadOnlyCollection<TopicPartition> partitions)
    {
        if (IsEmpty)
            return;
        var removed = partitions.ToHashSet();
        foreach (var partition in removed)
            _next.Remove(partition);
        Records = IsEmpty ? [] : [.. Records.Where(record => !removed.Contains(new TopicPartition(record.OriginalTopic, record.OriginalPartition)))];
    }

    /// <summary>Removes and returns the records of a partition from an offset on. Does not modify the list that the sink has received.</summary>
    public List<SinkRecord> RemoveFrom(TopicPartition partition, long offset)
    {
        var parts = Records.ToLookup(record => record.Offset >= offset && new TopicPartition(record.OriginalTopic, record.OriginalPartition) == partition);
        Records = [.. parts[false]];
        return [.. parts[true]];
    }

    public void Clear()
    {
        _next.Clear();
        Records = [];
    }
}
