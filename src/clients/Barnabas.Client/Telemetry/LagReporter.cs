using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Positions;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Telemetry;

/// <summary>
/// Reports the lag of one group member's partitions whenever metrics are collected. A stuck application does not fetch, so its end offsets would stop growing.
/// Each collection therefore requests them for the next one. Thread-safe.
/// </summary>
internal sealed class LagReporter : IDisposable
{
    private const long LatestTimestamp = -1;

    // Weak, so that a consumer that is never disposed can be collected.
    private static readonly ConditionalWeakTable<LagReporter, object?> Reporters = [];

    private readonly ConsumerContext _context;
    private readonly OffsetLookup _lookup;
    private readonly CancellationToken _stopping;
    private volatile Dictionary<TopicPartition, long> _listedEnds = [];
    private int _isListing;

    static LagReporter() =>
        ClientTelemetry.Meter.CreateObservableGauge(
            "messaging.kafka.consumer.lag",
            static () => Reporters.SelectMany(static entry => entry.Key.Measure()),
            "{message}",
            "Records of an assigned partition that are not handled yet."
        );

    public LagReporter(ConsumerContext context, OffsetLookup lookup)
    {
        (_context, _lookup, _stopping) = (context, lookup, context.Stopping.Token);
        if (context.Options.GroupId is not null && OneThread.Here is null)
            Reporters.Add(this, null);
    }

    /// <summary>Returns the offset of the first record that was polled but is not handled yet; null if there is none. Called without any lock.</summary>
    public Func<TopicPartition, long?>? FirstPending { get; set; }

    public void Dispose() => Reporters.Remove(this);

    private List<Measurement<long>> Measure()
    {
        List<(TopicPartition Partition, long Position, long End, bool IsStalled)> partitions;
        var isCommitted = _context.Options.IsolationLevel == IsolationLevel.ReadCommitted;
        lock (_context.Subscription.Gate)
        {
            partitions =
            [
                .. _context.Subscription.Assigned.Select(state =>
                    (state.Partition, state.Position, isCommitted ? state.LastStableOffset : state.HighWatermark, state.IsPaused || state.BufferedBytes > 0)
                ),
            ];
        }

        List<Measurement<long>> lags = [];
        foreach (var (partition, position, fetchedEnd, isStalled) in partitions)
        {
            var end = Math.Max(fetchedEnd, isStalled ? _listedEnds.GetValueOrDefault(partition, -1) : -1);
            if (end >= 0 && position >= 0)
                lags.Add(ClientTelemetry.Lag(partition, _context.Options.GroupId!, Math.Max(0, end - (FirstPending?.Invoke(partition) ?? position))));
        }

        if (Interlocked.Exchange(ref _isListing, 1) == 0)
            _ = ListEndsAsync(partitions.Where(static one => one.IsStalled).ToDictionary(static one => one.Partition, static _ => LatestTimestamp));
        return lags;
    }

    // Never faults.
    private async Task ListEndsAsync(Dictionary<TopicPartition, long> timestamps)
    {
        OneThread.LeaveCallersContext();
        try
        {
            _listedEnds = (await _lookup.TryFindAsync(timestamps, _stopping)).ToDictionary(static entry => entry.Key, static entry => entry.Value.Offset);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            ConsumerLogMessages.PositionsFailed(_context.Logger, error.Message);
        }
        finally
        {
            Volatile.Write(ref _isListing, 0);
        }
    }
}
