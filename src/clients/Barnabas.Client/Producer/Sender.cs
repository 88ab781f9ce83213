using System.Collections.Concurrent;
using Barnabas.Client.Networking;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producer;

/// <summary>
/// The single loop that sends a producer's batches and makes all decisions about batches, sequence numbers and retries. Connections, responses and producer ids
/// arrive through queues that wake it. An exception in the loop fails all pending records and the producer.
/// </summary>
internal sealed partial class Sender
{
    private const long Never = long.MaxValue;
    private readonly ClusterClient _cluster;
    private readonly ProducerOptions _options;
    private readonly RecordAccumulator _accumulator;
    private readonly TransactionManager? _transactions;
    private readonly ILogger _logger;
    private readonly UnobservedFailures _unobserved;
    private readonly ITimer _timer;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentQueue<ProduceOutcome> _outcomes = new();
    private readonly Dictionary<int, NodeSender> _nodes = [];
    private readonly List<PartitionQueue> _active = [];
    private readonly long _startTimestamp;
    private readonly long _lingerMs;
    private readonly long _deliveryMs;
    private volatile KafkaException? _fatal;
    private volatile bool _isClosing;
    private volatile bool _isForced;
    private Task _loop = Task.CompletedTask;

    public Sender(ClusterClient cluster, ProducerOptions options, RecordAccumulator accumulator, TransactionManager? transactions, ILogger logger)
    {
        _cluster = cluster;
        _options = options;
        _accumulator = accumulator;
        _transactions = transactions;
        _logger = logger;
        _unobserved = new UnobservedFailures(cluster.Time, logger);
        _startTimestamp = cluster.Time.GetTimestamp();
        _lingerMs = (long)options.Linger.TotalMilliseconds;
        _deliveryMs = (long)options.DeliveryTimeout.TotalMilliseconds;
        _timer = cluster.Time.CreateTimer(static state => ((Signal)state!).Set(), accumulator.Signal, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Milliseconds since the producer was created.</summary>
    public long NowMs => (long)_cluster.Time.GetElapsedTime(_startTimestamp).TotalMilliseconds;

    public UnreportedFailures Lost { get; } = new();

    /// <summary>The fatal error that stopped the sender, or null.</summary>
    public KafkaException? Fatal => _fatal;

    public void Start() => _loop = RunAsync();

    /// <summary>Flushes, fails any records that remain after <paramref name="timeout"/>, and stops the loop.</summary>
    public async Task StopAsync(TimeSpan timeout)
    {
        _isClosing = true;
        _accumulator.Signal.Set();
        try
        {
            if (timeout > TimeSpan.Zero)
                await EndAsync().WaitAsync(timeout, _cluster.Time);
        }
        catch (TimeoutException)
        {
            // The remaining records are failed below.
        }
        _isForced = true;
        _accumulator.Signal.Set();
        await _stopping.CancelLaterAsync();
        await _loop;
        _unobserved.Dispose();
        await _timer.DisposeAsync();
        _stopping.Dispose();
    }

    // With acks=0, closing is safe only after the broker has read the records. It handles requests in order, so a response to any later request confirms that.
    private async Task EndAsync()
    {
        var stopping = _stopping.Token;
        await _loop;
        if (_options.Acks != Acks.None)
            return;
        foreach (var node in _nodes.Values)
        {
            if (node.OpenConnection is not { } connection)
                continue;
            try
            {
                await connection.SendAsync(new ApiVersionsRequest(), connection.Versions.Choose(ApiKey.ApiVersions, highest: 2), stopping);
            }
            catch (Exception e) when (e is KafkaException or OperationCanceledException)
            {
                ProducerLogMessages.NodeUnreachable(_logger, node.NodeId, e.Message);
            }
        }
    }

    private async Task RunAsync()
    {
        OneThread.LeaveCallersContext();
        try
        {
            while (true)
            {
                var wakeMs = RunOnce();
                if (_isForced || (_isClosing && _accumulator.IsEmpty))
                    break;
                Arm(wakeMs);
                await _accumulator.Signal.WaitAsync();
            }
        }
        catch (Exception e)
        {
            ProducerLogMessages.LoopFailed(_logger, e);
            _fatal = new KafkaException(ErrorCode.UnknownServerError, $"The producer's sending loop failed: {e.Message}", e);
            _accumulator.Close();
        }
        FailEverything(_fatal ?? new KafkaException(ErrorCode.UnknownServerError, "Producer is closed forcefully."));
    }

    // Runs one iteration and returns the next wake-up time.
    private long RunOnce()
    {
        var now = NowMs;
        var wakeMs = Never;
        while (_outcomes.TryDequeue(out var outcome))
            Handle(outcome, now);
        _accumulator.CollectActivated(_active);
        Expire(now, ref wakeMs);
        if (_transactions is not null)
            FollowTransaction(_transactions);
        else if (_options.IsIdempotent && _active.Count > 0)
            ObtainProducerId(now, ref wakeMs);
        while (SendReady(now, ref wakeMs)) { }
        for (var i = _active.Count - 1; i >= 0; i--)
        {
            if (!_active[i].TryDeactivate())
                continue;
            _active[i] = _active[^1];
            _active.RemoveAt(_active.Count - 1);
        }
        return wakeMs;
    }

    private void Arm(long wakeMs)
    {
        if (wakeMs != Never)
            _timer.Change(TimeSpan.FromMilliseconds(Math.Max(1, wakeMs - NowMs)), Timeout.InfiniteTimeSpan);
    }

    private void FailEverything(KafkaException reason)
    {
        var batches = _accumulator.Incomplete();
        // The records of an open transaction are discarded anyway, and a fatal error has been logged.
        if (_transactions is null && _fatal is null && batches.Sum(static batch => (long)batch.CountUnobserved(trustsTasks: false)) is > 0 and var lost)
            ProducerLogMessages.ClosedWithRecords(_logger, lost);
        foreach (var batch in batches)
        {
            batch.Queue.Remove(batch);
            if (batch.IsOnWire)
                batch.MarkSendEndUnknown();
            batch.Queue.InFlight.Remove(batch);
            Lost.Add(batch.Queue.Partition, batch.CountWithoutHandler(), reason);
            batch.Complete(-1, -1, _ => reason, HandlerFailed, _accumulator.Callbacks);
            _accumulator.Remove(batch);
        }
        _accumulator.Memory.Close(reason);
    }

    private static void Dequeue(ProducerBatch batch)
    {
        batch.Queue.Remove(batch);
        batch.Queue.InFlight.Remove(batch);
    }

    private void Expire(long now, ref long wakeMs)
    {
        foreach (var queue in _active)
        {
            while (queue.Peek(out _) is { } waiting)
            {
                var (dueMs, failure) = (waiting.CreatedMs + _deliveryMs, queue.Failure ?? FindDeletion(queue.Partition));
                wakeMs = Math.Min(wakeMs, dueMs);
                if (dueMs > now && failure is null)
                    break;
                Dequeue(waiting);
                Fail(waiting, failure ?? Expired(waiting, now));
            }
            foreach (var sent in queue.InFlight)
            {
                if (!sent.IsOnWire || sent.IsDone)
                    continue;
                if (sent.CreatedMs + _deliveryMs <= now)
                {
                    var expired = Expired(sent, now);
                    _transactions?.OnBatchFailed(expired);
                    Complete(sent, -1, -1, _ => expired, expired);
                }
                else
                {
                    wakeMs = Math.Min(wakeMs, sent.CreatedMs + _deliveryMs);
                }
            }
        }
    }

    // A re-created topic can have fewer partitions.
    private KafkaException? FindDeletion(TopicPartition partition)
    {
        if (!_options.FailsDeletedPartitions)
            return null;
        var isDeleted = _cluster.Metadata.Current.Topics.TryGetValue(partition.Topic, out var topic)
            ? partition.Partition >= topic.Partitions.Count
            : _cluster.Metadata.TopicError(partition.Topic) == ErrorCode.UnknownTopicOrPartition;
        return isDeleted ? ErrorCode.UnknownTopicOrPartition.ToException($"Partition {partition.Partition} of {partition.Topic} no longer exists.") : null;
    }

    private KafkaTimeoutException Expired(ProducerBatch batch, long now)
    {
        var reason = batch.LastError is { } error
            ? $"The last attempt failed: {error.Message}"
            : "The request has not been sent, or no server response has been received yet.";
        var message =
            $"Expiring {batch.RecordCount} record(s) for {batch.Queue.Partition.Topic}-{batch.Queue.Partition.Partition}:{now - batch.CreatedMs} "
            + $"ms has passed since batch creation. {reason}{_cluster.Metadata.DescribeOutage()}";
        return new KafkaTimeoutException(message, batch.LastError).Because(_cluster.Metadata.OutageCause);
    }

    private void HandlerFailed(Exception error) => ProducerLogMessages.HandlerFailed(_logger, error);
}
