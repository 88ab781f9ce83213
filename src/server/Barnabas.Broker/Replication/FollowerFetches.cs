using System.Collections.Concurrent;
using Barnabas.Broker.Purgatory;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Tracks delayed follower fetches by broker id. When this broker becomes the leader of another partition, the pending fetches of that partition's followers
/// are completed early. This keeps replication of the partition's first record from waiting for replica.fetch.wait.max.ms.
/// </summary>
internal sealed class FollowerFetches
{
    private readonly ConcurrentDictionary<int, FetchWaiters> _waiting = new();

    public void Add(int brokerId, DelayedFetch fetch) => _waiting.GetOrAdd(brokerId, static _ => new FetchWaiters()).Add(fetch);

    public void Remove(int brokerId, DelayedFetch fetch) => _waiting[brokerId].Remove(fetch);

    public void End(int brokerId) => _waiting.GetValueOrDefault(brokerId)?.Wake(DelayedFetch.Interrupt);
}
