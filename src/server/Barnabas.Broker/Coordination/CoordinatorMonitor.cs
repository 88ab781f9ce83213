using Barnabas.Broker.Cache;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Telemetry;
using Barnabas.Coordination.Runtime;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Coordination;

/// <summary>
/// Watches the coordinator partitions that this broker leads. It reports those that cannot serve to the readiness check, and hands them over to another ISR
/// member by making the replica ineligible. Thread-safe.
/// </summary>
internal sealed partial class CoordinatorMonitor(
    int localId,
    (string Topic, Func<int, ShardStatus> StatusOf)[] coordinators,
    MetadataCache metadata,
    AssignmentsManager assignments,
    TimeProvider time,
    ILogger logger
) : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<TopicIdPartition, ShardWatch> _watches = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly long _startTimestamp = time.GetTimestamp();
    private Task _running = Task.CompletedTask;
    private bool _hasServed;

    public void Start() => _running = BackgroundLoop.RunAsync("coordinator-monitor", RunAsync, time, logger, _stopping.Token);

    /// <summary>Checks all partitions. An ordinary load counts only during startup, so that a change of leaders does not fail the probes.</summary>
    /// <returns>The reason why the node is not ready, or null.</returns>
    public string? Check()
    {
        using var scope = _lock.EnterScope();
        var (image, nowMs) = (metadata.Image, (long)time.GetElapsedTime(_startTimestamp).TotalMilliseconds);
        List<string>? unavailable = null;
        foreach (var (name, statusOf) in coordinators)
        {
            var topic = image.Topics.Find(name);
            for (var index = 0; index < topic?.PartitionCount; index++)
            {
                var fault = Observe(image, topic, index, statusOf, nowMs);
                if (fault != ShardFault.None && !(fault == ShardFault.Loading && _hasServed))
                    (unavailable ??= []).Add($"{name}-{index} ({Describe(fault)})");
            }
        }
        _hasServed |= unavailable is null;
        return unavailable is null ? null : $"coordinators that cannot serve: {Readiness.Summarize(unavailable)}";
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        while (true)
        {
            Check();
            await Task.Delay(Interval, time, _stopping.Token);
        }
    }

    private ShardFault Observe(MetadataImage image, TopicImage topic, int index, Func<int, ShardStatus> statusOf, long nowMs)
    {
        if (topic.Partition(index) is not { } registration)
            return ShardFault.None;
        var (id, leads) = (new TopicIdPartition(topic.Id, topic.Name, index), registration.Leader == localId);
        if (!_watches.TryGetValue(id, out var watch))
        {
            if (!leads)
                return ShardFault.None;
            _watches.Add(id, watch = new ShardWatch());
        }

        var wasWithheld = watch.IsWithheld;
        watch.Observe(leads ? statusOf(index) : null, HasAlternative(image, registration), nowMs);
        if (watch.IsWithheld != assignments.StateOf(id).Has(Ineligibility.CoordinatorFailed))
            Withhold(id, watch.IsWithheld);
        if (watch.IsWithheld && !wasWithheld)
            LogHandOver(logger, topic.Name, index, Describe(watch.Fault));
        return watch.Fault;
    }

    private void Withhold(TopicIdPartition id, bool isWithheld) => assignments.Update(id, state => state.With(Ineligibility.CoordinatorFailed, isWithheld));

    private bool HasAlternative(MetadataImage image, PartitionRegistration registration)
    {
        foreach (var brokerId in registration.Isr)
        {
            if (brokerId != localId && image.Cluster.AliveBroker(brokerId) is { InControlledShutdown: false })
                return registration.HasLeader && image.Features.SupportsDirectoryAssignment;
        }
        return false;
    }

    private static string Describe(ShardFault fault) =>
        fault switch
        {
            ShardFault.Failed => "failed to load",
            ShardFault.Stuck => "not responding",
            _ => "loading",
        };

    [LoggerMessage(
        3654,
        LogLevel.Warning,
        "The coordinator of {Topic}-{Partition} cannot serve: {Fault}. Handing its leadership over to another in-sync replica."
    )]
    private static partial void LogHandOver(ILogger logger, string topic, int partition, string fault);
}
