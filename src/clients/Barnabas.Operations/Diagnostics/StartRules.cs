using Barnabas.Client.Admin;

namespace Barnabas.Operations.Diagnostics;

/// <summary>
/// The causes in the steps with which a group's consumers started. Offsets leave several explanations open, and these steps select one. A request for a topic
/// does not name a group, and applications can share a client ID, so it belongs to the group that the same client contacted closest to that time.
/// </summary>
internal static class StartRules
{
    private const long MaxStartMs = 15_000;

    /// <summary>Returns the topics for which the clients of a group took one of the given steps.</summary>
    public static IEnumerable<string> TopicsOf(IReadOnlyList<ConsumerEvent> events, string group, params ConsumerStep[] steps) =>
        events.Where(one => one.Topic.Length > 0 && steps.Contains(one.Step) && GroupOf(events, one) == group).Select(one => one.Topic).Distinct();

    /// <summary>Replaces an observation that lists several possible causes with the one that the brokers have seen, if any.</summary>
    public static Explanation Refine(DiagnosisSnapshot snapshot, Explanation guess)
    {
        if (guess.Evidence.GetValueOrDefault("group") is not string id || snapshot.Groups.FirstOrDefault(one => one.Id == id) is not { } group)
            return guess;
        var own = snapshot.Consumers.Where(one => one.Group == id).OrderBy(one => one.AgeMs).ToList();
        var starts = own.FindAll(one => one.Step == ConsumerStep.ReadOffsets);
        if (guess.Cause == Cause.StartedAtEnd || guess.Cause == Cause.NoCommittedOffsets)
        {
            var start = starts.Find(one => one.Topic.Equals(guess.Evidence["topic"]));
            if (start is null)
                return guess;
            var committed = group.Last.Offsets.Where(entry => entry.Key.Topic == start.Topic).Sum(entry => (decimal)entry.Value);
            return HasSkipped(snapshot, start) ? Describe(Cause.StartedAtLatest, start)
                : guess.Cause == Cause.StartedAtEnd && start.Offsets == committed ? Describe(Cause.ResumedAtEnd, start)
                : guess;
        }
        // The group may have had offsets, if a member has read some, or its topic is gone.
        if (guess.Cause != Cause.GroupWithoutOffsets || starts.Exists(one => one.Offsets >= 0 || one.Topic.Length == 0))
            return guess;
        return starts is [var latest, ..] && HasSkipped(snapshot, latest) ? Describe(Cause.StartedAtLatest, latest)
            : own.Find(one => one.Step == ConsumerStep.Joined) is { } join ? Describe(Cause.LeftWithoutCommit, join)
            : guess;
    }

    private static string? GroupOf(IReadOnlyList<ConsumerEvent> events, ConsumerEvent step) =>
        step.Group.Length > 0 ? step.Group : Nearest(events.Where(one => one.Step is ConsumerStep.FoundGroup or ConsumerStep.Joined), step)?.Group;

    private static bool HasSkipped(DiagnosisSnapshot snapshot, ConsumerEvent start) =>
        start.Offsets < 0
        && Nearest(snapshot.Consumers.Where(one => one.Step is ConsumerStep.SoughtStart or ConsumerStep.SoughtEnd && one.Topic == start.Topic), start)
            is { Step: ConsumerStep.SoughtEnd };

    private static ConsumerEvent? Nearest(IEnumerable<ConsumerEvent> candidates, ConsumerEvent step) =>
        candidates
            .Where(one => one.Client == step.Client && Math.Abs(one.AgeMs - step.AgeMs) <= MaxStartMs)
            .MinBy(one => (Math.Abs(one.AgeMs - step.AgeMs), one.Step));

    private static Explanation Describe(Cause cause, ConsumerEvent step)
    {
        (string, object) group = ("group", step.Group),
            client = ("client", step.Client),
            seconds = ("seconds", step.AgeMs / 1000);
        return step.Topic.Length > 0 ? cause.With(group, client, seconds, ("topic", step.Topic)) : cause.With(group, client, seconds);
    }
}
