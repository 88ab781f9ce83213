using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Tests.Support.Requests;

namespace Barnabas.Broker.Tests.Requests;

public sealed class ProducerLimitTests
{
    [Fact]
    public async Task At_the_limit_only_new_producers_of_a_partition_with_many_producers_are_rejected()
    {
        await using var node = await SmallHeapNode.StartAsync(4 * 1000 * ProducerLimit.BytesPerProducer);
        using var client = await node.ConnectWithSamplesAsync();

        for (var producer = 0; producer < 1000; producer++)
            Assert.Equal(ErrorCode.None, await ProduceAsync(0, Records.Idempotent(producer, 0, 0, "first")));

        Assert.Equal(ErrorCode.PolicyViolation, await ProduceAsync(0, Records.Idempotent(1000, 0, 0, "new")));
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, Records.Idempotent(5, 0, 1, "known")));
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, Records.Batch("not idempotent")));
        Assert.Equal(ErrorCode.None, await ProduceAsync(1, Records.Idempotent(1000, 0, 0, "other partition")));
        Assert.Contains(node.Log.Warnings, line => line.Contains("limit of 1000 producer IDs", StringComparison.Ordinal));

        var expiration = new IncrementalAlterConfigsRequest.AlterConfigsResource
        {
            ResourceType = 4,
            ResourceName = "",
            Configs = [new() { Name = "producer.id.expiration.ms", Value = "1" }],
        };
        Assert.Equal(ErrorCode.None, (await client.CallAsync(new IncrementalAlterConfigsRequest { Resources = [expiration] }, 1)).Responses[0].ErrorCode);
        await Wait.UntilAsync(async () => await ProduceAsync(0, Records.Idempotent(1000, 0, 0, "new")) == ErrorCode.None);

        async Task<ErrorCode> ProduceAsync(int partition, byte[] batch)
        {
            var request = TopicClient.ProduceRequest(SampleResources.Topic, batch);
            request.TopicData[0].PartitionData[0].Index = partition;
            return (await client.CallAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
        }
    }
}
