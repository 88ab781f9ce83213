using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Tests;

public sealed class RecreatedTargetTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData(false, true)]
    [LongScenarioData(true, true)]
    [InlineData(true, false)]
    public async Task A_recreated_remote_topic_is_copied_again(bool exactlyOnce, bool whileStopped)
    {
        await using var flow = await TestFlow.CreateAsync(exactlyOnce);
        await flow.CreateTopicAsync("orders");
        await flow.ProduceAsync("orders", TestFlow.Numbers(0, 10));
        await flow.StartAsync();
        Assert.Equal([10], await flow.TranslateExactlyAsync(Orders, 10));
        if (whileStopped)
            await flow.Worker.DeleteAsync();

        (await flow.Target.DeleteTopicsAsync(["a.orders"])).ThrowIfAnyFailed();
        await flow.Worker.CreateTopicAsync("a.orders", 1);
        await flow.ProduceAsync("orders", TestFlow.Numbers(10, 20));
        if (whileStopped)
            await flow.StartAsync();

        Assert.Equal(TestFlow.Numbers(0, 30), await flow.Worker.ReadValuesAsync("a.orders", 30));
        await flow.Worker.WaitUntilAsync("the status reports it", () => flow.TaskTrace.Contains("a.orders-0 was re-created"));
        var offsets = await flow.TranslateExactlyAsync(Orders, 0, 8);
        Assert.Equal(8, offsets[1] - offsets[0]);
    }
}
