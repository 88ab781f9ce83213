using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Shop.Tests;

internal enum Component
{
    Orders,
    Inventory,
    Broker,
    PostgreSql,
}

/// <summary>The two services, a broker and PostgreSQL, as separate processes. Only one component is killed at a time.</summary>
internal sealed class ShopSystem : IAsyncDisposable
{
    private const int Partitions = 4;

    private readonly Distribution _distribution;
    private readonly DataFolder _folder;
    private ServerProcess? _broker;

    public ShopSystem(Distribution distribution)
    {
        (_distribution, Database) = (distribution, new PostgreSqlServer());
        // The sessions and locks of a killed service expire after a few seconds, as does its outbox lease.
        _folder = new DataFolder(
            "group.min.session.timeout.ms=3000",
            "group.share.min.session.timeout.ms=3000",
            "group.share.session.timeout.ms=3000",
            "group.share.min.heartbeat.interval.ms=500",
            "group.share.heartbeat.interval.ms=500",
            "group.share.min.record.lock.duration.ms=5000",
            "group.share.record.lock.duration.ms=5000",
            "offsets.topic.num.partitions=2",
            "share.coordinator.state.topic.num.partitions=2"
        );
        OrdersProcess = DescribeService("Orders", Orders);
        InventoryProcess = DescribeService("Inventory", Inventory);
    }

    public PostgreSqlServer Database { get; }

    public ServiceClient Orders { get; } = new();

    public ServiceClient Inventory { get; } = new();

    public KillableProcess OrdersProcess { get; }

    public KillableProcess InventoryProcess { get; }

    public string Bootstrap => $"localhost:{_folder.Port}";

    public string Logs => string.Join("\n\n", OrdersProcess.Tail, InventoryProcess.Tail, Database.Process.Tail, _folder.LogTail());

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async Task StartAsync()
    {
        await Task.WhenAll(Database.InitializeAsync(), StartAsync(Component.Broker));
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [Bootstrap] });
        string[] topics = ["orders", "stock", "confirmations", "orders-failed"];
        var outcomes = await admin.CreateTopicsAsync([.. topics.Select(name => new NewTopic { Name = name, PartitionCount = Partitions })]);
        Assert.All(outcomes.Values, outcome => Assert.Null(outcome.Error));
        await Task.WhenAll(StartAsync(Component.Orders), StartAsync(Component.Inventory));
    }

    public async Task StartAsync(Component component)
    {
        if (component == Component.Broker)
            _broker = await ServerProcess.StartAsync(_distribution, _folder);
        else if (component == Component.PostgreSql)
            await Database.StartAsync();
        else
        {
            var (process, client) = component == Component.Orders ? (OrdersProcess, Orders) : (InventoryProcess, Inventory);
            process.Start();
            await Poll.UntilAsync(async () => !process.IsRunning || await client.TrySendAsync(HttpMethod.Get, "/", Token) is not null, $"{component}");
            Assert.True(process.IsRunning, process.Tail);
        }
    }

    public Task KillAsync(Component component) =>
        component switch
        {
            Component.Orders => OrdersProcess.KillAsync(),
            Component.Inventory => InventoryProcess.KillAsync(),
            Component.PostgreSql => Database.Process.KillAsync(),
            _ => StopBrokerAsync(),
        };

    /// <summary>Waits until this many orders are confirmed or rejected. Fails if a service exits.</summary>
    public Task WaitForFinishedOrdersAsync(int count) =>
        Poll.UntilAsync(
            async () =>
            {
                Assert.True(OrdersProcess.IsRunning && InventoryProcess.IsRunning, "A service has exited.");
                return (await Database.QueryAsync("orders", """select count(*) from "Orders" where "Status" <> 0""", row => row.GetInt64(0)))[0] >= count;
            },
            $"{count} finished orders"
        );

    /// <summary>Waits until no record is left in an outbox or a topic, by checking them in the order in which a record passes through them.</summary>
    public async Task WaitUntilIdleAsync()
    {
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [Bootstrap] });
        await WaitForOutboxAsync("orders");
        foreach (var topic in (string[])["orders", "orders.inventory.retry.1", "orders.inventory.retry.2", "orders.inventory.retry.3"])
            await WaitForGroupAsync(admin, "inventory", topic);
        await WaitForOutboxAsync("inventory");
        await WaitForGroupAsync(admin, "orders", "stock");
        await WaitForOutboxAsync("orders");
    }

    /// <summary>Reads all records that a topic has now.</summary>
    public async Task<List<ConsumeResult<string, byte[]>>> ReadAsync(string topic)
    {
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [Bootstrap] });
        var ends = await ListEndOffsetsAsync(admin, topic);
        await using var consumer = new Consumer<string, byte[]>(new() { BootstrapServers = [Bootstrap], AutoOffsetReset = OffsetReset.Earliest });
        consumer.Assign(ends.Keys);
        var records = new List<ConsumeResult<string, byte[]>>();
        while (records.Count < ends.Values.Sum())
            records.AddRange(await consumer.PollAsync(TimeSpan.FromSeconds(1), Token));
        return records;
    }

    public async ValueTask DisposeAsync()
    {
        await OrdersProcess.DisposeAsync();
        await InventoryProcess.DisposeAsync();
        await StopBrokerAsync();
        await Database.DisposeAsync();
        Orders.Dispose();
        Inventory.Dispose();
        _folder.Dispose();
    }

    private static async Task<Dictionary<TopicPartition, long>> ListEndOffsetsAsync(AdminClient admin, string topic)
    {
        var specs = Enumerable.Range(0, Partitions).ToDictionary(index => new TopicPartition(topic, index), _ => OffsetSpec.Latest);
        return (await admin.ListOffsetsAsync(specs, cancellationToken: Token)).ToDictionary(end => end.Key, end => end.Value.Value.Offset);
    }

    private static async Task WaitForGroupAsync(AdminClient admin, string group, string topic)
    {
        var ends = await ListEndOffsetsAsync(admin, topic);
        var query = new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [group] = ends.Keys };
        await Poll.UntilAsync(
            async () => (await admin.ListGroupOffsetsAsync(query))[group].Value.All(offset => (offset.Value?.Offset ?? 0) >= ends[offset.Key]),
            $"the group {group} to commit all of {topic}"
        );
    }

    private Task WaitForOutboxAsync(string database) =>
        Poll.UntilAsync(
            async () => await Database.QueryAsync(database, """select count(*) from "OutboxMessage" """, row => row.GetInt64(0)) is [0],
            $"the outbox of {database} to be empty"
        );

    private Task StopBrokerAsync() => Interlocked.Exchange(ref _broker, null)?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    private KillableProcess DescribeService(string name, ServiceClient client) =>
        new(
            KillableProcess.OfSample(
                $"Shop.{name}",
                $"--urls={client.Url}",
                $"--ConnectionStrings:kafka={Bootstrap}",
                $"--ConnectionStrings:database={Database.ConnectionTo(name.ToLowerInvariant())}",
                "--Kafka:Consumer:SessionTimeout=00:00:03",
                "--Kafka:Consumer:HeartbeatInterval=00:00:00.5",
                "--Outbox:LeaseDuration=00:00:03",
                "--Logging:LogLevel:Shop.LoggingMiddleware=Warning",
                "--Logging:LogLevel:Barnabas.EntityFrameworkCore=Debug",
                "--Logging:Console:FormatterName=simple",
                "--Logging:Console:FormatterOptions:SingleLine=true",
                "--Logging:Console:FormatterOptions:TimestampFormat=HH:mm:ss.fff "
            )
        );
}
