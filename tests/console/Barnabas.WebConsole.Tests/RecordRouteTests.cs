using System.Net;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Testing;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Tests;

public sealed class RecordRouteTests
{
    [Theory]
    [InlineData("enable.auto.commit", "true")]
    [InlineData("transactional.id", "billing")]
    [InlineData("acks", "0")]
    [InlineData("request.timeout.ms", "60000")]
    [InlineData("default.api.timeout.ms", "9000")]
    public async Task The_properties_of_an_application_work_and_do_not_commit_its_offsets(string name, string value)
    {
        await using var broker = await TestBroker.StartAsync();
        var properties = new Dictionary<string, string>
        {
            ["bootstrap.servers"] = broker.BootstrapServers,
            ["group.id"] = "billing",
            [name] = value,
        };
        await using var clients = new SessionClients(null, properties, ClientEnvironment.ForProgram());
        Assert.Equal(0, (await clients.Writer.WriteAsync("orders", new(0, null, null, RecordForm.Text, null), null, [1], default)).Offset);
        Assert.Single((await clients.Search.CollectAsync(new() { Topic = "orders" }, null, default)).Records);
        Assert.DoesNotContain("billing", (await clients.Watch.GetViewAsync(default)).ReadersOf("orders"));
    }

    [Fact]
    public async Task A_search_is_rejected_while_other_reads_occupy_the_memory_budget()
    {
        await using var broker = await TestBroker.StartAsync();
        var (properties, clock) = (
            new Dictionary<string, string> { ["bootstrap.servers"] = broker.BootstrapServers },
            new ManualTimeProvider(DateTimeOffset.UnixEpoch)
        );
        var environment = ClientEnvironment.ForProgram() with { Memory = new(1024 * 1024) };
        await using var clients = new SessionClients(null, properties, environment);
        await clients.Writer.WriteAsync("orders", new(0, null, null, RecordForm.Text, null), null, [1], default);
        var query = new RecordQuery { Topic = "orders" };
        var search = new RecordSearch(clients.Admin, ConsumerOptions.Parse(properties), environment with { Time = clock });

        await foreach (var record in clients.Search.ReadAsync(query, (await clients.Search.RequireRangesAsync(query, default)).Ranges, false, null, default))
        {
            var rejected = search.CollectAsync(query, null, default);
            await Wait.UntilAsync(() =>
            {
                clock.Advance(TimeSpan.FromSeconds(10));
                return rejected.IsCompleted;
            });
            Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, (await Assert.ThrowsAsync<KafkaException>(() => rejected)).ErrorCode);
        }

        Assert.Single((await clients.Search.CollectAsync(query, null, default)).Records);
    }

    [Fact]
    public async Task A_search_skips_an_offline_partition_and_the_tail_catches_up_when_it_returns()
    {
        await using var cluster = await TestCluster.StartAsync();
        var properties = new Dictionary<string, string> { ["bootstrap.servers"] = cluster.BootstrapServers };
        await using var clients = new SessionClients(null, properties, ClientEnvironment.ForProgram());
        _ = (
            await clients.Admin.CreateTopicsAsync([
                new()
                {
                    Name = "orders",
                    PartitionCount = 3,
                    ReplicationFactor = 1,
                },
            ])
        )["orders"].Value;
        for (var partition = 0; partition < 3; partition++)
            await clients.Writer.WriteAsync("orders", new(partition, null, null, RecordForm.Text, null), null, [1], default);
        var node = await cluster.LeaderOfAsync("orders", 2);
        await cluster.StopAsync(node);

        var query = new RecordQuery { Topic = "orders" };
        var found = await clients.Search.CollectAsync(query, null, default);
        Assert.Equal([1, 0], found.Records.Select(record => record.Partition));
        Assert.Equal([2], found.Unavailable);
        // An export must not look complete.
        await Assert.ThrowsAsync<KafkaException>(() => clients.Search.RequireRangesAsync(query, default));

        await cluster.RestartAsync(node);
        query = query with { After = OffsetToken.Parse(found.Ends!) };
        await Wait.UntilAsync(async () => (found = await clients.Search.CollectAsync(query, null, default)).Unavailable.Count == 0);
        Assert.Equal(2, Assert.Single(found.Records).Partition);
    }

    [Fact]
    public async Task Read_committed_hides_aborted_records_and_counts_open_ones()
    {
        await using var console = await TestConsole.StartAsync();
        var options = new ProducerOptions { BootstrapServers = [console.Broker.BootstrapServers], TransactionalId = "payments" };
        await using var producer = new Producer<string, string>(options);
        await producer.InitTransactionsAsync();
        foreach (var value in (string[])["committed", "aborted", "open"])
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new("pay", "key", value));
            if (value != "open")
                await (value == "committed" ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        }
        var found = await console.AskAsync("topics/pay/records?isolation=read_committed", ConsoleJson.Default.FoundRecords);
        Assert.Equal(("committed", 1), (Assert.Single(found.Records).Value.Text, found.Unstable));
        Assert.Equal(3, (await console.AskAsync("topics/pay/records?isolation=read_uncommitted", ConsoleJson.Default.FoundRecords)).Records.Count);
        var state = await console.AskAsync("topics/__transaction_state/records?keyText=payments", ConsoleJson.Default.FoundRecords);
        Assert.Equal((ContentKind.Json, "TransactionLogValue"), (state.Records[0].Value.Kind, state.Records[0].Value.Format));
    }

    [Fact]
    public async Task Committed_offsets_are_decoded()
    {
        await using var console = await SecuredConsole.StartAsync();
        var (_, text) = await console.SendAsync(await console.SignInAsync("admin"), "GET", "/api/topics/__consumer_offsets/file?path=offset%3D1");
        Assert.Contains("""{"group":"billing","topic":"orders","partition":0}""", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_record_is_copied_completely_and_resent_only_to_an_existing_topic()
    {
        var properties = new Dictionary<string, string> { ["message.max.bytes"] = "5000000" };
        await using var console = await TestConsole.StartAsync(broker: new() { Properties = properties });
        var options = new ProducerOptions { BootstrapServers = [console.Broker.BootstrapServers], MaxRequestSizeBytes = 5_000_000 };
        await using var producer = new Producer<string, string>(options);
        var value = new string('x', 1_500_000);
        await producer.ProduceAsync(new("big", "key", value));
        Assert.False((await console.AskAsync("topics/big/records/0/0", ConsoleJson.Default.RecordWay)).Record.Value.IsWhole);
        Assert.Equal(value, (await console.AskAsync("topics/big/records/0/0?whole=true", ConsoleJson.Default.RecordWay)).Record.Value.Text);
        foreach (var (topic, status) in new[] { ("bgi", HttpStatusCode.NotFound), ("big", HttpStatusCode.OK) })
            Assert.Equal(status, (await console.ChangeAsync(HttpMethod.Post, "topics/big/copies", new(0, 0, topic), ConsoleJson.Default.RecordCopy)).Status);
        Assert.Equal(value, await (await console.SendAsync("/api/topics/big/records/0/1/value")).Content.ReadAsStringAsync());
    }
}
