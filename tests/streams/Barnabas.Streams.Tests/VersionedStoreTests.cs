using Barnabas.Streams.State;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Versioned tables and stores.</summary>
public sealed class VersionedStoreTests
{
    private static readonly DateTimeOffset Noon = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(-2).ToUnixTimeSeconds());

    private static readonly Materialized<string, string> Prices = new() { Name = "prices", HistoryRetention = TimeSpan.FromHours(1) };

    [Fact]
    public void A_versioned_table_returns_the_value_as_of_a_timestamp()
    {
        var builder = new StreamsBuilder();
        builder.Table("prices", materialized: Prices);
        using var driver = new TopologyTestDriver(builder.Build());
        var prices = driver.CreateInputTopic<string, string?>("prices");
        prices.PipeInput("tea", "3", Noon);
        prices.PipeInput("tea", "5", Noon.AddMinutes(20));
        prices.PipeInput("tea", "4", Noon.AddMinutes(10));
        prices.PipeInput("tea", null, Noon.AddMinutes(30));
        var store = driver.VersionedKeyValueStore<string, string>("prices");
        Assert.Equal([null, "3", "4", "5", null], new[] { -1, 0, 19, 20, 30 }.Select(minute => store.Get("tea", At(minute))?.Value));
        Assert.Null(store.Get("tea"));
        Assert.Equal([new("3", At(0), At(10)), new("4", At(10), At(20)), new("5", At(20), At(30))], store.History("tea", At(0), At(60)));
    }

    [Fact]
    public void A_join_with_a_grace_period_uses_the_row_version_at_the_record_timestamp()
    {
        var builder = new StreamsBuilder();
        builder
            .Stream<string, string>("orders")
            .Join(builder.Table("prices", materialized: Prices), (order, price) => $"{order} for {price}", gracePeriod: TimeSpan.FromMinutes(5))
            .To("sold");
        using var driver = new TopologyTestDriver(builder.Build());
        var (prices, orders, sold) = (
            driver.CreateInputTopic<string, string>("prices"),
            driver.CreateInputTopic<string, string>("orders"),
            driver.CreateOutputTopic<string, string>("sold")
        );
        prices.PipeInput("tea", "3", Noon);
        orders.PipeInput("tea", "one", Noon.AddMinutes(2));
        Assert.Equal(0, sold.QueueSize);
        prices.PipeInput("tea", "4", Noon.AddMinutes(1));
        orders.PipeInput("tea", "two", Noon.AddMinutes(8));
        Assert.Equal(("tea", "one for 4"), sold.ReadKeyValue());
        Assert.Equal(0, sold.QueueSize);
    }

    [Fact]
    public void A_join_grace_period_requires_a_versioned_table_with_enough_history()
    {
        var builder = new StreamsBuilder();
        var orders = builder.Stream<string, string>("orders");
        Assert.Throws<TopologyException>(() =>
            orders.Join(builder.Table<string, string>("prices"), (order, price) => order + price, gracePeriod: TimeSpan.FromMinutes(5))
        );
        Assert.Throws<TopologyException>(() =>
            orders.Join(builder.Table("old-prices", materialized: Prices), (order, price) => order + price, gracePeriod: TimeSpan.FromHours(2))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Versions_and_buffered_join_records_are_restored_after_a_restart(bool isOnDisk)
    {
        await using var cluster = await TestBed.StartAsync(("prices", 1), ("orders", 1), ("sold", 1), ("seen", 1));
        await cluster.WriteAsync("prices", Noon, ("tea", "3"));
        await cluster.WriteAsync("prices", Noon.AddMinutes(20), ("tea", "5"));
        await using (await StartAsync())
        {
            await cluster.ReadUntilAsync<string, string>("seen", ("tea", "5"));
            await cluster.WriteAsync("orders", Noon.AddMinutes(10), ("tea", "one"));
            await cluster.ReadUntilAsync<string, string>("seen", ("tea", "one"));
        }
        // Persistent stores do not need their changelogs for this.
        if (isOnDisk)
            foreach (var topic in await cluster.ListTopicsAsync())
                if (topic.EndsWith("-changelog", StringComparison.Ordinal))
                    await cluster.EmptyAsync(topic);
        await using var streams = await StartAsync();
        await cluster.WriteAsync("orders", Noon.AddMinutes(40), ("tea", "two"));
        await cluster.ReadUntilAsync<string, string>("sold", ("tea", "one for 3"));
        await TestBed.WaitUntilRunningAsync(streams);
        var store = streams.VersionedStore<string, string>("prices");
        Assert.Equal(("3", "5"), (store.Get("tea", At(10))?.Value, store.Get("tea")?.Value));

        Task<KafkaStreams> StartAsync() =>
            cluster.RunAsync(
                "shop",
                builder =>
                {
                    var prices = builder.Table("prices", materialized: Prices);
                    prices.ToStream().To("seen");
                    var orders = builder.Stream<string, string>("orders");
                    orders.Join(prices, (order, price) => $"{order} for {price}", gracePeriod: TimeSpan.FromMinutes(15)).To("sold");
                    orders.To("seen");
                },
                options => isOnDisk ? options with { StoreEngine = RocksDbStores.In(cluster.Folder) } : options
            );
    }

    private static long At(int minute) => Noon.AddMinutes(minute).ToUnixTimeMilliseconds();
}
