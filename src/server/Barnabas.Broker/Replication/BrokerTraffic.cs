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

/// <summary>Bytes, records and requests since the broker started. Thread-safe.</summary>
internal sealed class TrafficCounters(TrafficCounters? total = null)
{
    private long _bytesIn;
    private long _bytesOut;
    private long _messagesIn;
    private long _bytesRejected;
    private long _appends;
    private long _failedAppends;
    private long _fetches;
    private long _failedFetches;

    public long BytesIn => Interlocked.Read(ref _bytesIn);

    public long BytesOut => Interlocked.Read(ref _bytesOut);

    public long MessagesIn => Interlocked.Read(ref _messagesIn);

    public long BytesRejected => Interlocked.Read(ref _bytesRejected);

    public long Appends => Interlocked.Read(ref _appends);

    public long FailedAppends => Interlocked.Read(ref _failedAppends);

    public long Fetches => Interlocked.Read(ref _fetches);

    public long FailedFetches => Interlocked.Read(ref _failedFetches);

    /// <summary>Counts an attempt to append to one partition.</summary>
    public void CountAppend()
    {
        Interlocked.Increment(ref _appends);
        total?.CountAppend();
    }

    /// <summary>Counts a rejected append. As in Kafka, leader changes, storage errors, and oversized or corrupt batches are not failed appends.</summary>
    public void CountAppendError(ErrorCode error, int bytes)
    {
        if (error == ErrorCode.MessageTooLarge)
            Interlocked.Add(ref _bytesRejected, bytes);
        else if (error is not (ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError or ErrorCode.RecordListTooLarge or ErrorCode.CorruptMessage))
            Interlocked.Increment(ref _failedAppends);
        total?.CountAppendError(error, bytes);
    }

    public void CountFetches(int partitions)
    {
        Interlocked.Add(ref _fetches, partitions);
        total?.CountFetches(partitions);
    }

    /// <summary>Counts a failed read. As in Kafka, errors that clients routinely handle, such as OFFSET_OUT_OF_RANGE, are not failed fetches.</summary>
    public void CountFetchError(ErrorCode error)
    {
        if (error is not (ErrorCode.UnknownServerError or ErrorCode.CorruptMessage))
            return;
        Interlocked.Increment(ref _failedFetches);
        total?.CountFetchError(error);
    }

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
