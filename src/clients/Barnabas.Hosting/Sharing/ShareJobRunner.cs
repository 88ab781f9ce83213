using System.Globalization;
using System.Runtime.ExceptionServices;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Hosting.Dispatching;
using Barnabas.Hosting.Handlers;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Hosting.Sharing;

/// <summary>
/// Runs the steps that a <see cref="ShareScheduler"/> starts on the thread pool, and turns its verdicts into acknowledgements. Thread-safe: one lock guards the
/// scheduler and the acquisition window. It is taken before the fetcher's lock, and no handler runs under it.
/// </summary>
internal sealed class ShareJobRunner(
    ShareFetcher fetcher,
    HandlerOptions options,
    int deliveryLimit,
    HandlerInvoker invoker,
    DeadLetterProducer? deadLetters,
    ILogger logger
)
{
    private readonly Lock _gate = new();
    private readonly ShareScheduler _scheduler = new(options, deliveryLimit);
    private readonly Dictionary<ShareJob, ShareDelivery> _deliveries = [];

    // Never disposed, because an abandoned call may still use its token.
    private readonly CancellationTokenSource _cancellation = new();
    private long _recentRecordBytes;
    private bool _isStopping;
    private bool _isCancelled;
    private volatile ExceptionDispatchInfo? _fatalError;

    public int LastHandledDelivery => _scheduler.LastHandledDelivery;

    public bool IsDrained
    {
        get
        {
            lock (_gate)
                return _fatalError is not null || (_isCancelled ? _scheduler.Running.Count == 0 : _scheduler.IsEmpty);
        }
    }

    /// <summary>Rethrows a fatal exception of a call, such as <see cref="OutOfMemoryException"/>.</summary>
    public void ThrowIfFailed() => _fatalError?.Throw();

    /// <summary>Takes buffered records and starts the steps that are due.</summary>
    /// <returns>The number of records to acquire, at most <paramref name="maxRecords"/>.</returns>
    public int Advance(int maxRecords)
    {
        lock (_gate)
        {
            var now = fetcher.Now;
            do
            {
                while (!_isCancelled && _scheduler.TryStart(now) is { } job)
                    _ = RunAsync(job);
            } while ((_isStopping || _scheduler.FreeSlots > 0) && TryAdd(now));
            if (_scheduler.FreeSlots is not (> 0 and var free))
                return 0;
            // Fast calls would otherwise wait for a round trip per record.
            var prefetch = Math.Min((fetcher.Window.Size - 1L) * (options.Concurrency ?? 1), options.MaxBufferedBytes / Math.Max(1, _recentRecordBytes));
            return (int)Math.Min(free + Math.Min(prefetch, fetcher.Window.Finished), maxRecords);
        }
    }

    public TimeSpan TimeUntilNextStart(TimeSpan max)
    {
        lock (_gate)
        {
            // Timers round down to milliseconds, and one that fires early would spin.
            var next = _isCancelled ? TimeSpan.MaxValue : _scheduler.NextStart;
            return TimeSpan.FromTicks(Math.Clamp((next - fetcher.Now).Ticks, TimeSpan.TicksPerMillisecond, max.Ticks));
        }
    }

    /// <summary>Releases the records that have not started or wait for a retry.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopping = true;
            foreach (var job in _scheduler.Stop(fetcher.Now))
                Apply(job, ShareVerdict.Release);
        }
    }

    /// <summary>Cancels the steps in progress, and starts no more.</summary>
    public void Cancel()
    {
        lock (_gate)
            _isCancelled = true;
        _ = HandlerInvoker.CancelAsync(_cancellation, logger);
    }

    /// <summary>Reports the jobs that are incomplete. Closing the share sessions releases their records.</summary>
    public void Abandon(TimeSpan elapsed)
    {
        Advance(0);
        lock (_gate)
        {
            if (_scheduler.Running.Select(static job => job.Record.TopicPartition).Distinct().ToList() is { Count: > 0 } partitions)
                HostingLogMessages.CallsAbandoned(logger, string.Join(", ", partitions), elapsed);
            foreach (var delivery in _deliveries.Values)
                LogIfArchived(delivery);
            _deliveries.Clear();
        }
    }

    /// <summary>Describes failing records and slow calls, for the health check.</summary>
    public List<string> DescribeProblems(TimeSpan slowCallThreshold)
    {
        lock (_gate)
        {
            var now = fetcher.Now;
            var failing = _scheduler.Waiting.Concat(_scheduler.Running).Where(static job => job.Error is not null);
            var slow = _scheduler.Running.Where(job => now - job.StartAt > slowCallThreshold);
            return
            [
                .. failing.Select(job =>
                    Describe(
                        job,
                        job.DeadLetterError is { } error ? $"cannot be written to {deadLetters!.Topic}: {error.Message}" : $"is failing: {job.Error!.Message}"
                    )
                ),
                .. slow.Select(job =>
                    Describe(job, string.Create(CultureInfo.InvariantCulture, $"has been in progress for {(now - job.StartAt).TotalSeconds:0} s"))
                ),
            ];
        }

        static string Describe(ShareJob job, string state) => $"{job.Record.TopicPartition} offset {job.Record.Offset} {state}";
    }

    private bool TryAdd(TimeSpan now)
    {
        if (!fetcher.TryTake(out var delivery))
            return false;
        var job = new ShareJob(delivery.Record, delivery.DeliveryCount);
        _deliveries[job] = delivery;
        _recentRecordBytes = Math.Max(job.SizeBytes, _recentRecordBytes - (_recentRecordBytes / 8));
        // A crash leaves no opportunity to log it later.
        if (job.DeliveryCount >= deliveryLimit)
            ShareHandlerLogMessages.LastDelivery(logger, job.Record.TopicPartition, job.Record.Offset, job.DeliveryCount);
        Apply(job, _scheduler.Add(job, now));
        return true;
    }

    // Never faults.
    private async Task RunAsync(ShareJob job)
    {
        try
        {
            // Before the yield, so that calls that wait for a thread are counted too.
            using var registration = StarvationMonitor.Register();
            await Task.Yield();
            await (job.IsDeadLetter ? SendDeadLetterAsync(job) : CallAsync(job));
        }
#pragma warning disable CA1031 // The member's loop rethrows it, which stops the host.
        catch (Exception error)
#pragma warning restore CA1031
        {
            _fatalError ??= ExceptionDispatchInfo.Capture(error);
        }

        fetcher.Signal.Set();
    }

    private async Task CallAsync(ShareJob job)
    {
        var (partition, offset, attempt) = (job.Record.TopicPartition, job.Record.Offset, job.Attempts + 1);
        var failure = await invoker.InvokeAsync([job.Record], attempt, _cancellation.Token);
        if (failure is { Kind: FailureKind.Interrupted })
            HostingLogMessages.Interrupted(logger, partition, offset, failure.Error.Message);
        else if (failure is not null)
            HostingLogMessages.HandlingFailed(logger, partition, offset, attempt, failure.Error);
        lock (_gate)
        {
            var now = fetcher.Now;
            if (failure is null)
                fetcher.Window.RecordFinished(now - job.StartAt, job.DeliveryCount);
            var verdict = _scheduler.EndCall(job, failure, now);
            if (verdict == ShareVerdict.Reject)
                HostingLogMessages.Skipped(logger, partition, offset, job.Attempts);
            Apply(job, verdict);
        }
    }

    private async Task SendDeadLetterAsync(ShareJob job)
    {
        var (partition, offset, topic) = (job.Record.TopicPartition, job.Record.Offset, deadLetters!.Topic);
        Exception? failure = null;
        try
        {
            await deadLetters.SendAsync(job.Record, job.Error!, _cancellation.Token);
            if (job.Attempts == 0)
                ShareHandlerLogMessages.DeliveriesExhausted(logger, partition, offset, topic, job.DeliveryCount - 1);
            else
                HostingLogMessages.SentToDeadLetterTopic(logger, partition, offset, topic, job.Attempts);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            HostingLogMessages.DeadLetterFailed(logger, partition, offset, topic, error.Message);
            failure = error;
        }

        lock (_gate)
            Apply(job, _scheduler.EndDeadLetter(job, failure, fetcher.Now));
    }

    private void Apply(ShareJob job, ShareVerdict verdict)
    {
        // An abandoned call can end after the fetcher was disposed.
        if (verdict == ShareVerdict.Keep || !_deliveries.Remove(job, out var delivery))
            return;
        if (verdict == ShareVerdict.Release)
            LogIfArchived(delivery);
        delivery.IsFinished = true;
        fetcher.Acknowledge(
            delivery,
            verdict switch
            {
                ShareVerdict.Accept => AcknowledgeType.Accept,
                ShareVerdict.Reject => AcknowledgeType.Reject,
                _ => AcknowledgeType.Release,
            }
        );
    }

    private void LogIfArchived(ShareDelivery delivery)
    {
        if (delivery.DeliveryCount >= deliveryLimit)
            ShareHandlerLogMessages.Archived(logger, delivery.Partition.Partition, delivery.Offset);
    }
}
