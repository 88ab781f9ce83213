using Barnabas.Client.Admin;

namespace Barnabas.Operations.Diagnostics;

/// <summary>The causes in a group's members and rebalances.</summary>
internal static class MembershipRules
{
    // By default, a member sends a heartbeat every 3 s with the classic protocol, and every 5 s with the consumer protocol.
    private const long MissedHeartbeatMs = 7000;
    private const long SlowRejoinMs = 5000;
    private const long MinuteMs = 60_000;
    private const int MinDepartures = 3;

    /// <summary>Returns the reasons why the group does not reach or keep a working assignment.</summary>
    public static IEnumerable<Explanation> ExplainWaits(DiagnosisSnapshot snapshot, GroupHistory group) =>
        group.Last.Activity is { } activity ? ExplainActivity(group, activity) : ExplainSamples(snapshot, group);

    /// <summary>Returns the reasons why members of a settled group receive only some records, or none.</summary>
    public static IEnumerable<Explanation> ExplainAssignment(DiagnosisSnapshot snapshot, GroupHistory group, List<TopicFacts> topics)
    {
        (string, object) name = ("group", group.Id);
        if (group.Last.OtherType == "share")
            yield return Cause.ShareProgressUnknown.With(name, ("members", group.Last.Members.Count));
        else if (group.Last.OtherType is { } type)
            yield return Cause.MembersUnknown.With(name, ("type", type));
        if (!group.First.IsStable || !group.Last.IsStable)
            yield break;
        // Only an observation distinguishes this from the pause in a cooperative rebalance.
        var unassigned = UnassignedOf(group.First).Intersect(UnassignedOf(group.Last)).ToHashSet();
        if (snapshot.IsObserved && topics.FindAll(topic => topic.Partitions.Count > 0 && unassigned.Contains(topic.Name)) is { Count: > 0 } unread)
        {
            foreach (var topic in unread)
                yield return Cause.UnassignedTopic.With(name, ("topic", topic.Name));
            yield break;
        }

        var members = group.Last.Members;
        if (members.DistinctBy(member => $"{string.Join(',', member.Topics)} {member.Pattern}").Take(2).ToList() is [var one, var other])
            yield return Cause.DifferentSubscriptions.With(
                name,
                ("member", one),
                ("topics", SubscriptionOf(one, topics)),
                ("otherMember", other),
                ("otherTopics", SubscriptionOf(other, topics))
            );
        else if (members.Where(member => ApplicationOf(member) is not null).DistinctBy(ApplicationOf).ToList() is { Count: > 1 } applications)
            yield return Cause.DifferentApplications.With(name, ("clients", Summaries.Of(applications.Select(member => member.ClientId))));
        else if (members.Count(member => member.ClientId == "console-consumer") is > 1 and var consoles)
            yield return Cause.SharedConsoleGroup.With(name, ("members", consoles));
        else if (FindMemberWithoutRecords(members, topics) is { } starved)
            yield return Cause.MemberWithoutRecords.With(name, ("member", starved), ("partitions", Summaries.Of(starved.Assignment)));

        // A cooperative rebalance leaves a new member without partitions for a moment.
        var wasIdle = group.First.Members.Where(member => member.Assignment.Count == 0).Select(member => member.Id).ToHashSet();
        var idle = members.Where(member => member.Assignment.Count == 0 && wasIdle.Contains(member.Id)).ToList();
        var assigned = members.Sum(member => member.Assignment.Count);
        if (idle.Count > 0 && assigned > 0)
            yield return Cause.IdleMembers.With(name, ("members", members.Count), ("count", assigned), ("idle", Summaries.Of(idle)));
        else if (idle.Count > 0 && (snapshot.IsObserved || snapshot.Kind != SubjectKind.Cluster) && members.All(member => member.Topics.Count == 0))
            yield return Cause.NothingAssigned.With(name);
    }

    private static IEnumerable<Explanation> ExplainActivity(GroupHistory group, GroupActivity activity)
    {
        (string, object) name = ("group", group.Id);
        foreach (var (member, session) in group.Last.Members.Join(activity.Members, one => one.Id, one => one.MemberId, (one, session) => (one, session)))
        {
            if (IsDead(member, session))
                yield return Cause.DeadMember.With(
                    name,
                    ("member", member),
                    ("seconds", session.SilentMs / 1000),
                    ("timeoutSeconds", session.SessionTimeoutMs / 1000),
                    ("remainingSeconds", Math.Max(1, (session.SessionTimeoutMs - session.SilentMs) / 1000))
                );
            else if (session.AwaitedMs >= SlowRejoinMs)
                yield return Cause.BusyMember.With(name, ("member", member), ("seconds", session.AwaitedMs / 1000));
        }

        // In a rolling restart or a scale-down, each member leaves once. A series is over if the next departure is long overdue.
        var meanIntervalMs = (activity.FirstDepartureAgeMs - activity.LastDepartureAgeMs) / Math.Max(1, activity.Departures - 1);
        var isRepeated = activity.Departures >= MinDepartures && activity.Departures > Math.Max(activity.InitialMembers, group.Last.Members.Count);
        // A single consumer that runs as a periodic job disturbs no other member.
        var isBetweenRuns = activity.InitialMembers <= 1 && group.Last.Members.Count == 0;
        if (isRepeated && !isBetweenRuns && activity.LastDepartureAgeMs < Math.Max(MinuteMs, 2 * meanIntervalMs))
            yield return Rebalances(group, activity.Departures, activity.FirstDepartureAgeMs / 1000, activity.LastDepartureReason);
    }

    // Kafka recommends a heartbeat interval of at most a third of the session timeout. A member that the group waits for is suspected sooner.
    private static bool IsDead(MemberState member, MemberActivity session) =>
        session.SilentMs > Math.Clamp((session.SessionTimeoutMs / 3) + 1000, MissedHeartbeatMs, MinuteMs)
        || (session.SilentMs >= MissedHeartbeatMs && (session.AwaitedMs > 0 || member.StaleEpoch is not null))
        || (session.AwaitedMs >= SlowRejoinMs && session.SilentMs >= session.AwaitedMs);

    // Apache Kafka reports neither heartbeats nor departures, so only the samples show them.
    private static IEnumerable<Explanation> ExplainSamples(DiagnosisSnapshot snapshot, GroupHistory group)
    {
        var changes = group
            .Samples.Zip(group.Samples.Skip(1), (before, after) =>
                (Left: IdsOf(before).Except(IdsOf(after)).Any(), Joined: IdsOf(after).Except(IdsOf(before)).Any())
            )
            .ToList();
        var departures = changes.Count(change => change.Left);
        var isClassicWait = group.Samples.All(sample => sample.State == "PreparingRebalance") && !changes.Exists(change => change.Joined);
        var isStale = StaleOf(group.First).Intersect(StaleOf(group.Last)).Any();
        if (departures >= 2 && changes.Exists(change => change.Joined))
            yield return Rebalances(group, departures, snapshot.Seconds, "the broker did not report the reason");
        else if (snapshot.Window.TotalMilliseconds > SlowRejoinMs && (isClassicWait || isStale))
            yield return Cause.RebalanceWaiting.With(("group", group.Id), ("seconds", snapshot.Seconds));

        static IEnumerable<string> IdsOf(GroupState sample) => sample.Members.Select(member => member.Id);

        static IEnumerable<(string, int?)> StaleOf(GroupState sample) =>
            sample.Members.Where(member => member.StaleEpoch is not null).Select(member => (member.Id, member.StaleEpoch));
    }

    private static Explanation Rebalances(GroupHistory group, int count, long seconds, string reason) =>
        (group.Last.Members.Any(member => member.IsSinkTask) ? Cause.SinkRebalances : Cause.RepeatedRebalances).With(
            ("group", group.Id),
            ("count", count),
            ("seconds", seconds),
            ("detail", reason)
        );

    private static IEnumerable<string> UnassignedOf(GroupState sample) =>
        sample.Members.SelectMany(member => member.Topics).Except(sample.Members.SelectMany(member => member.Assignment).Select(one => one.Topic));

    private static MemberState? FindMemberWithoutRecords(IReadOnlyList<MemberState> members, List<TopicFacts> topics)
    {
        var unused = topics.SelectMany(topic => topic.Partitions).Where(one => one.Latest is { End: 0 }).Select(one => one.Id).ToHashSet();
        return members.Count > 1 && topics.Exists(topic => topic.Retained > 0)
            ? members.FirstOrDefault(member => member.Assignment.Count > 0 && member.Assignment.All(unused.Contains))
            : null;
    }

    // A group's description also names topics that the principal may not describe.
    private static string SubscriptionOf(MemberState member, List<TopicFacts> described) =>
        Summaries.Of(
            member
                .Topics.Select(name => described.Exists(topic => topic.Name == name) ? name : "another topic")
                .Append(member.Pattern)
                .Where(name => name.Length > 0)
                .Distinct()
                .DefaultIfEmpty("no topic")
        );

    /// <summary>The first word of the client ID, which the instances of an application usually share. Null if it may be part of a random ID.</summary>
    private static string? ApplicationOf(MemberState member) =>
        string.Concat(member.ClientId.TakeWhile(char.IsLetter)) is { Length: >= 3 } word && !word.All(char.IsAsciiHexDigit) ? word : null;
}
