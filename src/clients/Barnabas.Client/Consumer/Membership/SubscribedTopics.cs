namespace Barnabas.Client.Consumer.Membership;

/// <summary>Updates the topics of a pattern subscription from the cluster metadata.</summary>
internal static class SubscribedTopics
{
    /// <summary>Returns true when the topics that match changed.</summary>
    public static bool Match(ConsumerContext context)
    {
        var subscription = context.Subscription;
        var snapshot = context.Cluster.Metadata.Current;
        lock (subscription.Gate)
        {
            return subscription.Pattern is { } pattern
                && subscription.ChangeTopics(
                    snapshot
                        .Topics.Values.Where(topic => (!topic.IsInternal || !context.Options.ExcludeInternalTopics) && pattern.IsMatch(topic.Name))
                        .Select(topic => topic.Name)
                );
        }
    }
}
