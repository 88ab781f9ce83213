using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Hosting.Handlers;
using Barnabas.Hosting.Lifecycle;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Threading;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Hosting.Tests;

public sealed class MemoryBudgetTests
{
    private const int MiB = 1024 * 1024;
    private const int Partitions = 8;
    private const int RecordsPerPartition = 150;

    public static TheoryData<int> Seeds => [.. TestSeeds.SlowRange(2)];

    [Fact]
    public async Task Every_consumer_and_producer_of_every_cluster_gets_one_share()
    {
        var services = new ServiceCollection().Configure<BarnabasHostOptions>(options => options.MemoryBudgetBytes = 40 * MiB);
        services
            .AddBarnabas("localhost:1")
            .AddProducer<string, string>()
            .AddHandler<string, string>("orders", (_, _, _) => Task.CompletedTask, new() { Consumers = 3 });
        services.AddBarnabas("audit", "localhost:1").AddBatchHandler<string, string>("orders", (_, _, _) => Task.CompletedTask);
        await using var provider = services.BuildServiceProvider();

        Assert.Equal(8 * MiB, provider.GetRequiredService<HostMemory>().ShareBytes);
    }

    [Fact]
    public void Limit_lowers_only_defaults_and_leaves_space_for_the_largest_record()
    {
        var (small, large) = (new HostMemory(MiB, 1), new HostMemory(4096L * MiB, 1));
        var (consumer, producer) = (new ConsumerOptions { BootstrapServers = [] }, new ProducerOptions { BootstrapServers = [] });

        Assert.Equal((3 * MiB / 8, 64 * MiB), (small.Limit(new HandlerOptions()).MaxBufferedBytes, large.Limit(new HandlerOptions()).MaxBufferedBytes));
        Assert.Equal(100 * MiB, small.Limit(new HandlerOptions { MaxBufferedBytes = 100 * MiB }).MaxBufferedBytes);
        Assert.Equal((MiB / 2, 16 * MiB), (small.Limit(consumer).FetchMemoryBytes, small.Limit(consumer with { FetchMaxBytes = 8 * MiB }).FetchMemoryBytes));
        Assert.Equal((2 * MiB, 32 * MiB), (small.Limit(producer).BufferMemoryBytes, large.Limit(producer).BufferMemoryBytes));
        Assert.Equal(20 * MiB, small.Limit(producer with { MaxRequestSizeBytes = 10 * MiB }).BufferMemoryBytes);
    }

    [Theory]
    [InlineData(CompressionType.None, 100_000)]
    [InlineData(CompressionType.Lz4, 600_000)]
    [InlineData(CompressionType.Lz4, 5_000_000)]
    public Task Paused_partitions_keep_no_more_than_the_fetch_memory(CompressionType compression, int batchBytes)
    {
        var cluster = new SimulationOptions
        {
            HasFaults = false,
            Nodes = 1,
            Topics = new Dictionary<string, int> { ["orders"] = Partitions },
        };
        return Simulation.RunAsync(1, cluster, async simulation =>
        {
            var writing = new ProducerOptions
            {
                BootstrapServers = [simulation.BootstrapServers],
                BatchSizeBytes = batchBytes,
                MaxRequestSizeBytes = 2 * batchBytes,
                BufferMemoryBytes = 128 * MiB,
                Linger = TimeSpan.FromSeconds(1),
                Compression = compression,
            };
            await using (var producer = new Producer<byte[]?, byte[]>(writing, environment: simulation.Environment))
            {
                var value = new byte[10_000];
                for (var number = 0; number < Partitions * Math.Max(60, batchBytes / value.Length); number++)
                    await producer.EnqueueAsync(new("orders", null, value) { Partition = number % Partitions });
            }

            var reading = new ConsumerOptions
            {
                BootstrapServers = [simulation.BootstrapServers],
                AutoOffsetReset = OffsetReset.Earliest,
                MaxPollRecords = 1,
            };
            await using var consumer = new Consumer<byte[]?, byte[]>(reading with { FetchMemoryBytes = MiB }, environment: simulation.Environment);
            consumer.Assign([.. Enumerable.Range(0, Partitions).Select(partition => new Protocol.TopicPartition("orders", partition))]);
            while (consumer.Paused.Count < Partitions)
            {
                consumer.Pause([Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(30))).TopicPartition]);
                // The partition that was read last can keep its batch until the next poll.
                Assert.InRange(consumer.HeldBytes, 0, 2 * MiB);
            }

            Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
            Assert.InRange(consumer.HeldBytes, 0, MiB);
        });
    }

    [Theory]
    [InlineData(CompressionType.Lz4, 350_000)]
    [InlineData(CompressionType.Lz4, 7_000_000)]
    [InlineData(CompressionType.Zstd, 7_000_000)]
    public Task A_share_fetch_keeps_the_records_beyond_its_memory_compressed(CompressionType compression, int batchBytes) =>
        SharedTopic.RunAsync(
            async (simulation, options) =>
            {
                const int Records = 60;
                var writing = new ProducerOptions
                {
                    BootstrapServers = options.BootstrapServers,
                    BatchSizeBytes = batchBytes,
                    MaxRequestSizeBytes = 2 * batchBytes,
                    Linger = TimeSpan.FromSeconds(1),
                    Compression = compression,
                };
                await using (var producer = new Producer<int, byte[]>(writing, environment: simulation.Environment))
                {
                    for (var number = 0; number < Records; number++)
                        await producer.EnqueueAsync(new("jobs", number, new byte[100_000]));
                }

                await using var fetcher = new ShareFetcher(options with { FetchMemoryBytes = MiB }, simulation.Environment);
                fetcher.Subscribe(["jobs"]);
                List<ShareDelivery> taken = [];
                Assert.True(await simulation.WaitUntilAsync(TakeAll, TimeSpan.FromSeconds(20)));

                Assert.InRange(taken.Count(delivery => delivery.Batch is null), 1, Records / 4);
                var deferred = taken.First(delivery => delivery.Batch?.Deliveries.Count > 1);
                var waiting = deferred.Batch!.Deliveries.Count;
                Assert.Equal((100_000, waiting - 1), (deferred.Record.Value!.Length, deferred.Batch.Deliveries.Count));
                Assert.Equal(
                    Enumerable.Range(0, Records).Select(number => (number, 100_000)),
                    taken.Select(delivery => ((int)delivery.Record.Key![3], delivery.Record.Value!.Length))
                );

                bool TakeAll()
                {
                    fetcher.Membership.Polled();
                    fetcher.Fetch(limit: null);
                    while (fetcher.TryTake(out var delivery))
                        taken.Add(delivery);
                    return taken.Count == Records;
                }
            }
        );

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task With_a_small_share_stuck_partitions_neither_block_the_others_nor_lose_records(int seed)
    {
        var cluster = new SimulationOptions
        {
            HasFaults = false,
            Nodes = seed % 2 == 0 ? 1 : 3,
            Topics = new Dictionary<string, int> { ["orders"] = Partitions },
            Properties = new Dictionary<string, string> { ["offsets.topic.num.partitions"] = "1", ["group.initial.rebalance.delay.ms"] = "0" },
        };
        return Simulation.RunAsync(seed, cluster, async simulation =>
        {
            var random = new Random(seed);
            var writing = new ProducerOptions
            {
                BootstrapServers = [simulation.BootstrapServers],
                BatchSizeBytes = random.Next(2) == 0 ? 16 * 1024 : 400 * 1024,
                Compression = random.Next(2) == 0 ? CompressionType.None : CompressionType.Lz4,
            };
            await using (var producer = new Producer<byte[]?, byte[]>(writing, environment: simulation.Environment))
            {
                for (var number = 0; number < Partitions * RecordsPerPartition; number++)
                {
                    // One of the large records is a failing one.
                    var value = new byte[number is 500 or (3 * Partitions) + 1 ? 700_000 : 4000];
                    await producer.EnqueueAsync(new("orders", null, value) { Partition = number % Partitions });
                }
            }

            var (next, isStuck, memory) = (new long[Partitions], true, new HostMemory(1, 1));
            var bytes = Deserializers.For<byte[]>();
            var options = memory.Limit(new HandlerOptions { RetryBackoffMax = TimeSpan.FromSeconds(1) });
            var reading = new ConsumerOptions
            {
                BootstrapServers = [simulation.BootstrapServers],
                GroupId = "billing",
                AutoOffsetReset = OffsetReset.Earliest,
            };
            await using var services = new ServiceCollection().BuildServiceProvider();
            var consumer = new HandlerConsumer(
                [(HandlerDefinition.ForRecords(["orders"], HandleAsync, options, bytes, bytes), null)],
                memory.Limit(reading),
                simulation.Environment,
                services
            );
            using var stop = new CancellationTokenSource();
            var running = consumer.RunAsync(new(stop.Token, default), []);

            Assert.True(
                await simulation.WaitUntilAsync(() => next[^1] == RecordsPerPartition && next[^2] == RecordsPerPartition, TimeSpan.FromSeconds(30)),
                string.Join(' ', next)
            );
            isStuck = false;
            Assert.True(
                await simulation.WaitUntilAsync(() => next.All(offset => offset == RecordsPerPartition), TimeSpan.FromSeconds(30)),
                string.Join(' ', next)
            );
            await stop.CancelLaterAsync();
            await running;

            // A skipped or repeated record fails indefinitely.
            async Task HandleAsync(ConsumeResult<byte[], byte[]> record, IServiceProvider scope, CancellationToken cancellationToken)
            {
                Assert.False(isStuck && record.Partition < Partitions - 2 && record.Offset == 3);
                Assert.Equal(next[record.Partition], record.Offset);
                await Task.Delay(TimeSpan.FromMilliseconds(5), simulation.Time, cancellationToken);
                next[record.Partition]++;
            }
        });
    }
}
