using Barnabas.Client.Admin;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>
/// Defers the partitions whose remote partitions cannot be written to, because one blocked record would stall the whole task. In an exclusive flow, a partition
/// is also deferred until it has been checked for other producers. A background job decides, and the task's loop calls <see cref="Apply"/>.
/// </summary>
internal sealed class TargetAvailability(FlowSession session, IReadOnlyList<ReplicatedPartition> partitions, MirrorJournal journal, OffsetIndexSetup index)
{
    private static readonly TimeSpan DeferredInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HealthyInterval = TimeSpan.FromSeconds(5);

    private readonly Schedule _checks = new(HealthyInterval, session.Time);
    private readonly Dictionary<TopicPartition, Uuid> _admitted = [];
    private readonly HashSet<string> _missingTopics = [];
    private bool _isHealthy;
    private volatile ConnectException? _failure;
    private volatile TopicPartition[] _deferred = [];
    private TopicPartition[] _applied = [];

    /// <summary>Completes the first check, and starts the job. Does nothing if transforms can route the records to other partitions.</summary>
    public Task StartAsync(Action<string?> waitsFor, CancellationToken cancellationToken) =>
        session.Config.HasTransforms
            ? Task.CompletedTask
            : session.Jobs.StartAsync("check the remote partitions", DeferredInterval, CheckAsync, waitsFor, cancellationToken);

    /// <summary>Pauses and resumes partitions according to the latest check.</summary>
    /// <exception cref="ConnectException">Another producer has written to a partition of an exclusive flow.</exception>
    public void Apply(PausedPartitions paused)
    {
        var deferred = _deferred;
        if (_failure is { } failure)
            throw failure;
        if (deferred == _applied)
            return;
        paused.Add(PauseReason.TargetUnavailable, deferred);
        paused.Remove(PauseReason.TargetUnavailable, _applied.Except(deferred));
        _applied = deferred;
    }

    private async Task<IReadOnlyList<string>> CheckAsync(CancellationToken cancellationToken)
    {
        if (!_checks.TryBegin() && _isHealthy)
            return [];
        _isHealthy = false;
        HashSet<string> names = [.. partitions.Select(partition => partition.Target.Topic)];
        var topics = await session.Target.DescribeAsync(names, cancellationToken);
        if (_missingTopics.Overlaps(topics.Keys))
            await index.RefreshNowAsync(cancellationToken);
        _missingTopics.Clear();
        _missingTopics.UnionWith(names.Except(topics.Keys));

        var belowMinIsr = await MinIsr.FindBelowAsync(session.Target, topics.Values, cancellationToken);
        var reasons = new Dictionary<ReplicatedPartition, string>();
        foreach (var partition in partitions)
        {
            if (!topics.ContainsKey(partition.Target.Topic))
                reasons[partition] = "is deleted or not authorized";
            else if (!ClusterAdmin.IsOnline(topics, partition.Target))
                reasons[partition] = "is offline";
            else if (belowMinIsr.Contains(partition.Target))
                reasons[partition] = "is below min.insync.replicas";
        }

        if (ExclusiveTarget.IsRequiredBy(session.Config))
            await CheckExclusiveAsync(topics, reasons, cancellationToken);
        _deferred = [.. reasons.Keys.Select(partition => partition.Source)];
        _isHealthy = reasons.Count == 0;
        return [.. reasons.Select(pair => $"Partition {pair.Key.Target} {pair.Value} on the target. Its replication is deferred.")];
    }

    private async Task CheckExclusiveAsync(
        Dictionary<string, TopicDescription> topics,
        Dictionary<ReplicatedPartition, string> reasons,
        CancellationToken cancellationToken
    )
    {
        // In other flows, the producer can have another principal than the admin client.
        var readOnly = await session.Target.FindReadOnlyAsync(topics.Keys, cancellationToken);
        var candidates = new Dictionary<TopicPartition, ReplicatedPartition>();
        foreach (var partition in partitions.Except(reasons.Keys).ToList())
        {
            if (readOnly.Contains(partition.Target.Topic))
                reasons[partition] = "needs the Write operation";
            else if (!_admitted.TryGetValue(partition.Target, out var id))
                candidates[partition.Target] = partition;
            else if (id != Uuid.Zero && id != IdOf(partition.Target))
                reasons[partition] = "was re-created";
        }

        await using var target = new ExclusiveTarget(session);
        var stable = await target.FindStableAsync(candidates.Keys, cancellationToken);
        var tails = await target.CheckAsync(stable.ToDictionary(remote => remote, IdOf), cancellationToken);
        foreach (var (remote, partition) in candidates)
        {
            if (!tails.TryGetValue(remote, out var tail))
                reasons[partition] = "has an open transaction or is unreadable";
            else if (tail == TargetTail.Shared)
                _failure = new ConnectException($"Another producer has written to {remote} on the target.");
            else
                journal.StartAt(partition.Source, _admitted[remote] = IdOf(remote), target.CheckedEnd(remote, IdOf(remote)));
        }

        Uuid IdOf(TopicPartition remote) => topics[remote.Topic].TopicId;
    }
}
