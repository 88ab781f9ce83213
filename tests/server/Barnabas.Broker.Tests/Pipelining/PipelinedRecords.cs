using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Pipelining;

/// <summary>Test cases for producing and deleting records.</summary>
internal static class PipelinedRecords
{
    private const long Latest = -1;
    private const long Earliest = -2;

    public static readonly PipelinedChange[] Changes =
    [
        new(ApiKey.Produce, "and an fsync", async client =>
            PipelinedPair.Of(
                PipelineClient.Produce(await client.CreateTopicAsync(("flush.messages", "1")), Records.Batch("a", "b")),
                Offsets(client.Name, Latest),
                response => OffsetOf(response) == 2
            )
        ),
        new(ApiKey.Produce, "unacknowledged", async client =>
            PipelinedPair.Of(
                PipelineClient.Produce(await client.CreateTopicAsync(("flush.messages", "1")), Records.Batch("a"), acks: 0),
                Offsets(client.Name, Latest),
                response => OffsetOf(response) == 1
            )
        ),
        new(ApiKey.Produce, "then fetched", async client =>
        {
            var topicId = await client.CreateTopicAsync(("flush.messages", "1"));
            var fetch = new FetchRequest
            {
                MaxBytes = 1 << 20,
                SessionEpoch = -1,
                Topics = [new() { TopicId = topicId, Partitions = [new() { PartitionMaxBytes = 1 << 20 }] }],
            };
            return PipelinedPair.Of(PipelineClient.Produce(topicId, Records.Batch("a")), fetch, response =>
                Records.Values(response.Responses[0].Partitions[0].Records).Count == 1
            );
        }),
        new(ApiKey.DeleteRecords, "", async client =>
        {
            await client.ProduceAsync(await client.CreateTopicAsync(), Records.Batch("a", "b"));
            var delete = new DeleteRecordsRequest { TimeoutMs = 30_000, Topics = [new() { Name = client.Name, Partitions = [new() { Offset = 1 }] }] };
            return PipelinedPair.Of(delete, Offsets(client.Name, Earliest), response => OffsetOf(response) == 1);
        }),
        new(ApiKey.AlterReplicaLogDirs, "", async client =>
        {
            await client.CreateTopicAsync();
            var where = (await client.CallAsync(Directories(client.Name))).Results.Single(directory => directory.Topics.Count > 0).LogDir;
            var other = where == PipelineBroker.FirstDirectory ? PipelineBroker.SecondDirectory : PipelineBroker.FirstDirectory;
            var move = new AlterReplicaLogDirsRequest { Dirs = [new() { Path = other, Topics = [new() { Name = client.Name, Partitions = [0] }] }] };
            return PipelinedPair.Of(move, Directories(client.Name), response =>
                response.Results.Single(directory => directory.LogDir == other).Topics.Count > 0
            );
        }),
    ];

    private static ListOffsetsRequest Offsets(string topic, long timestamp) =>
        new() { ReplicaId = -1, Topics = [new() { Name = topic, Partitions = [new() { Timestamp = timestamp }] }] };

    private static long OffsetOf(ListOffsetsResponse response) => response.Topics[0].Partitions[0].Offset;

    private static DescribeLogDirsRequest Directories(string topic) => new() { Topics = [new() { Topic = topic, Partitions = [0] }] };
}
