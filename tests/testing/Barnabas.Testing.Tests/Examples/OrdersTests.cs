using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Testing;

namespace Shop;

public sealed class OrdersTests
{
    [Fact]
    public async Task Orders_are_accepted_after_the_leader_is_killed()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await using var producer = new Producer<string?, string?>(
            new ProducerOptions { BootstrapServers = [cluster.BootstrapServers] },
            Serializers.Utf8,
            Serializers.Utf8,
            ClientEnvironment.ForProgram()
        );
        await producer.ProduceAsync(new("orders", "anna", "a bicycle"));

        cluster.Kill(await cluster.LeaderOfAsync("orders", 0));

        var taken = await producer.ProduceAsync(new("orders", "anna", "a bell"));
        Assert.Equal(1, taken.Offset);
    }
}
