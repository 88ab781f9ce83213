using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Consumer.Assignors;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>
/// Stages the changes that one request makes to a group: the generated records and a view of the resulting state. The group itself is not modified until the
/// records are replayed.
/// </summary>
internal sealed class ConsumerGroupChange(ConsumerGroup group, IGroupTopics topics, ConsumerGroupConfig config, long nowMs)
{
    private readonly Dictionary<string, ConsumerGroupMember?> _members = [];
    private readonly Dictionary<string, Assignment> _targets = [];
    private readonly Dictionary<string, ResolvedPattern> _patterns = [];
    private readonly List<CoordinatorRecord> _records = [];

    public IReadOnlyList<CoordinatorRecord> Records => _records;

    /// <summary>Whether any member was added, updated or removed.</summary>
    public bool HasMemberChanges => _members.Count > 0;

    public int GroupEpoch { get; private set; } = group.GroupEpoch;

    public int TargetEpoch { get; private set; } = group.TargetEpoch;

    public Assignment TargetOf(string memberId) => _targets.TryGetValue(memberId, out var target) ? target : group.TargetOf(memberId);

    /// <summary>Adds a record with the member's metadata and subscription.</summary>
    public void PutMember(ConsumerGroupMember member)
    {
        _members[member.MemberId] = member;
        _records.Add(ConsumerGroupRecords.Member(group.GroupId, member));
    }

    /// <summary>Adds a record with the member's current assignment and reconciliation state.</summary>
    public void PutCurrent(ConsumerGroupMember member)
    {
        _members[member.MemberId] = member;
        _records.Add(ConsumerGroupRecords.Current(group.GroupId, member));
    }

    public void PutTarget(string memberId, Assignment target)
    {
        _targets[memberId] = target;
        _records.Add(ConsumerGroupRecords.Target(group.GroupId, memberId, target));
    }

    public void RemoveMember(string memberId)
    {
        _members[memberId] = null;
        ConsumerGroupRecords.AddMemberTombstones(_records, group.GroupId, memberId);
    }

    /// <summary>Re-resolves the subscription patterns if the metadata has changed, and deletes unused patterns.</summary>
    /// <remarks>The subscribers of a pattern share its topics, so it matches only those that all of them may describe (KAFKA-18813).</remarks>
    /// <returns>Whether the set of matching topics changed for any pattern.</returns>
    public bool ResolvePatterns()
    {
        var used = Members().Select(member => member.SubscribedTopicRegex).OfType<string>().ToHashSet();
        var isRestricted = group.SubscriberAccess.Count > 0;
        var accessByPattern = AccessByPattern();
        var changed = false;
        foreach (var pattern in used)
        {
            var known = group.Patterns.GetValueOrDefault(pattern);
            if (known is not null && known.Version >= topics.Version && !isRestricted)
                continue;

            var subscribers = accessByPattern[pattern].Distinct().ToList();
            var matched = SubscriptionPattern.Match(pattern, topics, topic => subscribers.TrueForAll(access => access.MayDescribe(topic)));
            var resolved = new ResolvedPattern(matched, topics.Version, nowMs);
            if (known is not null && known.Topics.SetEquals(resolved.Topics))
                continue;

            changed |= known is not null || !resolved.Topics.IsEmpty;
            _patterns[pattern] = resolved;
            _records.Add(ConsumerGroupRecords.Pattern(group.GroupId, pattern, resolved));
        }

        foreach (var pattern in group.Patterns.Keys.Where(pattern => !used.Contains(pattern)))
            _records.Add(ConsumerGroupRecords.PatternTombstone(group.GroupId, pattern));
        return changed;
    }

    /// <summary>The ids of the existing topics that <paramref name="member"/> subscribes to.</summary>
    public HashSet<Uuid> TopicIdsOf(ConsumerGroupMember member) =>
        TopicsOf(member).Where(name => topics.TryGet(name, out _)).Select(name => topics.TryGet(name, out var topic) ? topic.Id : default).ToHashSet();

    /// <summary>The hash of all topics that the members subscribe to.</summary>
    public long HashTopics() =>
        TopicsHash.Of(Members().Aggregate(ImmutableSortedSet.Create<string>(StringComparer.Ordinal), (all, member) => all.Union(TopicsOf(member))), topics);

    /// <summary>Bumps the group epoch, which triggers a new target assignment.</summary>
    public void BumpEpoch(long topicsHash)
    {
        GroupEpoch++;
        _records.Add(ConsumerGroupRecords.Group(group.GroupId, GroupEpoch, topicsHash));
    }

    /// <summary>Computes the target assignment for the group epoch and adds records for the members whose target changed.</summary>
    public void Assign()
    {
        var members = Members().ToDictionary(member => member.MemberId);
        var specification = members.ToDictionary(
            member => member.Key,
            member => new MemberSubscription(member.Value.InstanceId, member.Value.RackId, TopicIdsOf(member.Value), TargetOf(member.Key))
        );
        var assigned = PreferredAssignor(members.Values).Assign(specification, id => topics.TryGet(id, out var topic) ? topic.PartitionCount : 0);
        foreach (var memberId in assigned.Keys.Order(StringComparer.Ordinal))
            if (!assigned[memberId].Equals(TargetOf(memberId)) || !IsTargetWritten(memberId))
                PutTarget(memberId, assigned[memberId]);
        TargetEpoch = GroupEpoch;
        _records.Add(ConsumerGroupRecords.TargetEpoch(group.GroupId, TargetEpoch, nowMs));
    }

    /// <summary>The assignor that most members prefer, or the default if no member has a preference.</summary>
    private IConsumerGroupPartitionAssignor PreferredAssignor(IEnumerable<ConsumerGroupMember> members) =>
        members
            .Select(member => member.ServerAssignorName)
            .OfType<string>()
            .GroupBy(name => name)
            .OrderByDescending(votes => votes.Count())
            .ThenBy(votes => votes.Key, StringComparer.Ordinal)
            .Select(votes => config.FindAssignor(votes.Key))
            .FirstOrDefault(assignor => assignor is not null)
        ?? config.Assignors[0];

    /// <summary>
    /// Returns the topic permissions of the members that subscribe by regex, grouped by pattern. Also removes the stored permissions of members that have left
    /// or no longer use a pattern.
    /// </summary>
    private ILookup<string, ITopicAccess> AccessByPattern()
    {
        var patterns = Members()
            .Where(member => member.SubscribedTopicRegex is not null)
            .ToDictionary(member => member.MemberId, member => member.SubscribedTopicRegex!);
        foreach (var memberId in group.SubscriberAccess.Keys.Where(memberId => !patterns.ContainsKey(memberId)).ToList())
            group.SubscriberAccess.Remove(memberId);
        return group.SubscriberAccess.ToLookup(entry => patterns[entry.Key], entry => entry.Value);
    }

    private bool IsTargetWritten(string memberId) => _targets.ContainsKey(memberId) || group.Members.ContainsKey(memberId);

    private ImmutableSortedSet<string> TopicsOf(ConsumerGroupMember member) =>
        member.SubscribedTopicRegex is { } pattern && (_patterns.GetValueOrDefault(pattern) ?? group.Patterns.GetValueOrDefault(pattern)) is { } resolved
            ? member.SubscribedTopicNames.Union(resolved.Topics)
            : member.SubscribedTopicNames;

    private IEnumerable<ConsumerGroupMember> Members() =>
        group.Members.Values.Where(member => !_members.ContainsKey(member.MemberId)).Concat(_members.Values.OfType<ConsumerGroupMember>());
}
