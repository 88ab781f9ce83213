using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Fetching;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Storage.Scrubbing;
using Barnabas.Storage.Segments;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Repairs this broker's damaged segments from the other replicas, one at a time, and retries with a backoff. It fetches as a consumer does, which leaders and
/// followers of every version serve, and which changes no replication state. Thread-safe; runs as one background loop.
/// </summary>
internal sealed class ReplicaRepairer(int localId, DamagedSegments damage, BrokerNetwork brokers, MetadataCache metadata, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    private const int FetchBytes = 1024 * 1024;

    // Long enough for a replica that reads from remote storage.
    private const int FetchWaitMs = 10_000;

    // A failed attempt may have fetched a whole log, so attempts take at most a tenth of the time.
    private const int BackoffPerAttemptTime = 10;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _wake = new(time);
    private Dictionary<LogSegment, Attempt> _attempts = [];
    private Task _running = Task.CompletedTask;

    public void Start()
    {
        damage.Added += _wake.Set;
        _running = BackgroundLoop.RunAsync("replica-repair", RunAsync, time, logger, _stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            var segments = damage.List().FindAll(static damaged => !damaged.Log.IsMetadataLog && !damaged.Log.IsFuture);
            _attempts = _attempts.IntersectBy(segments.Select(static damaged => damaged.Segment), static attempt => attempt.Key).ToDictionary();
            foreach (var damaged in segments)
            {
                if (damaged.IsInLog && (!_attempts.TryGetValue(damaged.Segment, out var last) || time.GetElapsedTime(last.EndedAt) >= last.Backoff))
                    await TryRepairAsync(damaged, last: _attempts.GetValueOrDefault(damaged.Segment));
            }
            await _wake.PauseAsync(segments.Count > 0 ? FirstBackoff : Timeout.InfiniteTimeSpan, _stopping.Token);
        }
    }

    private async Task TryRepairAsync(DamagedSegment damaged, Attempt? last)
    {
        var (log, startedAt, reason) = (damaged.Log, time.GetTimestamp(), last?.Reason);
        try
        {
            var others = metadata.Image.Topics.Find(log.TopicId)?.Partition(log.TopicPartition.Partition) is { } partition ? OtherReplicas(partition) : [];
            if (others.Count == 0)
                throw new RepairException("the partition has no other replica");
            // A coordinator's replica is not compacted while it is offline.
            var isCompacted = log.Config.Compact || TopicNames.IsInternal(log.TopicPartition.Topic);
            await log.RepairAsync(damaged, others, (broker, offset) => FetchAsync(broker, log, offset), isCompacted).WaitAsync(log.LogDirectory.TimedOutToken);
        }
        catch (Exception e) when (e is RepairException or KafkaStorageException || e is OperationCanceledException && log.LogDirectory.IsOffline)
        {
            if (e.Message != reason && damaged.IsInLog)
                ScrubLogMessages.NotRepaired(logger, damaged.Segment.LogPath, log.TopicPartition, reason = e.Message);
        }
        finally
        {
            var failures = (last?.Failures ?? 0) + 1;
            var backoff =
                ExponentialBackoff.After(failures, FirstBackoff, MaxBackoff) + (time.GetElapsedTime(startedAt) * Math.Min(failures, BackoffPerAttemptTime));
            _attempts[damaged.Segment] = new(failures, time.GetTimestamp(), backoff, reason);
        }
    }

    private List<int> OtherReplicas(PartitionRegistration partition) =>
        [.. partition.Replicas.Where(id => id != localId).OrderByDescending(id => partition.Isr.Contains(id))];

    private async Task<ReplicaRecords> FetchAsync(int brokerId, UnifiedLog log, long offset)
    {
        if (metadata.Image.Cluster.AliveBroker(brokerId) is null)
            throw new KafkaException(ErrorCode.BrokerNotAvailable);
        var partition = new FetchRequest.FetchPartition
        {
            Partition = log.TopicPartition.Partition,
            FetchOffset = offset,
            PartitionMaxBytes = FetchBytes,
        };
        var request = new FetchRequest
        {
            ReplicaState = new() { ReplicaId = FetchingClient.DebuggingReplicaId },
            MaxWaitMs = FetchWaitMs,
            MinBytes = 1,
            MaxBytes = FetchBytes,
            Topics = [new() { TopicId = log.TopicId, Partitions = [partition] }],
        };
        while (true)
        {
            var response = await brokers.SendAsync(brokerId, request, RequestTimeout, _stopping.Token);
            if (response.Responses is [{ Partitions: [var data] }])
                return data.ErrorCode == ErrorCode.None ? new(data.Records.GetValueOrDefault(), data.HighWatermark) : throw new KafkaException(data.ErrorCode);
            if (response.ThrottleTimeMs <= 0)
                throw new KafkaException(response.ErrorCode == ErrorCode.None ? ErrorCode.UnknownServerError : response.ErrorCode);
            await Task.Delay(TimeSpan.FromMilliseconds(response.ThrottleTimeMs), time, _stopping.Token);
        }
    }

    private sealed record Attempt(int Failures, long EndedAt, TimeSpan Backoff, string? Reason);
}
