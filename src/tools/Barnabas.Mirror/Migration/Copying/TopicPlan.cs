namespace Barnabas.Mirror.Migration.Copying;

/// <summary>The selected topics of the source, their counterparts on the target, and the topics that must be copied from their beginning.</summary>
internal sealed record TopicPlan(IReadOnlyList<TopicSnapshot> Sources, IReadOnlyDictionary<string, TopicSnapshot> Targets, IReadOnlyList<TopicSnapshot> New)
{
    /// <summary>The selected topics that cannot be copied now. Every later plan considers them again.</summary>
    public IReadOnlyList<(string Topic, string Reason)> Deferred { get; init; } = [];

    public IEnumerable<(TopicSnapshot Source, TopicSnapshot Target)> Pairs =>
        Sources.Where(topic => Targets.ContainsKey(topic.Name)).Select(topic => (topic, Targets[topic.Name]));

    /// <summary>Returns a plan in which the given topics appear only in <see cref="Deferred"/>.</summary>
    public TopicPlan Defer(IEnumerable<string> topics, string reason)
    {
        var names = topics.ToHashSet();
        return new(
            [.. Sources.ExceptBy(names, topic => topic.Name)],
            Targets.ExceptBy(names, pair => pair.Key).ToDictionary(),
            [.. New.ExceptBy(names, topic => topic.Name)]
        )
        {
            Deferred = [.. Deferred, .. names.Select(name => (name, reason))],
        };
    }
}
