using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Data;

public sealed class FirstBatchTests
{
    [Fact]
    public async Task A_second_batch_does_not_overtake_one_that_was_rejected_before_the_broker_had_the_partition()
    {
        await using var broker = await Brokers.StartAsync();
        await using var early = await TopicClient.ConnectAsync(broker);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await SendAsync(0)).ErrorCode);
        await using var created = await TopicClient.CreateAsync(broker);

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await SendAsync(1)).ErrorCode);
        Assert.Equal((0, 1), ((await SendAsync(0)).BaseOffset, (await SendAsync(1)).BaseOffset));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, (await SendAsync(3)).ErrorCode);

        Task<ProduceResponse.PartitionProduceResponse> SendAsync(int sequence) => early.ProduceAsync(Records.Idempotent(7, 0, sequence, "value"));
    }
}
