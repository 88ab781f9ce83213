using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>A global table never serves rows whose deletion it may have missed.</summary>
public sealed class GlobalTableConsistencyTests
{
    [Fact]
    public async Task A_checkpoint_before_the_log_start_offset_is_discarded()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1));
        await cluster.WriteAsync("in", ("a", "1"));
        await (await StartAsync()).DisposeAsync();
        await cluster.WriteAsync("in", ("a", null!));
        await cluster.EmptyAsync("in");
        await cluster.WriteAsync("in", ("b", "2"));

        await using var streams = await StartAsync();
        Assert.Equal(["b"], streams.Store<string, string>("rows").All().Select(row => row.Key));

        Task<KafkaStreams> StartAsync() => cluster.RunAsync("app", Define, options => options with { StoreEngine = RocksDbStores.In(cluster.Folder) });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_global_store_is_reloaded_if_unread_records_are_deleted_during_restoration(bool isOnDisk)
    {
        await using var cluster = await TestBed.StartAsync(("in", 1));
        // One batch per fetch, and more batches than the consumer fetches ahead.
        for (var batch = 0; batch < 10; batch++)
            await cluster.WriteAsync("in", ($"old{batch}", "row"));
        var (stop, loading) = (TestContext.Current.CancellationToken, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        using var deleted = new ManualResetEventSlim();
        var values = Serdes.From<string>(
            value => Encoding.UTF8.GetBytes(value),
            bytes =>
            {
                if (loading.TrySetResult())
                    deleted.Wait(stop);
                return Encoding.UTF8.GetString(bytes);
            }
        );
        var starting = cluster.RunAsync(
            "app",
            builder => builder.GlobalTable<string, string>("in", new() { Values = values }, new() { Name = "rows" }),
            options => TestBed.With(("max.partition.fetch.bytes", "1"))(options) with { StoreEngine = isOnDisk ? RocksDbStores.In(cluster.Folder) : null }
        );
        await loading.Task.WaitAsync(stop);
        await cluster.EmptyAsync("in");
        await cluster.WriteAsync("in", ("new", "row"));
        deleted.Set();

        await using var streams = await starting;
        Assert.Equal(["new"], streams.Store<string, string>("rows").All().Select(row => row.Key));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public Task Re_creating_the_topic_fails_the_application(int newRecords) => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            await world.ProduceAsync([("a", "old"), ("b", "old"), ("c", "old")]);
            var builder = new StreamsBuilder();
            Define(builder);
            await using var streams = await world.StartAsync(builder);
            await using var admin = new AdminClient(new() { BootstrapServers = [world.BootstrapServers] }, world.Environment);
            Assert.Null((await admin.DeleteTopicsAsync(["in"]))["in"].Error);
            Assert.Null((await admin.CreateTopicsAsync([new NewTopic { Name = "in", PartitionCount = 1 }]))["in"].Error);
            await world.ProduceAsync(Enumerable.Repeat(("a", "new"), newRecords));
            Assert.Contains("re-created", (await Assert.ThrowsAsync<KafkaException>(() => streams.Completion)).Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_global_table_reads_partitions_that_are_added_while_it_runs() => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            await world.ProduceAsync([("a", "row")]);
            var builder = new StreamsBuilder();
            Define(builder);
            await using var streams = await world.StartAsync(builder, TestBed.With(("metadata.max.age.ms", "5000")));
            await using var admin = new AdminClient(new() { BootstrapServers = [world.BootstrapServers] }, world.Environment);
            Assert.Null((await admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { ["in"] = new(2) }))["in"].Error);
            await using var producer = new Producer<string, string>(new() { BootstrapServers = [world.BootstrapServers] }, environment: world.Environment);
            await producer.ProduceAsync(new("in", "b", "row") { Partition = 1 });
            await Task.Delay(TimeSpan.FromSeconds(10), world.Time);
            Assert.Equal(["a", "b"], streams.Store<string, string>("rows").All().Select(row => row.Key));
        });

    private static void Define(StreamsBuilder builder) => builder.GlobalTable<string, string>("in", materialized: new() { Name = "rows" });
}
