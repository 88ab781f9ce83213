using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Client.Tests.Consumer;

/// <summary>Position validation after a leader change (KIP-320) is invisible to the application unless data was lost.</summary>
public sealed class PositionValidationTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly SimulationOptions Cluster = new()
    {
        HasFaults = false,
        Topics = new Dictionary<string, int> { [Orders.Topic] = 1 },
    };

    [Fact]
    public Task Current_record_is_not_redelivered_after_a_leader_change() => Simulation.RunAsync(1, Cluster, async world =>
        {
            await using var producer = new Producer<string, string>(new() { BootstrapServers = [world.BootstrapServers] }, environment: world.Environment);
            foreach (var order in "abc")
                await producer.ProduceAsync(new(Orders.Topic, "key", $"{order}"));
            await using var consumer = NewConsumer(world);
            var read = "";
            await foreach (var record in consumer.ReadAllAsync())
            {
                read += record.Value;
                if (read == "ab")
                    await ChangeLeaderAsync(world);
                if (record.Value == "c")
                    break;
            }
            Assert.Equal("abc", read);
        });

    [Fact]
    public Task Transaction_marker_from_a_later_leader_is_not_mistaken_for_truncation() => Simulation.RunAsync(1, Cluster, async world =>
        {
            await using var producer = new Producer<string, string>(
                new() { BootstrapServers = [world.BootstrapServers], TransactionalId = "shop" },
                environment: world.Environment
            );
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await producer.ProduceAsync(new(Orders.Topic, "key", "a"));
            await ChangeLeaderAsync(world);
            await producer.CommitTransactionAsync();
            await using var consumer = NewConsumer(world);
            while (await consumer.PositionAsync(Orders) < 2)
                await consumer.PollAsync(TimeSpan.FromSeconds(1));
            await ChangeLeaderAsync(world);
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(10)));
        });

    private static Consumer<string, string> NewConsumer(Simulation world)
    {
        var consumer = new Consumer<string, string>(
            new() { BootstrapServers = [world.BootstrapServers], AutoOffsetReset = OffsetReset.None },
            environment: world.Environment
        );
        consumer.Assign([Orders]);
        consumer.Seek(Orders, 0);
        return consumer;
    }

    private static async Task ChangeLeaderAsync(Simulation world)
    {
        var leader = await world.Cluster.LeaderOfAsync(Orders.Topic, Orders.Partition);
        await world.Cluster.StopAsync(leader);
        await world.Cluster.RestartAsync(leader);
    }
}
