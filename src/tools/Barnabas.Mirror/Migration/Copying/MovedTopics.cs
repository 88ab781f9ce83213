using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Source;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Operations;
using Barnabas.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Mirror.Migration.Copying;

/// <summary>
/// Stops a migration that includes topics which applications have written to on the target. The tasks already refuse to append to such a partition; this check
/// also covers idle topics, and runs before any topic setting or group offset is changed. Not thread-safe.
/// </summary>
internal sealed class MovedTopics : IAsyncDisposable
{
    private static readonly TimeSpan UnfencedTimeout = TimeSpan.FromSeconds(10);

    private readonly MigrationLedger _ledger;
    private readonly FlowSession _session;
    private readonly ExclusiveTarget _target;

    public MovedTopics(MigrationCluster target, FlowSettings settings, MigrationLedger ledger)
    {
        _ledger = ledger;
        _session = new FlowSession(new FlowConfig(MirrorKeys.Source, settings.Source([], long.MaxValue)), target.Environment, _ => { }, NullLogger.Instance);
        _target = _session.Own(new ExclusiveTarget(_session));
    }

    /// <summary>Protects a topic that was cut over but shows no records of other producers. The target may have the only copy of its records.</summary>
    /// <exception cref="HostException">Resuming would shorten a topic's retention.</exception>
    public static void RequireRetentionKept(TopicPlan plan, MigrationScope scope)
    {
        var shortened = plan.Pairs.Where(pair => TopicConfigPlan.ShortensRetention(pair.Source, pair.Target, scope)).Select(pair => pair.Source.Name);
        if (shortened.Except(plan.New.Select(topic => topic.Name)).ToList() is { Count: > 0 } names)
        {
            throw new HostException(
                $"Resuming would shorten the retention of {Summaries.Count(names.Count, "topic")} on the target: {Summaries.Of(names)}. "
                    + "If such a topic has been cut over, leave it out with --exclude-topics. Otherwise, set the same retention.ms, retention.bytes and "
                    + "cleanup.policy on both clusters, or keep the target's values with --exclude-configs."
            );
        }
    }

    /// <summary>Runs <see cref="RequireNoneAsync"/> with a timeout, so that a rejected command does not fence a mirror that is running.</summary>
    public async Task CheckBeforeFencingAsync(TopicPlan plan, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(UnfencedTimeout, _session.Time);
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            await RequireNoneAsync(plan, limited.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // A killed run can leave a transaction open. The caller repeats the check after fencing has aborted it.
        }
    }

    /// <summary>Checks the online partitions that a plan resumes. <see cref="TopicReconciler"/> requires the other topics to be empty.</summary>
    /// <exception cref="HostException">Another producer has written to one of them.</exception>
    public async Task RequireNoneAsync(TopicPlan plan, CancellationToken stop)
    {
        var resumed = plan.Targets.Values.ExceptBy(plan.New.Select(topic => topic.Name), topic => topic.Name);
        var partitions = resumed.SelectMany(topic => topic.OnlinePartitions, (topic, partition) => (partition, topic.Id)).ToDictionary();
        var tails = await _target.CheckAsync(partitions, stop);
        if (TopicsWhere((_, tail) => tail == TargetTail.Shared) is { Count: > 0 } moved)
        {
            throw new HostException(
                $"Other producers have written to {Summaries.Count(moved.Count, "topic")} on the target: {Summaries.Of(moved)}. "
                    + "Copying more records would move groups past theirs. If such a topic has been cut over, leave it out with --exclude-topics. "
                    + "If those records are not needed, delete the topic on the target to copy it from the beginning."
            );
        }

        var emptied = TopicsWhere(
            (topic, tail) => tail == TargetTail.DeletedAfterCopy || (tail == TargetTail.DeletedBeforeCopy && _ledger.Claims[topic].WasUnused)
        );
        if (emptied.Count > 0)
        {
            throw new HostException(
                $"Other producers may have written to {Summaries.Count(emptied.Count, "topic")} on the target: {Summaries.Of(emptied)}. "
                    + "Offsets that the mirror did not commit have been deleted there. If such a topic has been cut over, leave it out with "
                    + "--exclude-topics. Otherwise, delete the topic on the target to copy it from the beginning."
            );
        }

        List<string> TopicsWhere(Func<string, TargetTail, bool> matches) =>
            [.. tails.Where(pair => matches(pair.Key.Topic, pair.Value)).Select(pair => pair.Key.Topic).Distinct().Order(StringComparer.Ordinal)];
    }

    public ValueTask DisposeAsync() => _session.DisposeAsync();
}
