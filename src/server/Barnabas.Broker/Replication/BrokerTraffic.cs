using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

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

/// <summary>Bytes, records and requests since the broker started. Thread-safe.</summary>
internal sealed class TrafficCounters(TrafficCounters? total = null)
{
    private readonly StripedCounters _counters = new((int)Counter.FailedFetches + 1);

    public long BytesIn => Read(Counter.BytesIn);

    public long BytesOut => Read(Counter.BytesOut);

    public long MessagesIn => Read(Counter.MessagesIn);

    public long BytesRejected => Read(Counter.BytesRejected);

    public long Appends => Read(Counter.Appends);

    public long FailedAppends => Read(Counter.FailedAppends);

    public long Fetches => Read(Counter.Fetches);

    public long FailedFetches => Read(Counter.FailedFetches);

    /// <summary>Counts an attempt to append to one partition.</summary>
    public void CountAppend()
    {
        Add(Counter.Appends, 1);
        total?.CountAppend();
    }

    /// <summary>Counts a rejected append. As in Kafka, leader changes, storage errors, and oversized or corrupt batches are not failed appends.</summary>
    public void CountAppendError(ErrorCode error, int bytes)
    {
        if (error == ErrorCode.MessageTooLarge)
            Add(Counter.BytesRejected, bytes);
        else if (error is not (ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError or ErrorCode.RecordListTooLarge or ErrorCode.CorruptMessage))
            Add(Counter.FailedAppends, 1);
        total?.CountAppendError(error, bytes);
    }

    public void CountFetches(int partitions)
    {
        Add(Counter.Fetches, partitions);
        total?.CountFetches(partitions);
    }

    /// <summary>Counts a failed read. As in Kafka, errors that clients routinely handle, such as OFFSET_OUT_OF_RANGE, are not failed fetches.</summary>
    public void CountFetchError(ErrorCode error)
    {
        if (error is not (ErrorCode.UnknownServerError or ErrorCode.CorruptMessage))
            return;
        Add(Counter.FailedFetches, 1);
        total?.CountFetchError(error);
    }

    public void CountIn(int bytes, long messages)
    {
        Add(Counter.BytesIn, bytes);
        Add(Counter.MessagesIn, messages);
        total?.CountIn(bytes, messages);
    }

    public void CountOut(int bytes)
    {
        Add(Counter.BytesOut, bytes);
        total?.CountOut(bytes);
    }

    private long Read(Counter counter) => _counters.Read((int)counter);

    private void Add(Counter counter, long amount) => _counters.Add((int)counter, amount);

    private enum Counter
    {
        BytesIn,
        BytesOut,
        MessagesIn,
        BytesRejected,
        Appends,
        FailedAppends,
        Fetches,
        FailedFetches,
    }
}
