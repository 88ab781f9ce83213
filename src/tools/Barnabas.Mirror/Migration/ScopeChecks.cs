using Barnabas.Configuration.JavaText;
using Barnabas.Operations;
using Barnabas.Operations.Health;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Mirror.Migration;

/// <summary>Reports the topics and groups that a migration leaves out, possibly because of a mistyped name or a missing ACL.</summary>
internal static class ScopeChecks
{
    public static async Task<List<Finding>> FindAsync(MigrationCluster source, MigrationScope scope, CancellationToken stop)
    {
        List<string> topics = [.. (await source.Admin.ListTopicsAsync(cancellationToken: stop)).Select(topic => topic.Name)];
        List<string> groups = [.. (await source.Admin.ListGroupsAsync([], [], cancellationToken: stop)).Select(group => group.GroupId)];

        // A user with Describe on the cluster sees all groups.
        var access = await source.ProbeAuthorizerAsync(stop);
        var findings = Of(scope, topics, groups, mayHideGroups: groups.Count == 0 && access == ErrorCode.ClusterAuthorizationFailed);
        if (access is ErrorCode.None or ErrorCode.ClusterAuthorizationFailed)
        {
            findings.Add(
                new(
                    Severity.Info,
                    "maybe-hidden",
                    $"The source has an authorizer, and shows its user {Summaries.Count(topics.Count, "topic")} and {Summaries.Count(groups.Count, "group")}.",
                    "Others are not migrated. Compare these counts with an administrator's, or grant Describe on all topics and groups."
                )
            );
        }
        return findings;
    }

    /// <param name="scope">The selection.</param>
    /// <param name="topics">All topics that the source lists.</param>
    /// <param name="groups">All groups that the source lists.</param>
    /// <param name="mayHideGroups">Whether an empty list of groups may be the result of missing ACLs.</param>
    public static List<Finding> Of(MigrationScope scope, IReadOnlyList<string> topics, IReadOnlyList<string> groups, bool mayHideGroups)
    {
        List<Finding> findings = [];
        AddUnmatched("--topics", scope.Topics, [.. topics.Where(MigrationScope.IsMigratable)]);
        AddUnmatched("--groups", scope.Groups, groups);
        if (mayHideGroups && scope is { Groups: null, ExcludedGroups: null })
        {
            findings.Add(
                new(
                    Severity.Critical,
                    "groups-hidden",
                    "The source lists no groups, and its user may lack the ACLs to see them.",
                    "Grant Describe on the groups. If there are no groups to migrate, pass --exclude-groups '.*'."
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
