using System.Collections.Concurrent;
using Barnabas.Protocol;

namespace Barnabas.Broker.Replication;

/// <summary>The traffic counters of a broker. They outlive the replicas that add to them, so they never decrease. Thread-safe.</summary>
internal sealed class BrokerTraffic
{
    private readonly ConcurrentDictionary<Uuid, TrafficCounters> _topics = new();

    /// <summary>Appends as leader, and reads by consumers.</summary>
    public TrafficCounters Clients { get; } = new();

    /// <summary>Appends as follower, and reads by followers.</summary>
    public TrafficCounters Replication { get; } = new();

    /// <summary>The portion of the <see cref="Replication"/> traffic that goes to replicas being added by a reassignment.</summary>
    public TrafficCounters Reassignment { get; } = new();

    /// <summary>The client traffic of one topic, which also counts towards <see cref="Clients"/>.</summary>
    public TrafficCounters ForTopic(Uuid topicId) => _topics.GetOrAdd(topicId, static (_, total) => new TrafficCounters(total), Clients);

    public void RemoveTopic(Uuid topicId) => _topics.TryRemove(topicId, out _);

    public void CountReplicationIn(int bytes, bool isReassignment)
    {
        Replication.CountIn(bytes, messages: 0);
        if (isReassignment)
            Reassignment.CountIn(bytes, messages: 0);
    }

    public void CountReplicationOut(int bytes, bool isReassignment)
    {
        Replication.CountOut(bytes);
        if (isReassignment)
            Reassignment.CountOut(bytes);
    }
}

/// <summary>Bytes and records since the broker started. Thread-safe.</summary>
internal sealed class TrafficCounters(TrafficCounters? total = null)
{
    private long _bytesIn;
    private long _bytesOut;
    private long _messagesIn;

    public long BytesIn => Interlocked.Read(ref _bytesIn);

    public long BytesOut => Interlocked.Read(ref _bytesOut);

    public long MessagesIn => Interlocked.Read(ref _messagesIn);

    public void CountIn(int bytes, long messages)
    {
        Interlocked.Add(ref _bytesIn, bytes);
        Interlocked.Add(ref _messagesIn, messages);
        total?.CountIn(bytes, messages);
    }

    public void CountOut(int bytes)
    {
        Interlocked.Add(ref _bytesOut, bytes);
        total?.CountOut(bytes);
    }
}
