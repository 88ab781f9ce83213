using Barnabas.Operations;
using Barnabas.Server;

namespace Barnabas.Mirror.Migration.Copying;

/// <summary>Keeps the target's topics and the connectors' topic list in line with the source. The connectors never see a topic before it is claimed.</summary>
internal sealed class TopicReconciler(MigrationCluster source, MigrationCluster target, CopyOptions options, MigrationLedger ledger, MigrationLedger reverse)
{
    private readonly TargetTopics _targetTopics = new(target, options);

    // The latest state of each source topic that this run has copied. A topic needs its final settings even if it is deferred later.
    private readonly Dictionary<string, TopicSnapshot> _configured = [];

    /// <summary>Reads both clusters, and changes neither.</summary>
    /// <exception cref="HostException">A target topic must not be written to.</exception>
    public async Task<TopicPlan> PlanAsync(CancellationToken stop)
    {
        var (sources, deniedOnSource) = await source.ReadAuthorizedTopicsAsync(options.Scope.HasTopic, maySkip: true, stop);
        var (targets, deniedOnTarget) = await target.ReadAuthorizedTopicsAsync(sources.ContainsKey, maySkip: true, stop);
        var ordered = sources.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal).ToList();
        var fresh = ordered.FindAll(topic =>
            !TopicAdmission.CanResume(topic, targets.GetValueOrDefault(topic.Name), ClaimOf(ledger, topic), ClaimOf(reverse, topic))
        );
        var inaccessible = await _targetTopics.FindInaccessibleAsync(sources.Keys.Except(targets.Keys).Except(deniedOnTarget), stop);
        var plan = new TopicPlan(ordered, targets, fresh)
            .Defer(deniedOnSource, "not authorized. Grant Read and DescribeConfigs on the source")
            .Defer(deniedOnTarget.Concat(inaccessible), "not accessible on the target. Grant Create, Read, Write and DescribeConfigs there");
        return Admit(plan, await ReadContentsAsync(plan, stop));
    }

    /// <summary>Applies a plan, and returns it with the created topics. If it is interrupted, the next plan repeats the missing steps.</summary>
    public async Task<TopicPlan> ApplyAsync(TopicPlan plan, MigrationFlow flow, CancellationToken stop)
    {
        // A deferred topic has missed the retention check at startup.
        MovedTopics.RequireRetentionKept(plan with { Sources = [.. plan.Sources.ExceptBy(_configured.Keys, topic => topic.Name)] }, options.Scope);
        Dictionary<string, TopicContents> contents = [];
        if (plan.New.Count > 0)
        {
            await flow.StopAndResetAsync(plan.New.Select(topic => topic.Name).ToHashSet(), stop);

            // Until they stopped, the tasks may have written to a topic that was re-created on either cluster.
            contents = await ReadContentsAsync(plan, stop);
            plan = Admit(plan, contents);
            var created = await _targetTopics.CreateAsync([.. plan.New.Where(topic => !plan.Targets.ContainsKey(topic.Name))], stop);
            plan = plan with { Targets = plan.Targets.Concat(created).ToDictionary() };
        }

        foreach (var topic in plan.Sources)
            _configured[topic.Name] = topic;
        await _targetTopics.ConfigureAsync(plan.Pairs, isCopying: true, stop);
        if (plan.New.Count > 0)
        {
            await ledger.WriteAsync(
                plan.New.ToDictionary(
                    topic => topic.Name,
                    topic => new TopicClaim(
                        topic.Id,
                        plan.Targets[topic.Name].Id,
                        (ClaimOf(reverse, topic)?.Generation ?? 0) + 1,
                        WasUnused: contents.GetValueOrDefault(topic.Name) == TopicContents.Unused
                    )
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

    /// <summary>Applies the settings that would have interfered with copying. Uses the last known source topics, because the source may be gone.</summary>
    /// <exception cref="HostException">The target denies access to a topic. The other topics have been configured.</exception>
    public async Task FinishAsync(TopicPlan plan, CancellationToken stop)
    {
        var sources = plan.Sources.UnionBy(_configured.Values, topic => topic.Name).ToDictionary(topic => topic.Name);
        var (targets, denied) = await target.ReadAuthorizedTopicsAsync(sources.ContainsKey, maySkip: true, stop);
        var claimed = targets.Values.Where(topic => ClaimOf(ledger, topic)?.TargetId == topic.Id).Select(topic => (sources[topic.Name], topic));
        await _targetTopics.ConfigureAsync(claimed, isCopying: false, stop);
        if (denied.Count > 0)
            throw new HostException($"Not authorized to describe the configuration of {Summaries.Of(denied)} on the target.");
    }

    private static TopicClaim? ClaimOf(MigrationLedger direction, TopicSnapshot topic) => direction.Claims.GetValueOrDefault(topic.Name);

    private Task<Dictionary<string, TopicContents>> ReadContentsAsync(TopicPlan plan, CancellationToken stop) =>
        TargetContents.ReadAsync(target, [.. plan.New.Select(topic => plan.Targets.GetValueOrDefault(topic.Name)).OfType<TopicSnapshot>()], stop);

    // Throws if a new topic conflicts with the target, and defers those for which that cannot be decided yet.
    private TopicPlan Admit(TopicPlan plan, Dictionary<string, TopicContents> contents)
    {
        var conflicts = (
            from topic in plan.New
            let conflict = TopicAdmission.ConflictOf(
                topic,
                plan.Targets.GetValueOrDefault(topic.Name),
                isTargetEmpty: contents.GetValueOrDefault(topic.Name) != TopicContents.Records,
                ClaimOf(ledger, topic),
                ClaimOf(reverse, topic)
            )
            where conflict is not null
            select $"{topic.Name} {conflict}"
        ).ToList();
        if (conflicts.Count > 0)
        {
            throw new HostException(
                $"Cannot copy {Summaries.Count(conflicts.Count, "topic")}: {Summaries.Of(conflicts)}. "
                    + $"Leave such a topic out with --exclude-topics, or delete it on the target ({target.Address}) to copy it from the beginning."
            );
        }

        var unknown = contents.Keys.Where(name => contents[name] == TopicContents.Unknown);
        return plan.Defer(unknown, "a target partition is offline, denies Read or has an open transaction. Wait until it is readable");
    }
}
