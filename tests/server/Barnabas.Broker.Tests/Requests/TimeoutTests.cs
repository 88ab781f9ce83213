using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>Checks that request timeouts behave as in Apache Kafka 4.3.1.</summary>
public sealed class TimeoutTests
{
    [Theory]
    [InlineData(int.MinValue, ErrorCode.RequestTimedOut)]
    [InlineData(-1, ErrorCode.RequestTimedOut)]
    [InlineData(0, ErrorCode.RequestTimedOut)]
    [InlineData(int.MaxValue, ErrorCode.None)]
    public async Task A_zero_or_negative_timeout_fails_topic_changes_and_elections_but_not_ListPartitionReassignments(int timeoutMs, ErrorCode expected)
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        var raw = words.Raw;

        var created = await raw.CallAsync(
            new CreateTopicsRequest
            {
                TimeoutMs = timeoutMs,
                Topics =
                [
                    new()
                    {
                        Name = "new",
                        NumPartitions = 1,
                        ReplicationFactor = 1,
                    },
                ],
            },
            7
        );
        var enlarged = await raw.CallAsync(
            new CreatePartitionsRequest
            {
                TimeoutMs = timeoutMs,
                Topics =
                [
                    new()
                    {
                        Name = "words",
                        Count = 2,
                        Assignments = null,
                    },
                ],
            },
            3
        );
        var elected = await raw.CallAsync(new ElectLeadersRequest { TimeoutMs = timeoutMs, TopicPartitions = null }, 2);
        var moved = await raw.CallAsync(
            new AlterPartitionReassignmentsRequest { TimeoutMs = timeoutMs, Topics = [new() { Name = "words", Partitions = [new() { Replicas = [1] }] }] },
            1
        );
        var listed = await raw.CallAsync(new ListPartitionReassignmentsRequest { TimeoutMs = timeoutMs }, 0);
        var updated = await raw.CallAsync(
            new UpdateFeaturesRequest { TimeoutMs = timeoutMs, FeatureUpdates = [new() { Feature = "share.version", MaxVersionLevel = 1 }] },
            1
        );
        var emptied = await raw.CallAsync(new DeleteRecordsRequest { TimeoutMs = timeoutMs, Topics = [new() { Name = "words", Partitions = [new()] }] }, 2);
        var deleted = await raw.CallAsync(new DeleteTopicsRequest { TimeoutMs = timeoutMs, Topics = [new() { Name = "words" }] }, 6);

        Assert.Equal(
            [expected, expected, expected, expected, expected],
            [created.Topics[0].ErrorCode, enlarged.Results[0].ErrorCode, elected.ErrorCode, moved.ErrorCode, deleted.Responses[0].ErrorCode]
        );
        Assert.Equal([ErrorCode.None, ErrorCode.None, ErrorCode.None], [listed.ErrorCode, updated.ErrorCode, emptied.Topics[0].Partitions[0].ErrorCode]);
    }
}
