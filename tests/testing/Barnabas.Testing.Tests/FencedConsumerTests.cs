using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests;

public sealed class FencedConsumerTests
{
    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public void A_fenced_consumer_cannot_commit_offsets_in_a_transaction(GroupProtocol protocol)
    {
        var world = new World(1);
        var cluster = new SimulatedCluster(world, 1, new Dictionary<string, string>());
        cluster.Nodes[0].Start();
        var app = world.NewProcess("app");
        var environment = cluster.Environment(app, cluster.Network.Add("app"));
        var refused = app.RunAsync(async () =>
        {
            await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = cluster.BootstrapServers }, environment);
            _ = (await admin.CreateTopicsAsync([new NewTopic { Name = "words", PartitionCount = 1 }]))["words"].Value;
            await using var producer = new Producer<string?, string?>(
                new ProducerOptions { BootstrapServers = cluster.BootstrapServers, TransactionalId = "copy" },
                Serializers.Utf8,
                Serializers.Utf8,
                environment
            );
            await producer.InitTransactionsAsync();
            await using var consumer = new Consumer<string?, string?>(
                new ConsumerOptions
                {
                    BootstrapServers = cluster.BootstrapServers,
                    GroupId = "copiers",
                    GroupProtocol = protocol,
                },
                Deserializers.Utf8,
                Deserializers.Utf8,
                environment
            );
            consumer.Subscribe(["words"]);
            while (consumer.Assignment.Count == 0)
                await consumer.PollAsync(TimeSpan.FromSeconds(1));

            producer.BeginTransaction();
            world.After(TimeSpan.Zero, app.Pause);
            world.After(TimeSpan.FromMinutes(1), app.Resume);
            // Allow time for a heartbeat, whose response reports that the session has expired.
            await Task.Delay(TimeSpan.FromSeconds(70), app.Time);
            await Assert.ThrowsAsync<TransactionAbortableException>(() =>
                producer.SendOffsetsToTransactionAsync(
                    consumer.Assignment.ToDictionary(partition => partition, _ => new OffsetAndMetadata(5)),
                    consumer.GroupMetadata
                )
            );
            await producer.AbortTransactionAsync();
        });
        Assert.True(world.Run(() => refused.IsCompleted, TimeSpan.FromMinutes(3)));
        Assert.True(refused.IsCompletedSuccessfully, refused.Exception?.ToString());
    }
}
