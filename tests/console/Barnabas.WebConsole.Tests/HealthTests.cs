using System.Text.Json;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Testing;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class HealthTests
{
    [Fact]
    public async Task Overview_names_a_stopped_node_without_replicas_and_reports_a_lost_quorum()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var console = await StandaloneConsole.StartAsync(cluster.BootstrapServers, ConsoleAddress.Default);
        await console.WaitForAsync("cluster", ConsoleJson.Default.ClusterNow, now => now is { Problems: [], Gaps: DataGaps.None });
        await cluster.StopAsync(3);
        Problem[] expected = [new(ProblemKind.NodeSilent, null, null, 3), new(ProblemKind.VoterDown, null, null, 3)];
        var degraded = await console.WaitForAsync("cluster", ConsoleJson.Default.ClusterNow, now => now.Problems.SequenceEqual(expected));
        Assert.Equal((NodeState.Fenced, NodeRole.Broker | NodeRole.Controller), (degraded.Nodes[2].State, degraded.Nodes[2].Role));
        cluster.Kill(2);
        await console.WaitForAsync("cluster", ConsoleJson.Default.ClusterNow, now =>
            now.Problems is [{ Kind: ProblemKind.NoQuorum }, ..] && now.Nodes[0].State == NodeState.Online
        );
    }

    [Fact]
    public async Task Lag_is_per_topic_and_is_marked_if_a_partition_is_offline()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = cluster.BootstrapServers.Split(',') });
        NewTopic[] topics =
        [
            new()
            {
                Name = "orders",
                PartitionCount = 3,
                ReplicationFactor = 1,
            },
            new()
            {
                Name = "clicks",
                PartitionCount = 1,
                ReplicationFactor = 3,
                Configs = new Dictionary<string, string?> { ["min.insync.replicas"] = "3" },
            },
        ];
        Assert.All((await admin.CreateTopicsAsync(topics)).Values, created => Assert.True(created.IsSuccess));
        TopicPartition[] partitions = [new("orders", 0), new("orders", 1), new("orders", 2), new("clicks", 0)];
        await using (var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = cluster.BootstrapServers.Split(',') }))
        {
            foreach (var partition in partitions)
                await producer.ProduceAsync(new(partition.Topic, "key", "value") { Partition = partition.Partition });
        }
        await admin.AlterGroupOffsetsAsync("billing", partitions.ToDictionary(partition => partition, _ => new OffsetAndMetadata(0)));
        await using var console = await StandaloneConsole.StartAsync(cluster.BootstrapServers, ConsoleAddress.Default);
        await console.WaitForAsync("topics/orders", ConsoleJson.Default.TopicDetail, topic => topic.Groups is [{ Lag: 3, IsPartial: false }]);

        await cluster.StopAsync(await cluster.LeaderOfAsync("orders", 2));
        var orders = await console.WaitForAsync("topics/orders", ConsoleJson.Default.TopicDetail, topic => topic.Groups is [{ Lag: 2, IsPartial: true }]);
        Assert.True(orders.Topic is { Records: 2, IsPartial: true });
        Assert.Equal([true, true, false], orders.Partitions.Select(partition => partition.HasOffsets));
        Problem[] expected = [new(ProblemKind.NoLeader, "orders", null, 1), new(ProblemKind.UnderMinIsr, "clicks", null, 1)];
        var overview = await console.WaitForAsync("cluster", ConsoleJson.Default.ClusterNow, now => expected.All(now.Problems.Contains));
        Assert.True(overview.IsLagPartial && overview.Gaps.HasFlag(DataGaps.Offsets));
    }

    [Fact]
    public async Task The_diagram_names_each_producer_whether_or_not_it_is_idempotent()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        await using var console = await StandaloneConsole.StartAsync(cluster.BootstrapServers, ConsoleAddress.Default);
        var options = new ProducerOptions { BootstrapServers = cluster.BootstrapServers.Split(',') };
        await using var slow = new Producer<string, string>(options with { ClientId = "slow" });
        await using var flood = new Producer<string, string>(options with { ClientId = "flood", EnableIdempotence = false });
        await slow.ProduceAsync(new("orders", "key", "value"));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async _ => await flood.ProduceAsync(new("orders", "key", "value"))));
        var flow = await console.WaitForAsync("flow", ConsoleJson.Default.Flow, drawn => drawn.Clients.Count == 2);
        Assert.Equal(["flood", "slow"], flow.Places.Where(place => place.Kind == FlowKind.Producer).Select(place => place.Name));
        Assert.True(flow.Clients[0] is { Principal: "User:ANONYMOUS", Address: not null } && flow.Clients[0].PerSecond > 10 * flow.Clients[1].PerSecond);
    }

    [Fact]
    public async Task Data_is_marked_stale_while_the_broker_is_stalled()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        await using var console = await StandaloneConsole.StartAsync(cluster.BootstrapServers, ConsoleAddress.Default);
        await console.WaitForAsync("status", ConsoleJson.Default.DataStatus, status => status.Gaps == DataGaps.None);
        cluster.Pause(1);
        await console.WaitForAsync("status", ConsoleJson.Default.DataStatus, status => status.Gaps.HasFlag(DataGaps.Stale));
        cluster.Resume(1);
        await console.WaitForAsync("status", ConsoleJson.Default.DataStatus, status => status.Gaps == DataGaps.None);
    }

    [Fact]
    public async Task Overview_reports_a_blocked_connector_and_a_worker_that_disappears()
    {
        await using var console = await SecuredConsole.StartAsync();
        console.Connect.IsBlocked = true;
        var admin = await console.SignInAsync("admin");
        Assert.True(await HasProblemAsync(ProblemKind.ConnectorBlocked));
        var list = (await console.SendAsync(admin, "GET", "/api/connect/connectors?expand=info&expand=status")).Text;
        var task = JsonSerializer.Deserialize(list, ConsoleJson.Default.Connectors)![FakeConnect.Name].Status.Tasks[0];
        Assert.Equal("Cannot connect with [hidden]", task.WaitsFor);
        Assert.Equal(new RecordCounts(7, 4, 0, 2, 1, 0) { LastSkipReason = "Rejected [hidden]" }, task.Records);
        console.Connect.ClusterId = "other";
        console.Clock.Skip(TimeSpan.FromSeconds(3));
        Assert.True(await HasProblemAsync(ProblemKind.ConnectUnreachable));

        async Task<bool> HasProblemAsync(ProblemKind kind) =>
            (await console.SendAsync(admin, "GET", "/api/cluster")).Text.Contains($"{kind}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_is_told_of_hidden_offsets_and_of_the_permission_that_a_write_needs()
    {
        await using var console = await SecuredConsole.StartAsync();
        await console.AllowAsync("alice", AclOperation.Describe, ResourceType.Group, "billing");
        var alice = await console.SignInAsync("alice");
        var group = (await console.SendAsync(alice, "GET", "/api/groups/billing")).Text;
        Assert.True(JsonSerializer.Deserialize(group, ConsoleJson.Default.GroupDetail)!.MayHideOffsets);
        var diagnosis = (await console.SendAsync(alice, "GET", "/api/groups/billing/diagnosis")).Text;
        Assert.Equal("not-authorized", JsonSerializer.Deserialize(diagnosis, ConsoleJson.Default.DiagnosisReport)!.Unread[0].Code);
        Assert.DoesNotMatch("orders|no committed offsets", diagnosis);

        await console.AllowAsync("alice", AclOperation.Describe, ResourceType.Topic, "orders");
        var (status, text) = await console.SendAsync(alice, "POST", "/api/topics/orders/records", new { value = "a", form = "Text" });
        Assert.Equal((403, true), (status, text.Contains("You lack Write on the topic", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Broker_details_and_a_complete_health_check_require_cluster_ACLs()
    {
        await using var console = await SecuredConsole.StartAsync();
        var (admin, alice) = (await console.SignInAsync("admin"), await console.SignInAsync("alice"));
        var broker = JsonSerializer.Deserialize((await console.SendAsync(admin, "GET", "/api/brokers/1")).Text, ConsoleJson.Default.BrokerDetail)!;
        Assert.Contains(Assert.Single(broker.Directories!).Largest, replica => replica is { Topic: "orders", Bytes: > 0 });
        var configs = (await console.SendAsync(admin, "GET", "/api/brokers/1/configs")).Text;
        Assert.DoesNotContain("admin-pw", configs, StringComparison.Ordinal);
        Assert.Contains(JsonSerializer.Deserialize(configs, ConsoleJson.Default.BrokerConfigs)!, row =>
            row is { Name: "inter.broker.listener.name", Value: "CLIENT", Source: BrokerConfigSource.Static }
        );
        Assert.Equal(404, (await console.SendAsync(admin, "GET", "/api/brokers/x/configs")).Status);

        Assert.Equal(403, (await console.SendAsync(alice, "GET", "/api/brokers/1/configs")).Status);
        Assert.Null(JsonSerializer.Deserialize((await console.SendAsync(alice, "GET", "/api/brokers/1")).Text, ConsoleJson.Default.BrokerDetail)!.Directories);
        var overview = JsonSerializer.Deserialize((await console.SendAsync(alice, "GET", "/api/cluster")).Text, ConsoleJson.Default.ClusterNow)!;
        Assert.True(overview.Gaps.HasFlag(DataGaps.Health));
        Assert.DoesNotContain(overview.Problems, problem => problem.Kind == ProblemKind.NoQuorum);
    }
}
