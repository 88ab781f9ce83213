using Barnabas.Client.Admin;
using Barnabas.Client.Consumer.Membership;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Diagnostics;

/// <summary>
/// Reads groups with up to four requests per coordinator, whatever their number. The admin client's calls send requests per group, and omit the subscriptions
/// and the <see cref="GroupActivity"/>. Thread-safe.
/// </summary>
internal sealed class GroupReader(ClusterClient cluster, TimeSpan timeout, Action<ReadFailure> onFailure)
{
    private const int MaxPendingPartitions = 100_000;
    private const short BatchedOffsetFetch = 8;
    private const short OffsetFetchByName = 9;
    private const short FlexibleDescribeGroups = 5;

    private readonly Retrier _retrier = new(cluster);

    /// <summary>Lists the groups that may read topics, with their coordinators.</summary>
    public async Task<List<GroupAddress>> ListAsync(IEnumerable<Node> brokers, CancellationToken stop)
    {
        var lists = await Task.WhenAll(brokers.Select(node => OnNodeAsync(node, connection => ListAsync(connection.Connection, connection.Stop), stop)));
        return [.. lists.SelectMany(list => list).DistinctBy(group => group.Id).OrderBy(group => group.Id, StringComparer.Ordinal)];
    }

    /// <summary>Reads listed groups. A group that cannot be read is reported as a failure, and is missing from the result.</summary>
    public async Task<Dictionary<string, GroupState>> ReadAsync(IEnumerable<GroupAddress> groups, CancellationToken stop)
    {
        var batches = await Task.WhenAll(
            groups
                .GroupBy(group => group.Coordinator)
                .Select(batch => OnNodeAsync(batch.Key, connection => ReadAsync(connection.Connection, [.. batch], connection.Stop), stop))
        );
        var states = new Dictionary<string, GroupState>();
        foreach (var (id, outcome) in batches.SelectMany(batch => batch))
        {
            if (outcome.Error is { } error)
                onFailure(new($"group {id}", error.ErrorCode, error.Message));
            else
                states[id] = outcome.Value;
        }
        return states;
    }

    /// <summary>Finds and reads one group. The result is empty if that fails.</summary>
    public async Task<Dictionary<string, GroupState>> ReadAsync(string id, bool isFirst, CancellationToken stop)
    {
        try
        {
            if (isFirst && await _retrier.RunAsync("describeGroups", timeout, token => IsDeniedAsync(id, token), stop))
                throw ErrorCode.GroupAuthorizationFailed.ToException();
            return new() { [id] = await _retrier.RunAsync("describeGroups", timeout, token => ReadAtCoordinatorAsync(id, token), stop) };
        }
        catch (KafkaException error)
        {
            onFailure(
                new(error.ErrorCode == ErrorCode.TopicAuthorizationFailed ? $"the topics of group {id}" : $"group {id}", error.ErrorCode, error.Message)
                {
                    Group = id,
                }
            );
            return [];
        }
    }

    /// <summary>
    /// Returns each group's partitions with offsets in an open transaction. The request must name the partitions, or it omits those without a committed
    /// offset. A group is missing from the result if it cannot be read, or exceeds the limit.
    /// </summary>
    public async Task<Dictionary<string, HashSet<TopicPartition>>> ReadPendingAsync(
        IEnumerable<(string Id, GroupState State)> groups,
        List<TopicFacts> topics,
        CancellationToken stop
    )
    {
        var (byName, remaining) = (topics.Where(topic => topic.Partitions.Count > 0).ToDictionary(topic => topic.Name), MaxPendingPartitions);
        var queries = new List<(Node Coordinator, OffsetFetchRequest.OffsetFetchRequestGroup Group)>();
        foreach (var (id, state) in groups.Where(group => group.State.OtherType != "share"))
        {
            var read = state.Topics().Select(byName.GetValueOrDefault).OfType<TopicFacts>().ToList();
            var count = read.Sum(topic => topic.Partitions.Count);
            if (count == 0 || count > remaining || state.Coordinator is not { } coordinator)
                continue;
            remaining -= count;
            var query = new OffsetFetchRequest.OffsetFetchRequestGroup
            {
                GroupId = id,
                Topics =
                [
                    .. read.Select(topic => new OffsetFetchRequest.OffsetFetchRequestTopics
                    {
                        Name = topic.Name,
                        PartitionIndexes = [.. topic.Partitions.Select(one => one.Id.Partition)],
                    }),
                ],
            };
            queries.Add((coordinator, query));
        }
        var batches = await Task.WhenAll(
            queries
                .GroupBy(query => query.Coordinator, query => query.Group)
                .Select(batch => OnNodeAsync(batch.Key, connection => FetchStableAsync(connection.Connection, [.. batch], connection.Stop), stop))
        );
        var pending = new Dictionary<string, HashSet<TopicPartition>>();
        foreach (var group in batches.SelectMany(batch => batch))
        {
            var errors = group
                .Topics.SelectMany(topic => topic.Partitions.Select(one => (Id: new TopicPartition(topic.Name, one.PartitionIndex), Error: one.ErrorCode)))
                .ToLookup(one => one.Error, one => one.Id);
            var failure = errors
                .Select(same => same.Key)
                .FirstOrDefault(error => error is not (ErrorCode.None or ErrorCode.UnstableOffsetCommit), group.ErrorCode);
            if (failure == ErrorCode.None)
                pending[group.GroupId] = [.. errors[ErrorCode.UnstableOffsetCommit]];
            else if (failure != ErrorCode.GroupIdNotFound)
                onFailure(new($"the pending offsets of group {group.GroupId}", failure, failure.ToException().Message));
        }
        return pending;
    }

    private static async Task<List<OffsetFetchResponse.OffsetFetchResponseGroup>> FetchStableAsync(
        NodeConnection connection,
        List<OffsetFetchRequest.OffsetFetchRequestGroup> groups,
        CancellationToken stop
    )
    {
        var version = connection.Versions.Choose(ApiKey.OffsetFetch, BatchedOffsetFetch, OffsetFetchByName);
        return (
            await connection.SendAsync(
                new OffsetFetchRequest
                {
                    Groups = groups,
                    RequireStable = true,
                    UnknownTaggedFields = DiagnosticTag.Request(),
                },
                version,
                stop
            )
        ).Groups;
    }

    // A broker keeps a denied FindCoordinator as a consumer's denial, which the next diagnosis would report. Any broker authorizes DescribeGroups.
    private async Task<bool> IsDeniedAsync(string id, CancellationToken stop)
    {
        var connection = await cluster.ConnectToAnyAsync(stop);
        var response = await connection.SendAsync(new DescribeGroupsRequest { Groups = [id] }, stop);
        return response.Groups.Exists(group => group.ErrorCode == ErrorCode.GroupAuthorizationFailed);
    }

    private async Task<GroupState> ReadAtCoordinatorAsync(string id, CancellationToken stop)
    {
        try
        {
            var node = await cluster.FindCoordinatorAsync(CoordinatorKind.Group, id, stop);
            var connection = await cluster.ConnectAsync(node, ConnectionRole.Regular, stop);
            var state = (await ReadAsync(connection, [new(id, node, null)], stop))[0].Outcome.Value;
            // Both describe APIs report a share group or a streams group as missing.
            return state.State == "Dead" && (await ListAsync(connection, stop)).Find(group => group.Id == id) is { OtherType: not null } other
                ? (await ReadAsync(connection, [other], stop))[0].Outcome.Value
                : state;
        }
        catch (KafkaException)
        {
            cluster.ForgetCoordinator(CoordinatorKind.Group, id);
            throw;
        }
    }

    private async Task<List<T>> OnNodeAsync<T>(Node node, Func<(NodeConnection Connection, CancellationToken Stop), Task<List<T>>> read, CancellationToken stop)
    {
        try
        {
            return await _retrier.RunAsync(
                "describeGroups",
                timeout,
                async token => await read((await cluster.ConnectAsync(node, ConnectionRole.Regular, token), token)),
                stop
            );
        }
        catch (KafkaException error)
        {
            onFailure(new($"the groups of broker {node.Id}", error.ErrorCode, error.Message) { Broker = node.Id });
            return [];
        }
    }

    private static async Task<List<GroupAddress>> ListAsync(NodeConnection connection, CancellationToken stop)
    {
        var response = await connection.SendAsync(new ListGroupsRequest(), stop);
        if (response.ErrorCode != ErrorCode.None)
            throw response.ErrorCode.ToException();
        return
        [
            .. response
                .Groups.Where(group => group.ProtocolType is "" or "consumer" or "share" or "streams")
                .Select(group => new GroupAddress(group.GroupId, connection.Node, group.ProtocolType is "share" or "streams" ? group.ProtocolType : null)),
        ];
    }

    private static async Task<List<(string Id, Outcome<GroupState> Outcome)>> ReadAsync(
        NodeConnection connection,
        List<GroupAddress> groups,
        CancellationToken stop
    )
    {
        var ids = groups.ConvertAll(group => group.Id);
        var states = new Dictionary<string, Outcome<GroupState>>();
        if (connection.Versions.Supports(ApiKey.ConsumerGroupDescribe))
        {
            var request = new ConsumerGroupDescribeRequest
            {
                GroupIds = ids,
                IncludeAuthorizedOperations = true,
                UnknownTaggedFields = DiagnosticTag.Request(),
            };
            foreach (
                var group in (await connection.SendAsync(request, stop)).Groups.Where(one =>
                    one.ErrorCode is not (ErrorCode.GroupIdNotFound or ErrorCode.UnsupportedVersion)
                )
            )
                states[group.GroupId] = group.ErrorCode == ErrorCode.None ? new(ToState(group)) : new(group.ErrorCode.ToException(group.ErrorMessage));
        }
        if (ids.FindAll(id => !states.ContainsKey(id)) is { Count: > 0 } classic)
        {
            var version = connection.Versions.Choose(ApiKey.DescribeGroups, FlexibleDescribeGroups);
            var request = new DescribeGroupsRequest
            {
                Groups = classic,
                IncludeAuthorizedOperations = true,
                UnknownTaggedFields = DiagnosticTag.Request(),
            };
            foreach (var group in (await connection.SendAsync(request, version, stop)).Groups.Where(one => one.ErrorCode != ErrorCode.GroupIdNotFound))
                states[group.GroupId] = group.ErrorCode == ErrorCode.None ? ToState(group) : new(group.ErrorCode.ToException(group.ErrorMessage));
        }

        if (groups.FindAll(group => group.OtherType == "share") is { Count: > 0 } shares && connection.Versions.Supports(ApiKey.ShareGroupDescribe))
        {
            var response = await connection.SendAsync(new ShareGroupDescribeRequest { GroupIds = shares.ConvertAll(group => group.Id) }, stop);
            foreach (var group in response.Groups.Where(one => one.ErrorCode != ErrorCode.GroupIdNotFound))
                states[group.GroupId] = group.ErrorCode == ErrorCode.None ? new(ToState(group)) : new(group.ErrorCode.ToException(group.ErrorMessage));
        }

        var fetch = new OffsetFetchRequest
        {
            Groups = ids.ConvertAll(id => new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = id, Topics = null }),
            UnknownTaggedFields = DiagnosticTag.Request(),
        };
        var fetched = await connection.SendAsync(fetch, connection.Versions.Choose(ApiKey.OffsetFetch, BatchedOffsetFetch, OffsetFetchByName), stop);
        var offsets = fetched.Groups.ToLookup(group => group.GroupId);
        return groups.ConvertAll(group =>
        {
            var state = states.GetValueOrDefault(group.Id, new(new GroupState("Dead", []) { OtherType = group.OtherType }));
            return (
                group.Id,
                state.IsSuccess && offsets[group.Id].FirstOrDefault() is { } found
                    ? AddOffsets(state.Value with { Coordinator = connection.Node }, found)
                    : state
            );
        });
    }

    private static Outcome<GroupState> AddOffsets(GroupState state, OffsetFetchResponse.OffsetFetchResponseGroup fetched)
    {
        if (fetched.ErrorCode is not (ErrorCode.None or ErrorCode.GroupIdNotFound))
            return new(fetched.ErrorCode.ToException());
        var offsets = new Dictionary<TopicPartition, long>();
        foreach (var topic in fetched.Topics)
        {
            foreach (var partition in topic.Partitions.Where(partition => partition.CommittedOffset >= 0))
                offsets[new(topic.Name, partition.PartitionIndex)] = partition.CommittedOffset;
        }
        var hidden = DiagnosticTag.Read(fetched.UnknownTaggedFields, reader => reader.ReadBytes(1));
        return new(state with { Offsets = offsets, HasHiddenOffsets = hidden is [var flag] ? flag != 0 : null });
    }

    private static GroupState ToState(ConsumerGroupDescribeResponse.DescribedGroup group) =>
        new(
            group.GroupState,
            group.Members.ConvertAll(member => new MemberState(
                member.MemberId,
                member.ClientId,
                member.ClientHost,
                [.. member.SubscribedTopicNames.Order(StringComparer.Ordinal)],
                [.. member.Assignment.TopicPartitions.SelectMany(topic => topic.Partitions.Select(index => new TopicPartition(topic.TopicName, index)))]
            )
            {
                Pattern = member.SubscribedTopicRegex ?? "",
                StaleEpoch = member.MemberEpoch < group.AssignmentEpoch ? member.MemberEpoch : null,
            })
        )
        {
            Activity = GroupActivity.FromTags(group.UnknownTaggedFields),
            AuthorizedOperations = group.AuthorizedOperations,
        };

    private static GroupState ToState(ShareGroupDescribeResponse.DescribedGroup group) =>
        new("Unknown", group.Members.ConvertAll(one => new MemberState(one.MemberId, one.ClientId, one.ClientHost, one.SubscribedTopicNames, [])))
        {
            OtherType = "share",
        };

    private static Outcome<GroupState> ToState(DescribeGroupsResponse.DescribedGroup group)
    {
        var state = new GroupState(group.GroupState, []) { AuthorizedOperations = group.AuthorizedOperations };
        if (group.ProtocolType is not ("" or "consumer"))
            return new(state with { State = "Unknown", OtherType = group.ProtocolType });
        try
        {
            var members = group.Members.ConvertAll(member => new MemberState(
                member.MemberId,
                member.ClientId,
                member.ClientHost,
                member.MemberMetadata.IsEmpty ? [] : [.. ConsumerProtocol.ReadSubscription(member.MemberMetadata).Topics.Order(StringComparer.Ordinal)],
                ConsumerProtocol.ReadAssignment(member.MemberAssignment)
            ));
            return new(state with { Members = members, Activity = GroupActivity.FromTags(group.UnknownTaggedFields) });
        }
        catch (MalformedMessageException error)
        {
            return new(new KafkaException(ErrorCode.InconsistentGroupProtocol, $"A member's subscription or assignment is malformed: {error.Message}", error));
        }
    }
}

/// <summary>A listed group. See <see cref="GroupState.OtherType"/>.</summary>
internal sealed record GroupAddress(string Id, Node Coordinator, string? OtherType);
