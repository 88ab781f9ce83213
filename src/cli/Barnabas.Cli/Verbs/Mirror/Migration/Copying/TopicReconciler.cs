using Barnabas.Cli.Framework;
using Barnabas.Operations;

namespace Barnabas.Cli.Verbs.Mirror.Migration.Copying;

/// <summary>The selected topics of the source, their counterparts on the target, and the topics that must be copied from their beginning.</summary>
internal sealed record TopicPlan(IReadOnlyList<TopicSnapshot> Sources, IReadOnlyDictionary<string, TopicSnapshot> Targets, IReadOnlyList<TopicSnapshot> New)
{
    /// <summary>The selected topics that are skipped because the source denies access to their configuration.</summary>
    public IReadOnlyList<string> Denied { get; init; } = [];

    public IEnumerable<(TopicSnapshot Source, TopicSnapshot Target)> Pairs =>
        Sources.Where(topic => Targets.ContainsKey(topic.Name)).Select(topic => (topic, Targets[topic.Name]));
}

/// <summary>Keeps the target's topics and the connectors' topic list in line with the source. The connectors never see a topic before it is claimed.</summary>
internal sealed class TopicReconciler(MigrationCluster source, MigrationCluster target, CopyOptions options, MigrationLedger ledger, MigrationLedger reverse)
{
    private readonly TargetTopics _targetTopics = new(target, options);

    /// <summary>Reads both clusters, and changes neither.</summary>
    /// <exception cref="VerbException">A target topic must not be written to.</exception>
    public async Task<TopicPlan> PlanAsync(CancellationToken stop)
    {
        // Skipping a claimed topic would bypass the retention check at startup, and leave the topic without its final settings.
        var (sources, denied) = await source.ReadAuthorizedTopicsAsync(options.Scope.HasTopic, maySkip: name => !ledger.Claims.ContainsKey(name), stop);
        var targets = await target.ReadTopicsAsync(sources.ContainsKey, stop);
        var ordered = sources.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal).ToList();
        var fresh = ordered.FindAll(topic =>
            !TopicAdmission.CanResume(topic, targets.GetValueOrDefault(topic.Name), ClaimOf(ledger, topic), ClaimOf(reverse, topic))
        );
        await RequireNoConflictAsync(fresh, targets, stop);
        return new TopicPlan(ordered, targets, fresh) { Denied = denied };
    }

    /// <summary>Applies a plan, and returns it with the created topics. If it is interrupted, the next plan repeats the missing steps.</summary>
    public async Task<TopicPlan> ApplyAsync(TopicPlan plan, MigrationFlow flow, CancellationToken stop)
    {
        if (plan.New.Count > 0)
        {
            await flow.StopAndResetAsync(plan.New.Select(topic => topic.Name).ToHashSet(), stop);

            // Until they stopped, the tasks may have written to a topic that was re-created on either cluster.
            await RequireNoConflictAsync(plan.New, plan.Targets, stop);
            var created = await _targetTopics.CreateAsync([.. plan.New.Where(topic => !plan.Targets.ContainsKey(topic.Name))], stop);
            plan = plan with { Targets = plan.Targets.Concat(created).ToDictionary() };
        }

        await _targetTopics.ConfigureAsync(plan.Pairs, isCopying: true, stop);
        if (plan.New.Count > 0)
        {
            await ledger.WriteAsync(
                plan.New.ToDictionary(
                    topic => topic.Name,
                    topic => new TopicClaim(topic.Id, plan.Targets[topic.Name].Id, (ClaimOf(reverse, topic)?.Generation ?? 0) + 1)
                ),
                stop
            );
        }

        List<string> names = [.. plan.Sources.Select(topic => topic.Name)];
        if (!names.SequenceEqual(flow.Topics))
        {
            var limit = plan.Sources.Min(topic => TopicConfigPlan.NumberOf(topic.Configs.GetValueOrDefault("max.message.bytes")));
            await flow.RunAsync(names, limit ?? long.MaxValue, stop);
        }

        return plan;
    }

    /// <summary>Applies the settings that would have interfered with copying. Uses the plan's source topics, because the source may be gone.</summary>
    public async Task FinishAsync(TopicPlan plan, CancellationToken stop)
    {
        var targets = await target.ReadTopicsAsync(plan.Targets.ContainsKey, stop);
        var claimed = (plan with { Targets = targets }).Pairs.Where(pair => ClaimOf(ledger, pair.Source)?.TargetId == pair.Target.Id);
        await _targetTopics.ConfigureAsync(claimed, isCopying: false, stop);
    }

    private static TopicClaim? ClaimOf(MigrationLedger direction, TopicSnapshot topic) => direction.Claims.GetValueOrDefault(topic.Name);

    private async Task RequireNoConflictAsync(IReadOnlyList<TopicSnapshot> topics, IReadOnlyDictionary<string, TopicSnapshot> targets, CancellationToken stop)
    {
        var ranges = await target.ReadOffsetsAsync(topics.SelectMany(topic => targets.GetValueOrDefault(topic.Name)?.Partitions ?? []), stop);
        var nonEmpty = ranges.Where(range => range.Value.Start < range.Value.End).Select(range => range.Key.Topic).ToHashSet();
        var conflicts = (
            from topic in topics
            let conflict = TopicAdmission.ConflictOf(
                topic,
                targets.GetValueOrDefault(topic.Name),
                !nonEmpty.Contains(topic.Name),
                ClaimOf(ledger, topic),
                ClaimOf(reverse, topic)
            )
            where conflict is not null
            select $"{topic.Name} {conflict}"
        ).ToList();
        if (conflicts.Count > 0)
        {
            throw new VerbException(
                $"Cannot copy {Summaries.Count(conflicts.Count, "topic")}: {Summaries.Of(conflicts)}. "
                    + $"Leave such a topic out with --exclude-topics, or delete it on the target ({target.Address}) to copy it from the beginning."
            );
        }
    }
}
