using Barnabas.Protocol;

namespace Barnabas.Metadata.Publishing;

/// <summary>
/// The latest topics for which this process has replayed a committed <c>RemoveTopicRecord</c>, including during its startup. Unlike a topic's absence from an
/// image, this proves a deletion. Thread-safe.
/// </summary>
internal sealed class RemovedTopics
{
    private const int MaxTopics = 65_536;

    private readonly HashSet<Uuid> _ids = [];
    private readonly Queue<Uuid> _order = [];

    public void Add(Uuid topicId)
    {
        lock (_ids)
        {
            if (_ids.Add(topicId))
                _order.Enqueue(topicId);
            if (_order.Count > MaxTopics)
                _ids.Remove(_order.Dequeue());
        }
    }

    public bool Contains(Uuid topicId)
    {
        lock (_ids)
            return _ids.Contains(topicId);
    }
}
