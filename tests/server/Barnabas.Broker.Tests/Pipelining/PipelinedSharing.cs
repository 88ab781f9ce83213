using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Pipelining;

/// <summary>Share groups, their offsets and their state.</summary>
internal static class PipelinedSharing
{
    private const string Member = "member";

    public static readonly PipelinedChange[] Changes = [new(ApiKey.ShareGroupHeartbeat, "", async client =>
        {
            await client.FindGroupCoordinatorAsync();
            await client.CreateTopicAsync();
            return PipelinedPair.Of(Beat(client.Name, 0), new ShareGroupDescribeRequest { GroupIds = [client.Name] }, response =>
                response.Groups[0].Members.Count == 1
            );
        }), new(ApiKey.ShareAcknowledge, "", async client =>
        {
            var topicId = await SubscribeAsync(client);
            await client.CallAsync(Fetch(client.Name, topicId, 0));
            await client.ProduceAsync(topicId, Records.Batch("a", "b"));
            var fetched = await client.CallAsync(Fetch(client.Name, topicId, 1));
            Assert.Equal(2, Records.Values(fetched.Responses[0].Partitions[0].Records).Count);
            var acknowledge = new ShareAcknowledgeRequest
            {
                GroupId = client.Name,
                MemberId = Member,
                ShareSessionEpoch = 2,
                Topics =
                [
                    new()
                    {
                        TopicId = topicId,
                        Partitions =
                        [
                            new()
                            {
                                AcknowledgementBatches =
                                [
                                    new()
                                    {
                                        FirstOffset = 0,
                                        LastOffset = 0,
                                        AcknowledgeTypes = [1],
                                    },
                                ],
                            },
                        ],
                    },
                ],
            };
            return PipelinedPair.Of(acknowledge, Offsets(client.Name), response => response.Groups[0].Topics[0].Partitions[0].Lag == 1);
        }), new(ApiKey.AlterShareGroupOffsets, "", async client =>
        {
            await client.ProduceAsync(await LeaveAsync(client), Records.Batch("a", "b"));
            var alter = new AlterShareGroupOffsetsRequest
            {
                GroupId = client.Name,
                Topics = [new() { TopicName = client.Name, Partitions = [new() { StartOffset = 1 }] }],
            };
            return PipelinedPair.Of(alter, Offsets(client.Name), response => StartOf(response) == 1);
        }), new(ApiKey.DeleteShareGroupOffsets, "", async client =>
        {
            await LeaveAsync(client);
            var delete = new DeleteShareGroupOffsetsRequest { GroupId = client.Name, Topics = [new() { TopicName = client.Name }] };
            return PipelinedPair.Of(delete, Offsets(client.Name), response => response.Groups[0].Topics.Count == 0);
        }), new(ApiKey.InitializeShareGroupState, "", async client =>
        {
            var topicId = await PrepareStateAsync(client);
            return PipelinedPair.Of(Initialize(client.Name, topicId), Summary(client.Name, topicId), response => StartOf(response) == 7);
        }), new(ApiKey.WriteShareGroupState, "", async client =>
        {
            var topicId = await PrepareStateAsync(client);
            await client.CallAsync(Initialize(client.Name, topicId));
            var write = new WriteShareGroupStateRequest
            {
                GroupId = client.Name,
                Topics = [new() { TopicId = topicId, Partitions = [new() { StateEpoch = 1, StartOffset = 9 }] }],
            };
            return PipelinedPair.Of(write, Summary(client.Name, topicId), response => StartOf(response) == 9);
        }), new(ApiKey.DeleteShareGroupState, "", async client =>
        {
            var topicId = await PrepareStateAsync(client);
            await client.CallAsync(Initialize(client.Name, topicId));
            var delete = new DeleteShareGroupStateRequest { GroupId = client.Name, Topics = [new() { TopicId = topicId, Partitions = [new()] }] };
            return PipelinedPair.Of(delete, Summary(client.Name, topicId), response => StartOf(response) == -1);
        })];

    public static ReadShareGroupStateSummaryRequest Summary(string group, Uuid topicId) =>
        new() { GroupId = group, Topics = [new() { TopicId = topicId, Partitions = [new()] }] };

    private static async Task<Uuid> PrepareStateAsync(PipelineClient client)
    {
        var topicId = await client.CreateTopicAsync();
        await client.FindShareCoordinatorAsync(topicId);
        return topicId;
    }

    /// <summary>Joins, and waits until the partition is assigned.</summary>
    private static async Task<Uuid> SubscribeAsync(PipelineClient client)
    {
        await client.FindGroupCoordinatorAsync();
        await client.CreateTopicAsync();
        while (true)
        {
            var beat = await client.CallAsync(Beat(client.Name, 0));
            Assert.Equal((ErrorCode.None, (string?)null), (beat.ErrorCode, beat.ErrorMessage));
            if (beat.Assignment is { TopicPartitions: [var assigned] })
                return assigned.TopicId;
        }
    }

    private static async Task<Uuid> LeaveAsync(PipelineClient client)
    {
        var topicId = await SubscribeAsync(client);
        Assert.Equal(ErrorCode.None, (await client.CallAsync(Beat(client.Name, -1))).ErrorCode);
        return topicId;
    }

    private static ShareGroupHeartbeatRequest Beat(string group, int epoch) =>
        new()
        {
            GroupId = group,
            MemberId = Member,
            MemberEpoch = epoch,
            SubscribedTopicNames = epoch < 0 ? null : [group],
        };

    private static ShareFetchRequest Fetch(string group, Uuid topicId, int epoch) =>
        new()
        {
            GroupId = group,
            MemberId = Member,
            ShareSessionEpoch = epoch,
            MaxWaitMs = 200,
            MinBytes = 1,
            MaxBytes = 1 << 20,
            MaxRecords = 500,
            BatchSize = 500,
            Topics = [new() { TopicId = topicId, Partitions = [new()] }],
        };

    private static DescribeShareGroupOffsetsRequest Offsets(string group) => new() { Groups = [new() { GroupId = group, Topics = null }] };

    private static long StartOf(DescribeShareGroupOffsetsResponse response) => response.Groups[0].Topics[0].Partitions[0].StartOffset;

    private static long StartOf(ReadShareGroupStateSummaryResponse response) => response.Results[0].Partitions[0].StartOffset;

    private static InitializeShareGroupStateRequest Initialize(string group, Uuid topicId) =>
        new() { GroupId = group, Topics = [new() { TopicId = topicId, Partitions = [new() { StateEpoch = 1, StartOffset = 7 }] }] };
}
