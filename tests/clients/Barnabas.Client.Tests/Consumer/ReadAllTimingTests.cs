using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Client.Tests.Consumer;

/// <summary>A slow loop over a backlog, in simulated time.</summary>
public sealed class ReadAllTimingTests
{
    private const int RecordsPerPartition = 100;

    private static readonly SimulationOptions Cluster = new()
    {
        Nodes = 1,
        HasFaults = false,
        Topics = new Dictionary<string, int> { ["orders"] = 2 },
        Properties = new Dictionary<string, string> { ["group.initial.rebalance.delay.ms"] = "0" },
    };

    [Fact]
    public Task ReadAllAsync_commits_on_time_and_never_the_current_record() => Simulation.RunAsync(1, Cluster, async simulation =>
        {
            var options = await ProduceBacklogAsync(simulation);
            await using var consumer = new Consumer<string, int>(options, environment: simulation.Environment);
            consumer.Subscribe("orders");
            await foreach (var record in consumer.ReadAllAsync())
            {
                await Task.Delay(TimeSpan.FromSeconds(1), simulation.Time);
                var committed = (await consumer.CommittedAsync([record.TopicPartition]))[record.TopicPartition]?.Offset ?? 0;
                Assert.InRange(committed, record.Offset - 6, record.Offset);
                if (record.Offset == 30)
                    break;
            }
        });

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public Task ReadAllAsync_rebalances_within_a_fetch_without_duplicates(GroupProtocol protocol) => Simulation.RunAsync(1, Cluster, async simulation =>
        {
            var options = await ProduceBacklogAsync(simulation) with { GroupProtocol = protocol };
            List<(int Reader, TopicPartition Partition, long Offset)> read = [];
            simulation.StartProcess("first", environment => ReadAsync(1, environment));
            Assert.True(await simulation.WaitUntilAsync(() => read.Count > 0, TimeSpan.FromSeconds(30)));
            simulation.StartProcess("second", environment => ReadAsync(2, environment));
            Assert.True(await simulation.WaitUntilAsync(() => read.Exists(record => record.Reader == 2), TimeSpan.FromSeconds(20)));
            Assert.True(await simulation.WaitUntilAsync(() => read.Count >= 2 * RecordsPerPartition, TimeSpan.FromMinutes(5)));
            Assert.Distinct(read.Select(record => (record.Partition, record.Offset)));

            async Task ReadAsync(int reader, ClientEnvironment environment)
            {
                await using var consumer = new Consumer<string, int>(options, environment: environment);
                consumer.Subscribe("orders");
                await foreach (var record in consumer.ReadAllAsync())
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), environment.Time);
                    read.Add((reader, record.TopicPartition, record.Offset));
                }
            }
        });

    private static async Task<ConsumerOptions> ProduceBacklogAsync(Simulation simulation)
    {
        await using var producer = new Producer<string, int>(new() { BootstrapServers = [simulation.BootstrapServers] }, environment: simulation.Environment);
        for (var number = 0; number < 2 * RecordsPerPartition; number++)
            await producer.EnqueueAsync(new("orders", "key", number) { Partition = number % 2 });
        await producer.FlushAsync();
        return new ConsumerOptions
        {
            BootstrapServers = [simulation.BootstrapServers],
            GroupId = "billing",
            AutoOffsetReset = OffsetReset.Earliest,
        };
    }
}
