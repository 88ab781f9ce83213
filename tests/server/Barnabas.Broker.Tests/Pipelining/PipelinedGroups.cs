using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Pipelining;

/// <summary>Test cases for group membership and offsets.</summary>
internal static class PipelinedGroups
{
    public static readonly PipelinedChange[] Changes = [new(ApiKey.OffsetCommit, "", async client =>
        {
            var topicId = await PrepareAsync(client);
            return PipelinedPair.Of(Commit(client.Name, topicId), Offsets(client.Name, topicId), response => OffsetOf(response) == 5);
        }), new(ApiKey.OffsetDelete, "", async client =>
        {
            var topicId = await PrepareAsync(client);
            await client.CallAsync(Commit(client.Name, topicId));
            var delete = new OffsetDeleteRequest { GroupId = client.Name, Topics = [new() { Name = client.Name, Partitions = [new()] }] };
            return PipelinedPair.Of(delete, Offsets(client.Name, topicId), response => OffsetOf(response) == -1);
        }), new(ApiKey.DeleteGroups, "", async client =>
        {
            await client.CallAsync(Commit(client.Name, await PrepareAsync(client)));
            return PipelinedPair.Of(new DeleteGroupsRequest { GroupsNames = [client.Name] }, new ListGroupsRequest(), response =>
                !response.Groups.Exists(group => group.GroupId == client.Name)
            );
        }), new(ApiKey.JoinGroup, "", async client =>
        {
            await client.FindGroupCoordinatorAsync();
            var join = Join(client.Name, (await client.CallAsync(Join(client.Name, ""))).MemberId);
            return PipelinedPair.Of(join, Group(client.Name), response => response.Groups[0].GroupState == "CompletingRebalance");
        }), new(ApiKey.SyncGroup, "", async client =>
        {
            var joined = await JoinAsync(client);
            return PipelinedPair.Of(Sync(client.Name, joined), Group(client.Name), response => response.Groups[0].GroupState == "Stable");
        }), new(ApiKey.LeaveGroup, "", async client =>
        {
            var joined = await JoinAsync(client);
            await client.CallAsync(Sync(client.Name, joined));
            return PipelinedPair.Of(
                new LeaveGroupRequest { GroupId = client.Name, Members = [new() { MemberId = joined.MemberId }] },
                Group(client.Name),
                response => response.Groups[0].Members.Count == 0
            );
        }), new(ApiKey.ConsumerGroupHeartbeat, "", async client =>
        {
            await PrepareAsync(client);
            var join = new ConsumerGroupHeartbeatRequest
            {
                GroupId = client.Name,
                MemberId = "m",
                RebalanceTimeoutMs = 60_000,
                SubscribedTopicNames = [client.Name],
                TopicPartitions = [],
            };
            return PipelinedPair.Of(join, new ConsumerGroupDescribeRequest { GroupIds = [client.Name] }, response => response.Groups[0].Members.Count == 1);
        }), new(ApiKey.StreamsGroupHeartbeat, "", async client =>
        {
            await PrepareAsync(client);
            var join = new StreamsGroupHeartbeatRequest
            {
                GroupId = client.Name,
                MemberId = "m",
                RebalanceTimeoutMs = 60_000,
                ProcessId = "process",
                Topology = new() { Epoch = 1, Subtopologies = [new() { SubtopologyId = "0", SourceTopics = [client.Name] }] },
                ActiveTasks = [],
                StandbyTasks = [],
                WarmupTasks = [],
            };
            return PipelinedPair.Of(join, new StreamsGroupDescribeRequest { GroupIds = [client.Name] }, response => response.Groups[0].Members.Count == 1);
        })];

    private static async Task<Uuid> PrepareAsync(PipelineClient client)
    {
        await client.FindGroupCoordinatorAsync();
        return await client.CreateTopicAsync();
    }

    private static async Task<JoinGroupResponse> JoinAsync(PipelineClient client)
    {
        await client.FindGroupCoordinatorAsync();
        return await client.CallAsync(Join(client.Name, (await client.CallAsync(Join(client.Name, ""))).MemberId));
    }

    private static JoinGroupRequest Join(string group, string member) =>
        new()
        {
            GroupId = group,
            MemberId = member,
            SessionTimeoutMs = 30_000,
            RebalanceTimeoutMs = 30_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range", Metadata = new byte[10] }],
        };

    private static SyncGroupRequest Sync(string group, JoinGroupResponse joined) =>
        new()
        {
            GroupId = group,
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            ProtocolType = "consumer",
            ProtocolName = "range",
            Assignments = [new() { MemberId = joined.MemberId, Assignment = new byte[6] }],
        };

    private static DescribeGroupsRequest Group(string group) => new() { Groups = [group] };

    private static OffsetCommitRequest Commit(string group, Uuid topicId) =>
        new()
        {
            GroupId = group,
            GenerationIdOrMemberEpoch = -1,
            MemberId = "",
            Topics = [new() { TopicId = topicId, Partitions = [new() { CommittedOffset = 5, CommittedMetadata = "" }] }],
        };

    private static OffsetFetchRequest Offsets(string group, Uuid topicId) =>
        new() { Groups = [new() { GroupId = group, Topics = [new() { TopicId = topicId, PartitionIndexes = [0] }] }] };

    private static long OffsetOf(OffsetFetchResponse response) => response.Groups[0].Topics[0].Partitions[0].CommittedOffset;
}
