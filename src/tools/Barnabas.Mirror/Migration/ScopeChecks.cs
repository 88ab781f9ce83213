using Barnabas.Configuration.JavaText;
using Barnabas.Operations;
using Barnabas.Operations.Health;
using Barnabas.Operations.Probing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Server;

namespace Barnabas.Mirror.Migration;

/// <summary>Reports the topics and groups that a migration leaves out, possibly because of a mistyped name or a missing ACL.</summary>
internal static class ScopeChecks
{
    public static async Task<List<Finding>> FindAsync(MigrationCluster source, MigrationScope scope, CancellationToken stop)
    {
        List<string> topics = [.. (await source.Admin.ListTopicsAsync(cancellationToken: stop)).Select(topic => topic.Name)];
        List<string> groups = [.. (await source.Admin.ListGroupsAsync([], [], cancellationToken: stop)).Select(group => group.GroupId)];

        var access = await source.ProbeAuthorizerAsync(stop);
        if (access == ErrorCode.SecurityDisabled)
            return Of(scope, topics, groups, [], mayHideGroups: false);
        IEnumerable<AclBinding> acls = access == ErrorCode.None ? await source.Admin.DescribeAclsAsync(AclBindingFilter.Any, cancellationToken: stop) : [];
        var hidden = await HiddenTopics.FindAsync(source.Admin, acls, topics, stop);

        // A user with Describe on the cluster sees all groups. Without a group, the probe could make the source create its offsets topic.
        var isRestricted = access == ErrorCode.ClusterAuthorizationFailed;
        var findings = Of(scope, topics, groups, hidden, mayHideGroups: isRestricted && (groups.Count == 0 || await HidesGroupsAsync(source, stop)));
        if (isRestricted)
        {
            findings.Add(
                new(
                    Severity.Info,
                    "maybe-hidden",
                    $"The source hides its ACLs, and shows its user {Summaries.Count(topics.Count, "topic")} and {Summaries.Count(groups.Count, "group")}.",
                    "Others are not migrated. Compare these counts with an administrator's, or grant Describe on the cluster."
                )
            );
        }
        return findings;
    }

    /// <param name="scope">The selection.</param>
    /// <param name="topics">All topics that the source lists.</param>
    /// <param name="groups">All groups that the source lists.</param>
    /// <param name="hidden">The result of <see cref="HiddenTopics.FindAsync"/>.</param>
    /// <param name="mayHideGroups">Whether the list of groups may be incomplete because of missing ACLs.</param>
    public static List<Finding> Of(
        MigrationScope scope,
        IReadOnlyList<string> topics,
        IReadOnlyList<string> groups,
        IReadOnlyList<string> hidden,
        bool mayHideGroups
    )
    {
        List<Finding> findings = [];
        AddUnmatched("--topics", scope.Topics, [.. topics.Where(MigrationScope.IsMigratable)]);
        AddUnmatched("--groups", scope.Groups, groups);
        if (hidden.Where(scope.HasTopic).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } selected)
        {
            var names = selected.Contains(HiddenTopics.UnusedName) ? "all topics" : $"the topics that match the ACLs for {Summaries.Of(selected)}";
            findings.Add(
                new(
                    Severity.Critical,
                    "topics-hidden",
                    $"The source's user may not see {names}, so some may not be migrated.",
                    "Grant Describe on them, or choose the topics to migrate with --topics or --exclude-topics."
                )
            );
        }

        if (mayHideGroups && scope.HasGroup(HiddenTopics.UnusedName))
        {
            findings.Add(
                new(
                    Severity.Critical,
                    "groups-hidden",
                    "The source's user may lack the ACLs to see all groups, so some may not be migrated.",
                    "Grant Describe on the cluster, or name the groups with --groups. If there are none to migrate, pass --exclude-groups '.*'."
                )
            );
        }

        if (topics.Where(topic => !TopicFilter.IsInternal(topic) && !scope.HasTopic(topic)).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } omitted)
        {
            findings.Add(
                new(
                    Severity.Info,
                    "topics-omitted",
                    $"Not migrated: topics: {Summaries.Of(omitted)}.",
                    "They are left out by --topics or --exclude-topics, or are internal to the source cluster or to MirrorMaker."
                )
            );
        }

        return findings;

        void AddUnmatched(string option, TopicFilter? filter, IReadOnlyList<string> names)
        {
            if (EntriesOf(filter).Where(entry => !names.Any(new TopicFilter(entry).Pattern.IsMatch)).ToList() is { Count: > 0 } unmatched)
            {
                findings.Add(
                    new(
                        Severity.Critical,
                        "unmatched-filter",
                        $"Entries of {option} match nothing on the source: {Summaries.Of(unmatched)}.",
                        @"Check their spelling, and the ACLs of the source's user. Write a space as \s."
                    )
                );
            }
        }
    }

    private static async Task<bool> HidesGroupsAsync(MigrationCluster source, CancellationToken stop)
    {
        var described = await source.Admin.DescribeClassicGroupsAsync([HiddenTopics.UnusedName], cancellationToken: stop);
        return described[HiddenTopics.UnusedName].Error?.ErrorCode == ErrorCode.GroupAuthorizationFailed;
    }

    // Splits the pattern into its alternatives. A separator inside parentheses or brackets leaves an invalid expression before it, and is skipped.
    private static List<string> EntriesOf(TopicFilter? filter)
    {
        List<string> entries = [];
        var entry = "";
        foreach (var part in filter?.Alternatives.Split('|') ?? [])
        {
            entry += part;
            if (IsValidRegex(entry))
            {
                entries.Add(entry);
                entry = "";
            }
            else
            {
                entry += '|';
            }
        }

        return entries.FindAll(found => found.Length > 0);
    }

    private static bool IsValidRegex(string text)
    {
        try
        {
            _ = new JavaRegex(text);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
