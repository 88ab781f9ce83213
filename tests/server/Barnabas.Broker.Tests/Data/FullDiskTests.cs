using Barnabas.Broker.Tests.Support;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Data;

/// <summary>Other files take the last byte of a node's disk.</summary>
public sealed class FullDiskTests
{
    private const int FullReserveBytes = 1 << 20;

    private readonly MemoryDisk _disk = new(TimeProvider.System) { CapacityBytes = 100 << 20 };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_without_free_space_serves_groups_deletes_a_topic_and_resumes_writes(bool restarts)
    {
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { InMemory = true, Disk = _disk });
        var environment = ClientEnvironment.ForProgram() with { Transport = broker.Transport };
        await using var admin = new AdminClient(new() { BootstrapServers = [broker.BootstrapServers] }, environment);
        await using var producer = new Producer<string?, string?>(
            new() { BootstrapServers = [broker.BootstrapServers] },
            Serializers.Utf8,
            Serializers.Utf8,
            environment
        );
        for (var i = 0; i < 5; i++)
            await producer.ProduceAsync(new("old", null, new string('x', 900_000)), Token);
        await producer.ProduceAsync(new("orders", null, "before"), Token);
        await Wait.UntilAsync(() => ReserveBytes() == FullReserveBytes);

        Fill("/other");
        await Wait.UntilAsync(() =>
            broker.ReadMetrics().Any(sample => sample.Name.EndsWith("logdirectoryfull", StringComparison.Ordinal) && sample.Value == 1)
        );
        if (restarts)
        {
            Fill("/more");
            await broker.RestartAsync();
            await Wait.UntilAsync(() => ReserveBytes() > 0);
        }

        var options = new ConsumerOptions
        {
            BootstrapServers = [broker.BootstrapServers],
            GroupId = "billing",
            AutoOffsetReset = OffsetReset.Earliest,
        };
        await using var consumer = new Consumer<string?, string?>(options, Deserializers.Utf8, Deserializers.Utf8, environment);
        consumer.Subscribe(["orders"]);
        Assert.Equal("before", (await consumer.ReadAllAsync(Token).FirstAsync(Token)).Value);
        await consumer.CommitAsync(Token);
        await Wait.UntilAsync(() =>
            broker.ReadMetrics().Any(sample => sample.Name.EndsWith("logdirectoryfull", StringComparison.Ordinal) && sample.Value == 1)
        );
        await using (var orders = await TopicClient.ConnectAsync(broker, "orders"))
            Assert.Equal(ErrorCode.KafkaStorageError, (await orders.ProduceAsync(Records.Batch("rejected"))).ErrorCode);

        // The deletion must not wait for file.delete.delay.ms.
        _ = (
            await admin.IncrementalAlterConfigsAsync(
                new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
                {
                    [new(ConfigResourceType.Topic, "old")] = [new("file.delete.delay.ms", AlterConfigOperation.Set, "3600000")],
                },
                cancellationToken: Token
            )
        )
            .Single()
            .Value.Value;
        Assert.Null((await admin.DeleteTopicsAsync(["old"], cancellationToken: Token))["old"].Error);
        await producer.ProduceAsync(new("orders", null, "after"), Token);
    }

    [Fact]
    public async Task A_topic_can_be_deleted_while_another_process_takes_every_byte_that_is_released()
    {
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { InMemory = true, Disk = _disk });
        var environment = ClientEnvironment.ForProgram() with { Transport = broker.Transport };
        await using var admin = new AdminClient(new() { BootstrapServers = [broker.BootstrapServers] }, environment);
        await (await TopicClient.CreateAsync(broker, "old")).DisposeAsync();
        await Wait.UntilAsync(() => ReserveBytes() == FullReserveBytes);
        var files = 0;
        await Wait.UntilAsync(() =>
        {
            Fill($"/other-{files++}");
            return ReserveBytes() <= FullReserveBytes / 8;
        });
        Fill("/last");

        // This record does not fit into the last block of the metadata log.
        var throttled = string.Join(',', Enumerable.Range(0, 3000).Select(partition => $"{partition}:1"));
        var change = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
        {
            [new(ConfigResourceType.Topic, "old")] = [new("leader.replication.throttled.replicas", AlterConfigOperation.Set, throttled)],
        };
        Assert.Null((await admin.IncrementalAlterConfigsAsync(change, cancellationToken: Token)).Single().Value.Error);
        Assert.InRange(ReserveBytes(), 1, (FullReserveBytes / 8) - 1);
        Assert.Null((await admin.DeleteTopicsAsync(["old"], cancellationToken: Token))["old"].Error);
    }

    private long ReserveBytes() => _disk.List("/barnabas").FirstOrDefault(file => file.Name == DiskReserve.FileName).Length;

    private void Fill(string path)
    {
        using var file = _disk.Open(path, DiskFileMode.CreateOrTruncate);
        var block = new byte[4096];
        Assert.True(Assert.Throws<IOException>(Write).IsDiskFull());

        void Write()
        {
            while (true)
                file.Write(block, file.Length);
        }
    }
}
