using Barnabas.Protocol;

namespace Barnabas.Operations.Diagnostics;

/// <summary>Determines why records do not arrive. Performs no I/O. The tools, the health check and the web console all use it.</summary>
internal static class Diagnoser
{
    private const int MaxPerCause = 10;

    public static Diagnosis Diagnose(DiagnosisSnapshot snapshot)
    {
        var topics = snapshot.Topics.ToDictionary(topic => topic.Name);
        List<Explanation> all =
        [
            .. ExplainReach(snapshot),
            .. snapshot.Failures.Where(failure => !failure.IsBrokerUnreachable).Select(failure => Explain(snapshot, failure)),
            .. ConnectorRules.Explain(snapshot),
            .. RejectionRules.Explain(snapshot),
            .. snapshot.Topics.SelectMany(topic => TopicRules.Explain(snapshot, topic)),
            .. TransactionRules.Explain(snapshot),
            .. snapshot.Groups.SelectMany(group => ExplainGroup(snapshot, group, [.. TopicsOf(snapshot, group, topics)])),
        ];
        all =
        [
            .. Consequences
                .Remove([.. ConnectorRules.RemoveConsequences(snapshot, all)])
                .Select(one => StartRules.Refine(snapshot, one))
                .DistinctBy(explanation => explanation.Problem),
        ];
        var byCause = all.GroupBy(explanation => explanation.Cause).OrderBy(same => same.Key.Kind).ToList();
        var shown = byCause.SelectMany(same => same.Take(MaxPerCause)).ToLookup(explanation => explanation.Cause.Kind == CauseKind.Gap);
        List<Explanation> gaps =
        [
            .. shown[true],
            .. byCause.Where(same => same.Count() > MaxPerCause).Select(same => Omit(same.Count() - MaxPerCause, $"cases of {same.Key.Code}")),
        ];
        if (snapshot.OmittedGroups > 0)
            gaps.Add(Omit(snapshot.OmittedGroups, "groups"));
        // A group or topic that makes progress raises no question about rejected requests.
        if (snapshot.Rejections is null && !all.Exists(one => one.Cause.Kind == CauseKind.Fault) && !IsFlowing(snapshot))
            gaps.Add(Cause.RejectionsUnknown.With());
        return new([.. shown[false]], [.. gaps.OrderByDescending(gap => gap.Cause.IsUnread)], [.. OffsetsOf(snapshot)]);
    }

    private static IEnumerable<Explanation> ExplainReach(DiagnosisSnapshot snapshot)
    {
        var ids = snapshot.Failures.Where(failure => failure.IsBrokerUnreachable).Select(failure => failure.Broker).Distinct().Order().ToList();
        if (ids.Count == 0)
            yield break;
        (string, object) brokers = ("brokers", Summaries.Of(ids));
        yield return Cause.BrokersUnreachable.With(brokers);
        if (snapshot.LacksController)
            yield return Cause.NoController.With(brokers);
    }

    private static Explanation Omit(int count, string part) => Cause.Omitted.With(("count", count), ("part", part));

    private static bool IsFlowing(DiagnosisSnapshot snapshot) =>
        snapshot.Topics.Any(topic => topic.Produced > 0) && snapshot.Groups.Any(ProgressRules.HasAdvanced);

    private static IEnumerable<TopicFacts> TopicsOf(DiagnosisSnapshot snapshot, GroupHistory group, Dictionary<string, TopicFacts> topics) =>
        snapshot.Kind == SubjectKind.Cluster
            ? group.Last.Topics().Order(StringComparer.Ordinal).Select(topics.GetValueOrDefault).OfType<TopicFacts>()
            : snapshot.Topics;

    private static IEnumerable<Explanation> ExplainGroup(DiagnosisSnapshot snapshot, GroupHistory group, List<TopicFacts> topics)
    {
        if (group.Last is { State: "Dead", OtherType: null, Offsets.Count: 0 })
            return snapshot.Kind == SubjectKind.Group ? [Cause.GroupMissing.With(("group", group.Id))] : [];
        // An unfinished rebalance explains the lack of progress, and makes the assignment meaningless.
        List<Explanation> waits = [.. group.Last.OtherType is null ? MembershipRules.ExplainWaits(snapshot, group) : []];
        return
        [
            .. waits,
            .. TransactionRules.ExplainPendingOffsets(snapshot, group),
            .. topics.SelectMany(topic => OffsetRules.ExplainRange(snapshot, group, topic, topics)),
            .. waits.Count > 0 ? [] : MembershipRules.ExplainAssignment(snapshot, group, topics),
            .. waits.Count > 0 ? [] : ProgressRules.ExplainProgress(snapshot, group, topics),
        ];
    }

    private static Explanation Explain(DiagnosisSnapshot snapshot, ReadFailure failure) =>
        failure switch
        {
            { Error: ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed } =>
                Cause.NotAuthorized.With(("part", failure.Part)),
            // The consumers may be able to reach a coordinator that this client cannot.
            { Error: ErrorCode.RequestTimedOut, Group: { } group } when !snapshot.Failures.Any(other => other.IsBrokerUnreachable) =>
                Cause.CoordinatorUnavailable.With(("group", group), ("detail", failure.Message)),
            _ => Cause.Unreadable.With(("part", failure.Part), ("detail", failure.Message)),
        };

    private static IEnumerable<PartitionOffsets> OffsetsOf(DiagnosisSnapshot snapshot)
    {
        var committed = snapshot is { Kind: SubjectKind.Group or SubjectKind.Connector, Groups: [var group] } ? group.Last.Offsets : null;
        foreach (var partition in snapshot.Topics.SelectMany(topic => topic.Partitions))
        {
            if (partition.Latest is var (start, end, lastStable))
                yield return new(partition.Id, start, end, lastStable, committed?.TryGetValue(partition.Id, out var offset) == true ? offset : null);
        }
    }
}
