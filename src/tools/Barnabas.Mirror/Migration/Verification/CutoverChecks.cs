using Barnabas.Mirror.Migration.Comparison;
using Barnabas.Operations;
using Barnabas.Operations.Health;
using Barnabas.Protocol;

namespace Barnabas.Mirror.Migration.Verification;

/// <summary>Turns snapshots and comparison results into findings, without I/O. A critical finding makes the cutover unsafe.</summary>
internal static class CutoverChecks
{
    public const string AbortedRecords = "aborted-records";

    private const string RunMirror = "Run the mirror until it has caught up.";
    private const string SyncGroups =
        "Run the mirror until it has synced them. If a group has already moved, leave it out with --exclude-groups. If another group still differs, "
        + "delete it on the target, and reset it on the source if it is past the log end.";

    /// <summary>Checks the topics, their partition counts and configurations, and the groups that cannot be migrated.</summary>
    public static IEnumerable<Finding> OfMetadata(ClusterSnapshot source, ClusterSnapshot target, MigrationScope scope)
    {
        var topics = source.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal).ToList();
        var pairs = topics.Where(topic => target.Topics.ContainsKey(topic.Name)).Select(topic => (Source: topic, Target: target.Topics[topic.Name])).ToList();
        Finding?[] findings =
        [
            topics.Count > 0 ? null : new(Severity.Critical, "no-topics", "No source topic is selected.", "Check --topics, and the ACLs of the source's user."),
            Critical("topic-missing", "Topics are missing on the target", topics.Select(topic => topic.Name).Except(target.Topics.Keys), RunMirror),
            Critical(
                "partition-count",
                "Partition counts differ",
                pairs
                    .Where(pair => pair.Source.PartitionCount != pair.Target.PartitionCount)
                    .Select(pair => $"{pair.Source.Name} (source {pair.Source.PartitionCount}, target {pair.Target.PartitionCount})"),
                "The mirror adds missing partitions. If the target has more, delete its topic and run the mirror again."
            ),
            Critical(
                "config",
                "Topic configurations differ",
                pairs.SelectMany(pair =>
                    TopicConfigPlan
                        .Changes(pair.Source, pair.Target, scope, isCopying: false)
                        .Select(change => $"{pair.Source.Name} has {change.Key}={pair.Target.Configs[change.Key].Value} instead of {change.Value}")
                ),
                "The mirror copies configurations while it runs, and applies the message.timestamp.* settings when you stop it with Ctrl+C or SIGTERM."
            ),
            Listing(
                Severity.Info,
                "fewer-replicas",
                "Topics have fewer replicas on the target",
                pairs.Where(pair => pair.Target.ReplicationFactor < pair.Source.ReplicationFactor).Select(pair => pair.Source.Name),
                "They survive fewer broker failures. See barnabas topics set-replication."
            ),
            Critical(
                "group-metadata",
                "The metadata of committed offsets differs for groups",
                source.Groups.Values.Where(group => HasOtherMetadata(group, target.Groups.GetValueOrDefault(group.Id))).Select(group => group.Id),
                SyncGroups
            ),
            OmittedConfigs(pairs),
            ShareGroups(source.Groups.Values.Where(group => group.IsShareGroup).Select(group => group.Id), Severity.Critical),
        ];
        return findings.OfType<Finding>();
    }

    /// <summary>Checks that every partition was available in every snapshot of the source or the target. The other checks skip those that were not.</summary>
    public static IEnumerable<Finding> OfAvailability(string role, params ClusterSnapshot[] snapshots)
    {
        var partitions = snapshots.SelectMany(snapshot => snapshot.Unavailable).Distinct();
        var finding = ForPartitions($"{role}-unavailable", $"Partitions are unavailable on the {role}", partitions, "Restore their leaders, and verify again.");
        return finding is null ? [] : [finding];
    }

    /// <summary>Checks that no client has used the source between two snapshots.</summary>
    public static IEnumerable<Finding> OfSourceActivity(ClusterSnapshot before, ClusterSnapshot after)
    {
        Finding?[] findings =
        [
            ForPartitions("source-producers", "Producers are writing to the source", Written(before, after), "Stop the producers."),
            ForPartitions(
                "source-transactions",
                "The source has open transactions",
                WithOpenTransaction(after).Except(Written(before, after)),
                "Wait until they end or time out. kafka-transactions.sh find-hanging finds the ones that never will."
            ),
            Critical(
                "source-consumers",
                "Groups are active on the source",
                ActiveGroups(before, after),
                "Stop their consumers, or leave them out with --exclude-groups."
            ),
            Critical("source-topics", "Source topics changed during the verification", ChangedTopics(before, after), "Verify again."),
        ];
        return findings.OfType<Finding>();
    }

    /// <summary>Checks that the compared state of the target is its final state.</summary>
    public static IEnumerable<Finding> OfTargetActivity(ClusterSnapshot compared, ClusterSnapshot after, ClusterSnapshot source)
    {
        Finding?[] findings =
        [
            ForPartitions(
                "target-producers",
                "The target is being written to, or has open transactions",
                Written(compared, after).Union(WithOpenTransaction(after)).Where(source.Offsets.ContainsKey),
                "Wait until the mirror has caught up, and stop any other producer. If the mirror was killed, run it again."
            ),
            Critical(
                "target-consumers",
                "Groups are active on the target",
                ActiveGroups(compared, after)
                    .Where(id =>
                        new[] { source, after }.Any(cluster => cluster.Groups.GetValueOrDefault(id)?.Offsets.Keys.Any(source.Offsets.ContainsKey) == true)
                    ),
                "Wait until the mirror has caught up. If a group has already moved, leave it out with --exclude-groups."
            ),
            Critical(
                "target-topics",
                "Target topics changed, or lost unread records, during the verification",
                ChangedTopics(compared, after).Union(TopicsDeletedPastGroups(compared, after)).Where(source.Topics.ContainsKey),
                "Verify again."
            ),
        ];
        return findings.OfType<Finding>();
    }

    /// <summary>
    /// Turns a difference into lag if the source partition was written to between two snapshots and may have lost records meanwhile. Compaction removes a
    /// record in favor of one beyond the compared range, and retention or DeleteRecords can pass the end of the target's snapshot.
    /// </summary>
    public static Dictionary<TopicPartition, ComparisonResult> DiscountLiveDifferences(
        IReadOnlyDictionary<TopicPartition, ComparisonResult> results,
        ClusterSnapshot before,
        ClusterSnapshot after
    )
    {
        var unstable = Written(before, after)
            .Where(partition => after.Topics[partition.Topic].IsCompacted || after.Offsets[partition].Start > before.Offsets.GetValueOrDefault(partition).Start)
            .ToHashSet();
        return results.ToDictionary(
            result => result.Key,
            result =>
                result.Value.State == ContentState.Different && unstable.Contains(result.Key)
                    ? new ComparisonResult(ContentState.Behind, result.Value.Matched, "it changed during the comparison")
                    : result.Value
        );
    }

    public static IEnumerable<Finding> OfContents(IReadOnlyDictionary<TopicPartition, ComparisonResult> results, bool allowsSizeRetention)
    {
        var all = results.OrderBy(result => result.Key.Topic, StringComparer.Ordinal).ThenBy(result => result.Key.Partition).ToList();
        Finding?[] findings =
        [
            Of(
                Severity.Critical,
                "records-differ",
                "Records differ",
                result => result.State == ContentState.Different ? [result.Detail] : [],
                "If applications already write to the target, exclude these topics. Otherwise stop the mirror, delete them there, and run it again."
            ),
            Of(Severity.Critical, "behind", "The target is behind", result => result.State == ContentState.Behind ? [result.Detail] : [], RunMirror),
            Of(
                Severity.Critical,
                "group-offsets",
                "Group offsets differ",
                result => result.GroupProblems.Select(problem => $"{problem.Group} {problem.Problem}"),
                SyncGroups
            ),
            Of(
                allowsSizeRetention ? Severity.Info : Severity.Critical,
                "oversized-on-target",
                "The target's retention.bytes has deleted unexpired records that the source still has",
                result => result.IsOversized ? [$"{result.OnlyOnSource:N0}"] : [],
                "If you do not need them, pass --allow-size-retention. Otherwise delete these topics on the target, and copy them with the source's "
                    + "compression.type in --to-config, or with --exclude-configs retention.bytes."
            ),
            Of(
                Severity.Info,
                "expired-on-target",
                "Retention has deleted records from the target that the source still has",
                result => result is { OnlyOnSource: > 0, IsOversized: false } ? [$"{result.OnlyOnSource:N0}"] : [],
                "The records are past the topic's retention limit. If a group would skip them, let it read them on the source first."
            ),
            Of(
                Severity.Info,
                "deleted-on-source",
                "The target still has records that were deleted from the source",
                result => result.OnlyOnTarget > 0 ? [$"{result.OnlyOnTarget:N0}"] : [],
                "The target's retention will delete them. If you deleted them with kafka-delete-records.sh, repeat that on the target."
            ),
            ForPartitions(
                AbortedRecords,
                "The target has aborted copies of records, left by an interrupted mirror",
                all.Where(result => result.Value.HasGaps).Select(result => result.Key),
                "Consumers need isolation.level=read_committed, or they may receive these records twice.",
                Severity.Info
            ),
        ];
        return findings.OfType<Finding>();

        Finding? Of(Severity severity, string code, string title, Func<ComparisonResult, IEnumerable<string>> details, string remedy)
        {
            var affected = all.SelectMany(result => details(result.Value).Select(detail => (Partition: result.Key, Detail: detail))).ToList();
            var problem = $"{title}: {Summaries.Of(affected.Select(item => $"{item.Partition} ({item.Detail})"))}.";
            return affected.Count == 0 ? null : new(severity, code, problem, remedy) { Partitions = [.. affected.Select(item => item.Partition).Distinct()] };
        }
    }

    public static Finding? OmittedConfigs(IEnumerable<(TopicSnapshot Source, TopicSnapshot Target)> topics) =>
        Listing(
            Severity.Info,
            "config-omitted",
            "Not migrated: topic settings",
            topics.SelectMany(pair => TopicConfigPlan.Omitted(pair.Source, pair.Target)).Distinct().Order(StringComparer.Ordinal),
            "They are specific to the source cluster, or unknown to the target."
        );

    public static Finding? ShareGroups(IEnumerable<string> groups, Severity severity) =>
        Listing(
            severity,
            "share-groups",
            "Not migrated: share groups",
            groups,
            "Let them finish on the source, set their start on the target with kafka-share-groups.sh, and leave them out with --exclude-groups."
        );

    private static IEnumerable<TopicPartition> Written(ClusterSnapshot before, ClusterSnapshot after) =>
        after.Offsets.Where(range => range.Value.End != before.Offsets.GetValueOrDefault(range.Key).End).Select(range => range.Key);

    private static IEnumerable<TopicPartition> WithOpenTransaction(ClusterSnapshot cluster) =>
        cluster.Offsets.Where(range => range.Value.Stable < range.Value.End).Select(range => range.Key);

    // A consumer with manually assigned partitions is not a member, but its commits show.
    private static IEnumerable<string> ActiveGroups(ClusterSnapshot before, ClusterSnapshot after) =>
        from id in after.Groups.Keys.Union(before.Groups.Keys)
        let earlier = before.Groups.GetValueOrDefault(id)
        let later = after.Groups.GetValueOrDefault(id)
        where later?.IsActive == true || HasOtherOffsets(earlier, later) || HasOtherOffsets(later, earlier) || HasOtherMetadata(earlier, later)
        select id;

    private static bool HasOtherOffsets(GroupSnapshot? group, GroupSnapshot? other) =>
        group?.Offsets.Any(offset => other?.Offsets.Contains(offset) != true) == true;

    private static bool HasOtherMetadata(GroupSnapshot? group, GroupSnapshot? other) =>
        group?.Metadata.Any(entry => other?.Metadata.GetValueOrDefault(entry.Key) is { } metadata && metadata != entry.Value) == true;

    private static IEnumerable<string> TopicsDeletedPastGroups(ClusterSnapshot before, ClusterSnapshot after) =>
        from offset in after.Groups.Values.SelectMany(snapshot => snapshot.Offsets)
        where after.Offsets.GetValueOrDefault(offset.Key).Start > Math.Max(offset.Value, before.Offsets.GetValueOrDefault(offset.Key).Start)
        select offset.Key.Topic;

    private static IEnumerable<string> ChangedTopics(ClusterSnapshot before, ClusterSnapshot after) =>
        after.Topics.Keys.Union(before.Topics.Keys).Where(name => !IsUnchanged(before.Topics.GetValueOrDefault(name), after.Topics.GetValueOrDefault(name)));

    private static bool IsUnchanged(TopicSnapshot? before, TopicSnapshot? after) =>
        before is not null
        && after is not null
        && (before.Id, before.PartitionCount) == (after.Id, after.PartitionCount)
        && after.Configs.Values.All(entry => before.Configs.GetValueOrDefault(entry.Name)?.Value == entry.Value);

    private static Finding? Critical(string code, string title, IEnumerable<string> items, string remedy) =>
        Listing(Severity.Critical, code, title, items, remedy);

    private static Finding? Listing(Severity severity, string code, string title, IEnumerable<string> items, string remedy) =>
        items.ToList() is { Count: > 0 } all ? new(severity, code, $"{title}: {Summaries.Of(all)}.", remedy) : null;

    private static Finding? ForPartitions(
        string code,
        string title,
        IEnumerable<TopicPartition> partitions,
        string remedy,
        Severity severity = Severity.Critical
    ) => partitions.ToList() is { Count: > 0 } all ? new(severity, code, $"{title}: {Summaries.Of(all)}.", remedy) { Partitions = all } : null;
}
