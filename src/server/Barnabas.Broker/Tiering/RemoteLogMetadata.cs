using Barnabas.Broker.Cache;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Tiering.Metadata;
using Barnabas.Transport;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// The remote segments of the whole cluster, replayed from all partitions of <c>__remote_log_metadata</c>. Each leader is polled separately, so an unreachable
/// one delays only its own partitions. State changes only by replay: a writer waits until it has read its own records. Thread-safe.
/// </summary>
internal sealed class RemoteLogMetadata(MetadataCache metadata, MetadataLeaders leaders, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromSeconds(30);

    // Leader changes cause short failures, which are not logged.
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(10);

    private readonly Signal _wake = new(time);
    private readonly Dictionary<int, Task> _polls = [];
    private readonly LogLimiter<int> _failures = new(time, maxPerMinute: 10);
    private readonly Dictionary<int, long> _failingSince = [];
    private volatile MetadataReplay[] _replays = [];

    /// <summary>Raised when partitions of the metadata topic have finished loading.</summary>
    public event Action? Loaded;

    /// <summary>Whether the metadata topic exists. Until then, there are no remote segments and none can be added.</summary>
    public bool HasTopic => Topic is not null;

    /// <summary>The replay of each partition of the metadata topic.</summary>
    public IReadOnlyList<MetadataReplay> Replays => _replays;

    /// <summary>The number of partitions of the metadata topic that are not loaded.</summary>
    public int UnloadedCount =>
        Topic is not { } topic ? 0
        : _replays is [var first, ..] replays && first.Id.TopicId == topic.Id ? replays.Count(static replay => !replay.IsLoaded)
        : topic.PartitionCount;

    private TopicImage? Topic => metadata.Image.Topics.Find(RemoteLogRecords.Topic);

    /// <summary>Returns a partition's current segments, or null while its metadata is loading.</summary>
    public RemotePartition? Find(TopicIdPartition partition) =>
        !HasTopic ? new(partition)
        : ReplayOf(partition) is { IsLoaded: true } replay ? replay.Catalog.Of(partition)
        : null;

    public void Wake() => _wake.Set();

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var topic = Topic;
            var replays = UpdateReplays(topic);
            foreach (var ofLeader in replays.GroupBy(replay => topic!.Partition(replay.Id.Partition)?.Leader ?? -1).Where(static group => group.Key >= 0))
            {
                if (_polls.GetValueOrDefault(ofLeader.Key) is { IsCompleted: false })
                    continue;
                // Reports an unexpected exception of the previous poll.
                if (_polls.Remove(ofLeader.Key, out var previous))
                    await previous;
                _polls[ofLeader.Key] = PollAsync(ofLeader.Key, [.. ofLeader], stopping);
            }
            await _wake.PauseAsync(Array.Exists(replays, static replay => replay.IsBehind) ? RetryBackoff : PollInterval, stopping);
        }
    }

    /// <summary>Appends records of one partition as a batch, and waits until this broker has applied them.</summary>
    /// <exception cref="KafkaException">The records may or may not have been appended.</exception>
    public async Task AppendAsync(TopicIdPartition partition, IReadOnlyCollection<byte[]> values, CancellationToken cancellation)
    {
        if (ReplayOf(partition) is not { } replay || Topic?.Partition(replay.Id.Partition) is not { Leader: >= 0 and var leader })
            throw MetadataLeaders.Failure(ErrorCode.LeaderNotAvailable);
        var end = await leaders.AppendAsync(leader, replay.Id, BuildBatch(values), cancellation) + values.Count;
        await AwaitReplayAsync(replay, end, ReplayTimeout, cancellation);
    }

    private async Task AwaitReplayAsync(MetadataReplay replay, long endOffset, TimeSpan timeout, CancellationToken cancellation)
    {
        var reached = replay.WaitFor(endOffset);
        _wake.Set();
        await using var timer = time.CreateTimer(
            static state => ((TaskCompletionSource)state!).TrySetException(MetadataLeaders.Failure(ErrorCode.RequestTimedOut)),
            reached,
            timeout,
            Timeout.InfiniteTimeSpan
        );
        await using (cancellation.UnsafeRegister(static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), reached))
            await reached.Task;
    }

    /// <summary>Applies a partition's committed records now. Returns false if its metadata is loading, unavailable or slow to arrive.</summary>
    public async Task<bool> TryCatchUpAsync(TopicIdPartition partition, CancellationToken cancellation)
    {
        if (ReplayOf(partition) is not { IsLoaded: true } replay || Topic?.Partition(replay.Id.Partition) is not { Leader: >= 0 and var leader })
            return !HasTopic;
        try
        {
            var ends = await leaders.ListOffsetsAsync(leader, [replay], UnifiedLog.LatestTimestamp, cancellation);
            if (!ends.TryGetValue(replay.Id.Partition, out var end))
                return false;
            await AwaitReplayAsync(replay, end, PollInterval, cancellation);
            return true;
        }
        catch (KafkaException)
        {
            // The poll of that leader logs a lasting failure.
            return false;
        }
    }

    private byte[] BuildBatch(IReadOnlyCollection<byte[]> values)
    {
        using var builder = new RecordBatchBuilder(RecordBatchOptions.Default);
        foreach (var value in values)
            builder.Append(time.GetUtcNow().ToUnixTimeMilliseconds(), null, value);
        return builder.Build().ToArray();
    }

    private MetadataReplay? ReplayOf(TopicIdPartition partition) =>
        _replays is [var first, ..] replays && first.Id.TopicId == Topic?.Id ? replays[RemoteLogRecords.PartitionOf(partition, replays.Length)] : null;

    // Partitions that are added later are ignored: they would change the partition of existing records.
    private MetadataReplay[] UpdateReplays(TopicImage? topic)
    {
        if (_replays.FirstOrDefault()?.Id.TopicId != topic?.Id)
            _replays = topic is null ? [] : [.. Enumerable.Range(0, topic.PartitionCount).Select(index => new MetadataReplay(topic.Id, index, logger))];
        return _replays;
    }

    private async Task PollAsync(int leader, List<MetadataReplay> replays, CancellationToken stopping)
    {
        var loading = replays.Count(static replay => !replay.IsLoaded);
        try
        {
            await BeginAsync(leader, replays.FindAll(static replay => replay.NextOffset < 0), stopping);
            await FetchAllAsync(leader, replays.FindAll(static replay => replay.NextOffset >= 0), stopping);
            lock (_failingSince)
                _failingSince.Remove(leader);
        }
        catch (Exception error) when (error is KafkaException or IOException)
        {
            lock (_failingSince)
            {
                if (
                    !_failingSince.TryAdd(leader, time.GetTimestamp())
                    && time.GetElapsedTime(_failingSince[leader]) > QuietPeriod
                    && _failures.TryAcquire(leader)
                )
                    TieringLogMessages.MetadataNotRead(logger, leader, error.Message);
            }
        }
        if (replays.Count(static replay => !replay.IsLoaded) < loading)
            Loaded?.Invoke();
    }

    private async Task BeginAsync(int leader, List<MetadataReplay> replays, CancellationToken stopping)
    {
        if (replays.Count == 0)
            return;
        var starts = await leaders.ListOffsetsAsync(leader, replays, UnifiedLog.EarliestTimestamp, stopping);
        var ends = await leaders.ListOffsetsAsync(leader, replays, UnifiedLog.LatestTimestamp, stopping);
        foreach (var replay in replays)
        {
            if (starts.TryGetValue(replay.Id.Partition, out var start) && ends.TryGetValue(replay.Id.Partition, out var end))
                replay.Begin(start, end);
        }
    }

    // The failure of one partition does not stop the others.
    private async Task FetchAllAsync(int leader, List<MetadataReplay> replays, CancellationToken stopping)
    {
        KafkaException? failure = null;
        for (var hasAdvanced = replays.Count > 0; hasAdvanced && !stopping.IsCancellationRequested; )
        {
            hasAdvanced = false;
            await leaders.FetchAsync(leader, replays, OnFetched, stopping);

            void OnFetched(MetadataReplay replay, ErrorCode error, ReadOnlyMemory<byte> batches)
            {
                try
                {
                    if (error == ErrorCode.OffsetOutOfRange)
                        Restart(replay);
                    else
                        hasAdvanced |= error == ErrorCode.None ? replay.Apply(batches) : throw MetadataLeaders.Failure(error);
                }
                catch (KafkaException e)
                {
                    failure = e;
                }
            }
        }
        if (failure is not null)
            throw failure;
    }

    private void Restart(MetadataReplay replay)
    {
        if (_replays is var replays && replays.ElementAtOrDefault(replay.Id.Partition) == replay)
            replays[replay.Id.Partition] = new(replay.Id.TopicId, replay.Id.Partition, logger);
    }
}
