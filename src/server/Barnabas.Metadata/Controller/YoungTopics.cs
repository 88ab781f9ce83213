using Barnabas.Protocol;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// The recent topics whose default replication factor was limited by the number of brokers. A controller cannot know how many brokers are still starting, so
/// these topics gain replicas on the brokers that join. Only the active controller knows them. Accessed only on the controller thread.
/// </summary>
internal sealed class YoungTopics(TimeProvider time)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    private readonly Dictionary<Uuid, long> _createdAt = [];

    public void Add(Uuid topicId) => _createdAt[topicId] = time.GetTimestamp();

    public void Remove(Uuid topicId) => _createdAt.Remove(topicId);

    public void Clear() => _createdAt.Clear();

    /// <summary>Returns the topics that are still young, and forgets the others.</summary>
    public IReadOnlyCollection<Uuid> Current()
    {
        foreach (var (topicId, createdAt) in _createdAt)
        {
            if (time.GetElapsedTime(createdAt) > MaxAge)
                _createdAt.Remove(topicId);
        }
        return _createdAt.Keys;
    }
}
