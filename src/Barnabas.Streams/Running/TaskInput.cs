namespace Barnabas.Streams.Running;

/// <summary>
/// The records that wait for a task. The oldest goes first, so a task with several topics goes on only when it has the next record of each, or knows that
/// there is none yet (KIP-695): a table's rows are there before the records that are joined with them. It reads no clock and no network.
/// </summary>
/// <param name="maxIdle">How long to wait for a topic that has nothing new; null never to wait.</param>
/// <param name="lagOf">How many records of a topic are still to be fetched; null while that is not known.</param>
internal sealed class TaskInput(TimeSpan? maxIdle, Func<string, long?> lagOf)
{
    private readonly HashSet<string> _topics = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _idleSince = new(StringComparer.Ordinal);
    private readonly RecordQueues<InputRecord> _queues = new(record => record.Timestamp);
    private int _compared;

    public bool IsEmpty => _queues.TopicCount == 0;

    public void Include(string topic) => _topics.Add(topic);

    /// <param name="record">A record with bytes of its own.</param>
    public void Add(in InputRecord record) => _queues.Add(record.Topic, record);

    public int CountOf(string topic) => _queues.CountOf(topic);

    /// <summary>The offset of the first record of a topic that waits; null for none.</summary>
    public long? FirstOffsetOf(string topic) => CountOf(topic) == 0 ? null : _queues.Peek(topic).Offset;

    /// <summary>Notes that records of a topic have come, and tells whether they may be processed without waiting here.</summary>
    public bool Admits(string topic, TimeSpan now)
    {
        _idleSince.Remove(topic);
        return IsEmpty && !WaitsForAnyBut(topic, now);
    }

    /// <summary>Whether <see cref="TryTake"/> may go on.</summary>
    public bool IsReady(TimeSpan now)
    {
        _compared = IsEmpty || WaitsForAnyBut(null, now) ? 0 : _queues.TopicCount;
        return _compared > 0;
    }

    /// <summary>Takes the oldest record; false when a topic has run dry, and <see cref="IsReady"/> has to look again.</summary>
    public bool TryTake(out InputRecord record)
    {
        record = default;
        return _queues.TopicCount == _compared && _queues.TryTake(out record);
    }

    private bool WaitsForAnyBut(string? atHand, TimeSpan now)
    {
        if (maxIdle is not { } patience) return false;
        var waits = false;
        foreach (var topic in _topics)
        {
            if (topic == atHand || CountOf(topic) > 0) continue;
            if (lagOf(topic) is not 0) return true;
            _idleSince.TryAdd(topic, now);
            waits |= now - _idleSince[topic] < patience;
        }
        return waits;
    }
}
