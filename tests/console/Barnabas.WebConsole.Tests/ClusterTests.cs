using System.Net;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Storage.Disks;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class ClusterTests
{
    [Fact]
    public async Task Api_returns_the_cluster_with_its_topics_records_and_groups()
    {
        await using var console = await TestConsole.StartAsync();
        string[] servers = [console.Broker.BootstrapServers];
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = servers }))
            _ = (
                await admin.CreateTopicsAsync([
                    new NewTopic
                    {
                        Name = "orders",
                        PartitionCount = 2,
                        Configs = new Dictionary<string, string?> { ["retention.ms"] = "1000000" },
                    },
                ])
            )["orders"].Value;
        await using (var producer = new Producer<string, byte[]?>(new ProducerOptions { BootstrapServers = servers }))
        {
            await producer.ProduceAsync(new("orders", "anna", "<script>alert(1)</script>"u8.ToArray()) { Partition = 0, Timestamp = 1000 });
            await producer.ProduceAsync(new("orders", "bob", """{"price": 5}"""u8.ToArray()) { Partition = 1, Timestamp = 2000 });
            await producer.ProduceAsync(new("orders", "carl", [0, 255]) { Partition = 0, Timestamp = 3000 });
            await producer.ProduceAsync(new("orders", "dora", null) { Partition = 1, Timestamp = 4000 });
        }
        await using (
            var consumer = new Consumer<string, byte[]?>(
                new ConsumerOptions
                {
                    BootstrapServers = servers,
                    GroupId = "billing",
                    AutoOffsetReset = OffsetReset.Earliest,
                    EnableAutoCommit = false,
                }
            )
        )
        {
            consumer.Subscribe("orders");
            await foreach (var record in consumer.ReadAllAsync(TestContext.Current.CancellationToken))
            {
                await consumer.CommitAsync(record);
                break;
            }
        }

        var cluster = await console.AskAsync("cluster", ConsoleJson.Default.ClusterNow);
        Assert.Equal((console.Broker.ClusterId, 1, 1, 2), (cluster.ClusterId, cluster.Nodes.Count, cluster.Topics, cluster.Partitions));
        Assert.Empty(cluster.Problems);
        var topic = Assert.Single((await console.AskAsync("topics", ConsoleJson.Default.TopicList)).Rows);
        Assert.Equal(("orders", 2, 1, 0, 4), (topic.Name, topic.Partitions, topic.Replicas, topic.NotInSync, topic.Records));
        var detail = await console.AskAsync("topics/orders", ConsoleJson.Default.TopicDetail);
        Assert.Equal([(0, 0, 2), (1, 0, 2)], detail.Partitions.Select(partition => (partition.Partition, partition.FirstOffset, partition.NextOffset)));
        var config = (await console.AskAsync("topics/orders/configs", ConsoleJson.Default.Configs))[0];
        Assert.Equal(("retention.ms", "1000000", true), (config.Name, config.Value, config.IsOwn));
        Assert.Equal(["billing"], detail.Groups.Select(group => group.Id));
        var group = await console.AskAsync("groups/billing", ConsoleJson.Default.GroupDetail);
        Assert.Equal(1, group.Group.Lag);
        Assert.Equal([1L], group.Partitions.Select(partition => partition.Lag));

        var newest = await console.AskAsync("topics/orders/records?most=3", ConsoleJson.Default.FoundRecords);
        Assert.Equal(["dora", "carl", "bob"], newest.Records.Select(record => record.Key.Text));
        Assert.Equal(
            [new(ContentKind.Null, "", 0, true), new(ContentKind.Binary, "00FF", 2, true), new(ContentKind.Json, """{"price": 5}""", 12, true)],
            newest.Records.Select(record => record.Value)
        );
        var found = await console.AskAsync("topics/orders/records?text=SCRIPT", ConsoleJson.Default.FoundRecords);
        Assert.Equal("<script>alert(1)</script>", Assert.Single(found.Records).Value.Text);
        Assert.Equal((4, 4, null), (found.Looked, found.Total, found.Next));
    }

    [Fact]
    [LongScenario]
    public async Task Responses_stay_small_with_10000_topics_and_a_group_with_1000_partitions()
    {
        await using var console = await TestConsole.StartAsync(broker: new() { Disk = new MemoryDisk(TimeProvider.System) });
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [console.Broker.BootstrapServers] });
        var names = Enumerable.Range(0, 10_000).Select(number => $"topic-{number:0000}").ToList();
        foreach (var some in names.Chunk(1_000))
            Assert.All((await admin.CreateTopicsAsync([.. some.Select(name => new NewTopic { Name = name })])).Values, made => Assert.True(made.IsSuccess));
        await using (var consumer = new Consumer<string, string>(new() { BootstrapServers = [console.Broker.BootstrapServers], GroupId = "wide" }))
            await consumer.CommitAsync(names.Take(1_000).ToDictionary(name => new TopicPartition(name, 0), _ => new OffsetAndMetadata(0)));

        var last = await console.AskAsync("topics?skip=9950&most=50", ConsoleJson.Default.TopicList);
        Assert.Equal(names[^50..], last.Rows.Select(topic => topic.Name));
        Assert.Equal(10, (await console.AskAsync("topics?text=topic-123", ConsoleJson.Default.TopicList)).Total);
        Assert.Equal(1_000, (await console.AskAsync("groups/wide?most=50", ConsoleJson.Default.GroupDetail)).PartitionCount);
        foreach (var path in (string[])["/api/cluster", "/api/flow", "/api/topics?most=50", "/api/groups/wide?most=50"])
        {
            using var answer = await console.SendAsync(path);
            Assert.InRange((await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync()).Length, 1, 30_000);
        }
    }

    [Fact]
    public async Task Requesting_an_unknown_topic_does_not_create_it()
    {
        await using var console = await TestConsole.StartAsync();
        Assert.Equal(HttpStatusCode.NotFound, (await console.SendAsync("/api/topics/nothing/records")).StatusCode);
        Assert.Equal(0, (await console.AskAsync("topics", ConsoleJson.Default.TopicList)).Total);
    }

    [Fact]
    public async Task Unreachable_cluster_returns_502_with_the_cause()
    {
        await using var console = await TestConsole.StartAsync();
        await console.AskAsync("cluster", ConsoleJson.Default.ClusterNow);
        await console.Broker.DisposeAsync();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        stop.CancelAfter(TimeSpan.FromMinutes(2));
        var answer = await console.SendAsync("/api/cluster");
        while (answer.IsSuccessStatusCode && !stop.IsCancellationRequested)
        {
            await Task.Delay(100, TestContext.Current.CancellationToken);
            answer = await console.SendAsync("/api/cluster");
        }
        Assert.Equal(HttpStatusCode.BadGateway, answer.StatusCode);
        Assert.Contains("Connection refused", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }
}
