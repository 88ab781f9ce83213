using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.State;
using Barnabas.Operations;
using Barnabas.Operations.Health;
using Barnabas.Protocol;

namespace Barnabas.Mirror.Recovery;

/// <summary>How a command treats the records that only one cluster has.</summary>
internal enum Resolution
{
    /// <summary>Report them, and leave their topics unchanged.</summary>
    None,
    Keep,
    Discard,
}

/// <summary>The change that a command makes to one topic, or the finding that prevents it.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Action">The name of the change; <c>none</c> if it is not needed, and <c>blocked</c> if a critical finding prevents it.</param>
internal sealed record TopicChange(TopicStatus Topic, string Action)
{
    public IReadOnlyList<IndexMark> Marks { get; init; } = [];

    /// <summary>The handover that stops the flow before the topic is re-created, or null.</summary>
    public HandoverMark? Stop { get; init; }

    /// <summary>Whether the old primary's topic (<c>reverse</c>) or the remote topic (<c>reset</c>) is deleted and created again.</summary>
    public bool Recreates { get; init; }

    public Finding? Finding { get; init; }

    public bool IsBlocked => Finding?.Severity == Severity.Critical;
}

/// <summary>Decides what the recovery commands report and change. Each plan depends only on the current state, so a command can be repeated. No I/O.</summary>
internal static class RecoveryPlans
{
    public static IEnumerable<Finding> Findings(FlowStatus flow)
    {
        var copied = flow.Topics.Where(topic => topic is { IsPromoted: false, IsReversed: false, IsDeletedOnSource: false }).ToList();
        if (flow.SourceError is { } error)
            yield return new(Severity.Critical, "source-unreachable", error, "If the site is lost, run barnabas mirror promote --force.");
        if (Names(copied.Where(topic => flow.StateOf(topic) == "stopped")) is { Length: > 0 } stopped)
            yield return new(Severity.Warning, "stopped", $"No running task of the flow reports these topics: {stopped}.", "Start the flow, or check its log.");
        foreach (var topic in copied)
        {
            var states = StateMessages.Describe(
                topic
                    .Partitions.Where(partition =>
                        partition.Comparison.State == MirrorState.Diverged || partition.Comparison.Cause == StateCause.TargetTruncated
                    )
                    .Select(partition => (partition.Facts.Pair, partition.Comparison))
            );
            var isIdle = topic.UnreplicatedCount == 0 && topic.Partitions.All(partition => partition.History.IsContested);
            if ((states.FirstOrDefault() ?? (flow.IsRunning && !isIdle ? topic.Report?.Problem : null)) is { Length: > 0 } problem)
                yield return new(Severity.Critical, "paused", problem, "The other partitions are copied.");
            else if (topic.OtherRanges is { Length: > 0 } old && !topic.Partitions.Any(partition => partition.HasOtherProducers))
                yield return new(
                    topic.Partitions.Any(partition => partition.HasEarlierSource) ? Severity.Warning : Severity.Info,
                    "source-recreated",
                    $"Topic {topic.Name} was re-created on the source, so only the target has its old records: {old}.",
                    "If the source has lost its data, run barnabas mirror promote --force. "
                        + "Otherwise, barnabas mirror reset --keep accepts them, and --discard deletes them."
                );
            else if (topic.OtherRanges is { Length: > 0 } ranges)
                yield return new(
                    Severity.Warning,
                    "other-records",
                    $"The target has records that the source lacks: {ranges}.",
                    "If applications have moved, run barnabas mirror promote. After a drill, run barnabas mirror reset --discard."
                );
        }
        if (flow.SourceError is null && Names(copied.Where(topic => topic.UnreplicatedCount is null)) is { Length: > 0 } unknown)
            yield return new(
                Severity.Critical,
                "unavailable",
                $"Partitions of these topics are missing, offline or not readable on one cluster: {unknown}.",
                "Their loss is not known."
            );
        if (Missed(flow) is { } missed)
            yield return missed;
        foreach (var finding in flow.Topics.Where(topic => topic.IsPromoted).Select(LeftBehind).OfType<Finding>())
            yield return finding;
        if (
            Names(flow.Topics.Where(topic => topic is { IsReversed: true, KeepsName: true, Direction.Role: not FlowRole.AwaitsReversal })) is
            { Length: > 0 } reversed
        )
            yield return new(
                Severity.Info,
                "reversed",
                $"The opposite flow is responsible for these topics: {reversed}.",
                "For its status, exchange --from and --to."
            );
        foreach (
            var finding in (
                (Finding?[])
                    [
                        Unreversed(flow, Severity.Warning),
                        Shortened(flow, Severity.Info),
                        Deleted(flow),
                        Unmirrored(flow),
                        Unselected(flow),
                        Settings(flow, Severity.Info),
                    ]
            ).OfType<Finding>()
        )
            yield return finding;
    }

    /// <summary>Reports the records that neither cluster has, which no count of unreplicated records includes.</summary>
    public static Finding? Missed(FlowStatus flow) =>
        Summaries.Of(flow.Topics.SelectMany(topic => topic.Missed)) is { Length: > 0 } partitions
            ? new(
                Severity.Warning,
                "missed",
                $"The source has deleted offsets that the flow had not copied, in {partitions}.",
                "Their records are not on the target. Raise the source's retention, or keep the flow running. barnabas mirror reset clears this warning."
            )
            : null;

    /// <summary>Reports the copies of deleted source topics. If all topics are gone, the source may have lost its data.</summary>
    public static Finding? Deleted(FlowStatus flow, Severity severity = Severity.Info) =>
        Names(flow.Topics.Where(topic => topic is { IsDeletedOnSource: true, IsReversed: false })) is { Length: > 0 } names
            ? new(
                flow.Topics.All(topic => topic.IsDeletedOnSource) ? Severity.Warning : severity,
                "source-deleted",
                $"These topics no longer exist on the source, so only the target has their records: {names}.",
                "If they are not needed, delete them on the target. Otherwise, barnabas mirror promote and reverse let the opposite flow copy them back."
            )
            : null;

    public static Finding? Unreversed(FlowStatus flow, Severity severity) =>
        flow.Unreversed.Count == 0
            ? null
            : new(
                severity,
                "not-reversed",
                $"Neither flow copies these topics, because the opposite flow is promoted and not reversed: {Summaries.Of(flow.Unreversed)}.",
                "Unless that is a drill, run barnabas mirror reverse with --from and --to exchanged."
            );

    /// <summary>Each cluster applies retention at its own time, so this is expected for records that are about to expire.</summary>
    public static Finding? Shortened(FlowStatus flow, Severity severity) =>
        flow.Shortened.Count == 0
            ? null
            : new(
                severity,
                "target-deleted",
                $"The target has deleted old records that the source still has, in {Summaries.Of(flow.Shortened)}.",
                "A group that has not read them skips them there. Unless retention deleted them, delete the topic there, so that it is copied again."
            );

    public static Finding? Unselected(FlowStatus flow) =>
        flow.Unselected.Count == 0
            ? null
            : new(
                Severity.Info,
                "not-selected",
                $"The flow's filter leaves out these topics of the source: {Summaries.Of(flow.Unselected)}.",
                "If applications need them on the target, add them to the flow."
            );

    public static Finding? Unmirrored(FlowStatus flow, Severity severity = Severity.Info) =>
        flow.Unmirrored.Count == 0
            ? null
            : new(
                severity,
                "not-mirrored",
                $"The flow has not copied these topics of the source: {Summaries.Of(flow.Unmirrored)}.",
                flow.Primary is { Stage: not HandoverStage.Reset } primary && primary.Generation > flow.IncomingPrimaryGeneration
                    ? "Only the old primary has them. A promoted flow copies no new topic until barnabas mirror reset."
                    : "It finds a new topic after refresh.topics.interval.seconds. Leave out those that it does not mirror, with --topics or --exclude-topics."
            );

    /// <summary>Reports the settings that decide which records a topic keeps, if the clusters disagree. A reversed flow copies the new primary's.</summary>
    public static Finding? Settings(FlowStatus flow, Severity severity) =>
        flow.SettingDifferences.Count == 0
            ? null
            : new(
                severity,
                "settings",
                $"Topic settings differ: {Summaries.Of(flow.SettingDifferences)}.",
                "Unless that is intended, set the source's values on the target before applications use it. A reversed flow copies the target's values."
            );

    /// <summary>Reports the groups whose committed offset is not their translated one, after a sync.</summary>
    public static IEnumerable<Finding> UnsyncedGroups(IReadOnlyList<(Checkpoint Checkpoint, long? Committed)> offsets)
    {
        if (Describe(offsets.Where(entry => entry.Committed > entry.Checkpoint.Downstream)) is { Length: > 0 } ahead)
        {
            yield return new(
                Severity.Warning,
                "group-ahead",
                $"These groups have committed further than on the cluster that they leave: {ahead}.",
                "If a drill or a test did that, they will skip records. Delete these offsets with kafka-consumer-groups.sh, and run the command again."
            );
        }
        if (Describe(offsets.Where(entry => !(entry.Committed >= entry.Checkpoint.Downstream))) is { Length: > 0 } behind)
        {
            yield return new(
                Severity.Warning,
                "group-behind",
                $"These groups were not moved, because they have members or their own commit: {behind}.",
                "They repeat records. To prevent that, stop them, delete these offsets with kafka-consumer-groups.sh, and run the command again."
            );
        }

        static string Describe(IEnumerable<(Checkpoint Checkpoint, long? Committed)> entries) =>
            Summaries.Of(
                entries.Select(entry =>
                    $"{entry.Checkpoint.Group} in {entry.Checkpoint.Partition} ({entry.Committed ?? 0} instead of {entry.Checkpoint.Downstream})"
                )
            );
    }

    /// <summary>Reports the records of a promoted topic that only the old primary has.</summary>
    public static Finding? LeftBehind(TopicStatus topic) =>
        topic.UnreplicatedRanges is { Length: > 0 } ranges
            ? new(
                Severity.Warning,
                "unreplicated",
                $"Only the old primary has these records: {ranges}.",
                topic.KeepsName && !topic.IsReversed
                        ? "In a drill, this is expected. If applications have moved, barnabas mirror reverse keeps or discards them."
                    : topic.KeepsName ? "They stay there. Read them with kafka-console-consumer.sh --partition and --offset."
                    : "The flow copies them after barnabas mirror reset."
            )
            : null;

    /// <summary>Reports the records that a producer has written to the source during a planned switch.</summary>
    public static Finding? WrittenDuringSwitch(TopicStatus topic) =>
        LeftBehind(topic) is not { } finding ? null
        : !topic.KeepsName ? finding with { Severity = Severity.Critical }
        : new(
            Severity.Critical,
            finding.Code,
            $"Only the old primary has these records: {topic.UnreplicatedRanges}.",
            "If applications have not moved yet, run barnabas mirror reset so that the flow copies them, "
                + "and promote again after stopping their producer. Otherwise, barnabas mirror reverse keeps or discards them."
        );

    /// <summary>Whether a reversal should wait, because an open transaction may still be aborted. Keeping its records is correct in either case.</summary>
    public static bool AwaitsTransactions(FlowStatus flow, Resolution resolution) =>
        resolution != Resolution.Keep
        && flow.Topics.Any(topic =>
            topic.KeepsName
            && topic.Partitions.Any(partition =>
                partition is { History: { Role: FlowRole.Promoted, ReceivesCopies: false }, Facts.Source: { } source }
                && source.End > Math.Max(source.Stable, partition.History.Own.KeptEnd)
            )
        );

    public static TopicChange Promote(FlowStatus flow, TopicStatus topic, bool isForced)
    {
        var due = topic
            .Partitions.Where(partition =>
                partition.History
                    is { Role: FlowRole.Active }
                        or { IsContested: true }
                        or { Role: FlowRole.Opposed, Own.IsKnown: true, Direction.Own.Handover: null }
            )
            .ToList();
        if (due.Count == 0)
            return new(topic, "none");
        if (due.TrueForAll(partition => !partition.Facts.Pair.IsTargetOnline))
            return Block(
                topic,
                "target-unavailable",
                $"Topic {topic.RemoteName} is missing or offline on the target.",
                "Restore it, or leave it out with --exclude-topics."
            );
        if (!isForced && due.Exists(partition => !partition.Facts.Pair.IsTargetOnline))
            return Block(
                topic,
                "behind",
                $"Partitions of {topic.RemoteName} are missing or offline on the target.",
                "Let the flow create them, or restore them."
            );
        if (!isForced && due.Exists(partition => partition.Unreplicated is null))
        {
            return Block(
                topic,
                "unknown-loss",
                $"The source's records of {topic.Name} cannot be read, so the loss is not known.",
                "If the source is lost, pass --force. Its unreplicated records stay there."
            );
        }
        if (!isForced && due.Exists(partition => partition.Unreplicated!.Count > 0))
        {
            return Block(
                topic,
                "behind",
                $"The target lacks records: {topic.UnreplicatedRanges}.",
                "Stop the producers, and let the flow catch up. For a drill, pass --force."
            );
        }
        return new(topic, "promote") { Marks = [new HandoverMark(topic.Name, flow.NextGeneration, HandoverStage.Promoted)] };
    }

    public static TopicChange Reverse(FlowStatus flow, TopicStatus topic, Resolution resolution)
    {
        if (topic.Partitions.Any(partition => partition.History.Role == FlowRole.Active))
            return Block(topic, "not-promoted", $"Topic {topic.Name} is not promoted.", "Run barnabas mirror promote first, with the same --from and --to.");
        var due = topic.Partitions.Where(partition => partition.History is { Role: FlowRole.Promoted, ReceivesCopies: false }).ToList();
        HandoverMark[] handovers = Handovers.Reverse(flow, topic.Name, topic.Direction) is { } handover ? [handover] : [];
        // A topic that was deleted on the old primary is copied from its beginning.
        if (
            due.Exists(partition => partition.Unreplicated is null)
            && due.Exists(partition => partition.Facts.Pair.IsSourceOnline || !partition.Facts.Pair.IsTargetOnline)
        )
            return Unavailable(topic);

        var isUnordered =
            topic.KeepsName && due.Exists(partition => partition.IsSourceTruncated || (partition.IsInterleaved && partition.Facts.Source?.End > 0));
        var hasOwnRecords =
            topic.KeepsName
            && due.Exists(partition => partition is { Unreplicated.Count: > 0 } && partition.Facts.Source!.Value.End > partition.History.Own.KeptEnd);
        if (resolution == Resolution.Discard && (isUnordered || hasOwnRecords))
            return new(topic, "re-create")
            {
                Recreates = true,
                Marks = handovers,
                Finding = Discarded(topic.OnlyOnSource, "the old primary"),
            };
        if (isUnordered)
        {
            var loss = topic.OnlyOnSource is { Length: > 0 } ranges ? $"That deletes these records: {ranges}." : "The target has all of its records.";
            return Block(
                topic,
                "diverged",
                $"Topic {topic.Name} cannot be reversed in place, because "
                    + (
                        due.Exists(partition => partition.IsSourceTruncated)
                            ? "the old primary has lost replicated records."
                            : "the target has copies after its own records."
                    ),
                $"Pass --discard to delete the topic on the old primary, so that it is copied whole. {loss}"
            );
        }
        if (hasOwnRecords && resolution == Resolution.None)
        {
            return Block(
                topic,
                "unreplicated",
                $"Only the old primary has these records: {topic.UnreplicatedRanges}.",
                "Pass --keep to leave them there, before the new records, or --discard to delete the topic there, so that it is copied whole. "
                    + $"That deletes these records: {topic.OnlyOnSource}."
            );
        }
        List<IndexMark> marks =
        [
            .. from partition in due
            where partition.Unreplicated is { Count: > 0 } && partition.Facts.Source!.Value.End > partition.History.Own.KeptEnd
            select new KeptMark(partition.Log, partition.Facts.Source!.Value.End),
            .. handovers,
        ];
        return new(topic, marks.Count > 0 ? "reverse" : "none") { Marks = marks };
    }

    public static TopicChange Reset(FlowStatus flow, TopicStatus topic, Resolution resolution)
    {
        if (topic is { IsReversed: true, KeepsName: true })
        {
            return Block(
                topic,
                "reversed",
                $"Topic {topic.Name} is reversed, so the target is its primary.",
                "Leave it out with --exclude-topics. To fail back, start the opposite flow, and then run barnabas mirror promote and reverse for it."
            );
        }
        var resumed = new TopicChange(topic, topic.IsPromoted ? "resume" : "clear") { Marks = [Handovers.Reset(topic.Name)] };
        if (topic.IsDeletedOnSource)
            return resumed;
        if (topic.Partitions.All(partition => partition.Log.TargetId == Uuid.Zero && partition.Facts.Target is null))
            return resumed with
            {
                Finding = new(Severity.Info, "deleted", $"Topic {topic.RemoteName} does not exist on the target.", "The flow creates it, and copies it whole."),
            };
        if (topic.UnreplicatedCount is null)
            return Unavailable(topic);

        var isDiverged = topic.Partitions.Any(partition => partition.Comparison.State == MirrorState.Diverged);
        var hasOwnRecords = topic.OtherRanges.Length > 0;
        if (resolution == Resolution.Discard && (isDiverged || hasOwnRecords))
        {
            return resumed with
            {
                Action = "re-create",
                Recreates = true,
                Stop = topic.IsPromoted ? null : new HandoverMark(topic.Name, flow.NextGeneration, HandoverStage.Promoted),
                Finding = Discarded(topic.OnlyOnTarget, "the target"),
            };
        }
        if (isDiverged || (hasOwnRecords && resolution == Resolution.None))
        {
            var problem = hasOwnRecords
                ? $"Only the target has these records: {topic.OtherRanges}."
                : $"The target may have had its own records in {topic.RemoteName}.";
            return Block(
                topic,
                "other-records",
                problem,
                "Pass --discard to delete the topic on the target, so that it is copied whole"
                    + (topic.OnlyOnTarget is { Length: > 0 } lost ? $". That deletes these records: {lost}." : ".")
                    + (flow.IsExclusive ? "" : " --keep appends the source's records instead.")
            );
        }
        return resumed;
    }

    private static string Names(IEnumerable<TopicStatus> topics) => Summaries.Of(topics.Select(topic => topic.Name));

    private static Finding? Discarded(string ranges, string cluster) =>
        ranges.Length == 0
            ? null
            : new(Severity.Warning, "discarded", $"Re-creating the topic on {cluster} deletes these records: {ranges}.", "No other cluster has them.");

    private static TopicChange Unavailable(TopicStatus topic) =>
        Block(
            topic,
            "unavailable",
            $"Partitions of {topic.Name} are missing, offline or not readable on one cluster.",
            "Restore them, or leave the topic out with --exclude-topics."
        );

    private static TopicChange Block(TopicStatus topic, string code, string problem, string remedy) =>
        new(topic, "blocked") { Finding = new(Severity.Critical, code, problem, remedy) };
}
