using System.Collections.Concurrent;
using Barnabas.Protocol;

namespace Barnabas.Broker.Tiering;

/// <summary>The counters of Kafka's <c>BrokerTopicMetrics</c> for tiered storage.</summary>
internal enum RemoteCounter
{
    CopyRequests,
    CopyBytes,
    CopyErrors,
    FetchRequests,
    FetchBytes,
    FetchErrors,
    DeleteRequests,
    DeleteErrors,
    BuildAuxStateRequests,
    BuildAuxStateErrors,
}

/// <summary>Counts the use of remote storage, in total and for each topic that exists. Thread-safe.</summary>
internal sealed class TieringTraffic
{
    private static readonly int CounterCount = Enum.GetValues<RemoteCounter>().Length;

    private readonly ConcurrentDictionary<Uuid, long[]> _topics = new();
    private readonly long[] _total = new long[CounterCount];
    private long _uploadSteps;

    /// <summary>A number that changes whenever any upload progresses.</summary>
    public long UploadSteps => Interlocked.Read(ref _uploadSteps);

    public void CountUploadStep() => Interlocked.Increment(ref _uploadSteps);

    public void Add(Uuid topicId, RemoteCounter counter, long count = 1)
    {
        Interlocked.Add(ref _total[(int)counter], count);
        Interlocked.Add(ref _topics.GetOrAdd(topicId, static _ => new long[CounterCount])[(int)counter], count);
    }

    public long Total(RemoteCounter counter) => Interlocked.Read(ref _total[(int)counter]);

    public long Of(Uuid topicId, RemoteCounter counter) => _topics.TryGetValue(topicId, out var counts) ? Interlocked.Read(ref counts[(int)counter]) : 0;

    /// <summary>Removes the counters of deleted topics.</summary>
    public void Retain(Func<Uuid, bool> exists)
    {
        foreach (var topicId in _topics.Keys.Where(topicId => !exists(topicId)))
            _topics.TryRemove(topicId, out _);
    }
}
