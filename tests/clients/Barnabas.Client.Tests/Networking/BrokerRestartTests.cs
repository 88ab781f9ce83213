using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Client.Tests.Networking;

public sealed class BrokerRestartTests
{
    [Fact]
    public async Task Running_clients_continue_after_each_restart_of_a_TestBroker()
    {
        await using var broker = await TestBroker.StartAsync();
        var address = broker.BootstrapServers;
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [address] });
        await using var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [address] });
        (await admin.CreateTopicsAsync([new NewTopic { Name = "orders" }])).ThrowIfAnyFailed();
        for (var offset = 0; offset < 2; offset++)
        {
            await broker.RestartAsync();
            Assert.Equal(address, broker.BootstrapServers);
            Assert.Equal(offset, (await producer.ProduceAsync(new("orders", "a", "b"), TestTimeout.Token)).Offset);
        }

        var again = await admin.CreateTopicsAsync([new NewTopic { Name = "orders" }]);
        Assert.Equal(ErrorCode.TopicAlreadyExists, Assert.ThrowsAny<KafkaException>(again.ThrowIfAnyFailed).ErrorCode);
    }
}
