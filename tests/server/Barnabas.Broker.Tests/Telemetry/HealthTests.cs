using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tests.Support;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Telemetry;

public sealed class HealthTests
{
    private const int MetricsPort = 9404;

    private static readonly Dictionary<string, string> Monitored = new()
    {
        ["barnabas.metrics.listener"] = $"localhost:{MetricsPort}",
        ["broker.session.timeout.ms"] = "4000",
    };

    [Theory]
    [InlineData(2, new[] { 1, 2 }, new int[0], false, null)]
    [InlineData(2, new[] { 2 }, new int[0], false, "replicas not in the ISR: orders-0")]
    [InlineData(-1, new[] { 2 }, new int[0], false, null)]
    [InlineData(2, new[] { 2 }, new[] { 1 }, false, null)]
    [InlineData(2, new[] { 2 }, new int[0], true, null)]
    public void Broker_readiness_ignores_replicas_that_cannot_catch_up(int leader, int[] isr, int[] adding, bool isOffline, string? reason)
    {
        var image = ImageWith(leader, isr, adding, removing: []);
        TopicPartition[] online = isOffline ? [] : [new("orders", 0), new("deleted", 0)];

        Assert.Equal(reason, Readiness.OfBroker(image, 1, online));
        Assert.Equal("the controller has fenced this broker", Readiness.OfBroker(image, 2, online));
    }

    [Fact]
    public void Broker_readiness_waits_for_a_replica_that_a_reassignment_has_not_removed_yet() =>
        Assert.Equal("replicas not in the ISR: orders-0", Readiness.OfBroker(ImageWith(leader: 2, isr: [2], adding: [], removing: [1]), 1, [new("orders", 0)]));

    private static MetadataImage ImageWith(int leader, int[] isr, int[] adding, int[] removing)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        var topicId = new Uuid(7, 7);
        delta.Replay(
            new RegisterBrokerRecord
            {
                BrokerId = 1,
                BrokerEpoch = 1,
                Fenced = false,
            },
            1
        );
        delta.Replay(new TopicRecord { Name = "orders", TopicId = topicId }, 2);
        delta.Replay(
            new PartitionRecord
            {
                TopicId = topicId,
                PartitionId = 0,
                Replicas = [1, 2],
                Isr = [.. isr],
                AddingReplicas = [.. adding],
                RemovingReplicas = [.. removing],
                Leader = leader,
            },
            3
        );
        return delta.Apply(new MetadataProvenance(3, 0, 0));
    }

    [Fact]
    public async Task A_node_without_a_quorum_is_live_but_neither_ready_nor_reachable_by_clients()
    {
        await using var cluster = await BrokerCluster.StartAsync();
        var transport = cluster.Environment.Transport;
        foreach (var id in (int[])[3, 2, 1])
            await cluster.StopAsync(id);

        var starting = cluster.StartAsync(1, Monitored, NullLoggerFactory.Instance);

        await WaitForReadinessAsync(transport, "starting: waiting for the controller quorum");
        Assert.StartsWith("HTTP/1.1 200", await GetAsync(transport, "/health/live"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 503", await GetAsync(transport, "/health/ready"), StringComparison.Ordinal);
        var metrics = await GetAsync(transport, "/metrics");
        Assert.Contains("\nkafka_controller_kafkacontroller_activecontrollercount 0\n", metrics, StringComparison.Ordinal);
        Assert.Contains("\nkafka_server_kafkaserver_brokerstate 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("\nbarnabas_quorum_contact_age_seconds -1\n", metrics, StringComparison.Ordinal);
        Assert.DoesNotContain("offlinepartitionscount", metrics, StringComparison.Ordinal);
        Assert.Equal(OperatingSystem.IsLinux(), Regex.IsMatch(metrics, "\nprocess_max_fds [1-9]"));
        Assert.True((await Assert.ThrowsAsync<TransportException>(async () => await transport.ConnectAsync("localhost", 9091, default))).IsRefused);
        await Assert.ThrowsAsync<TransportException>(async () => await transport.ListenAsync("localhost", 9091));

        await Task.WhenAll(starting, cluster.StartAsync(2));
        await WaitForReadinessAsync(transport, "ready");
        await cluster.StopAsync(2);
        await WaitForReadinessAsync(transport, "no contact with the controller quorum for");
    }

    [Fact]
    public void Dashboard_queries_for_traffic_counters_select_the_broker_total_and_exclude_per_topic_series()
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!Directory.Exists(Path.Combine(root.FullName, "deploy", "monitoring")))
            root = root.Parent!;
        var dashboard = File.ReadAllText(Path.Combine(root.FullName, "deploy", "monitoring", "grafana.json"));

        var selectors = Regex.Matches(dashboard, "_(?:messagesin|bytesin|bytesout)_total({[^}]*})").Select(match => match.Groups[1].Value).ToList();

        Assert.NotEmpty(selectors);
        Assert.All(selectors, selector => Assert.Contains("topic=\\\"\\\"", selector, StringComparison.Ordinal));
    }

    private static async Task WaitForReadinessAsync(ITransport transport, string body)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (await GetAsync(transport, "/health/ready") is var response && !response.Contains($"\r\n\r\n{body}", StringComparison.Ordinal))
        {
            Assert.False(timeout.IsCancellationRequested, $"Expected '{body}', but the response is still: {response}");
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }
    }

    private static async Task<string> GetAsync(ITransport transport, string path)
    {
        var response = new StringBuilder();
        try
        {
            await using var connection = await transport.ConnectAsync("localhost", MetricsPort, default);
            await connection.SendAsync([Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")], default);
            var buffer = new byte[1024];
            while (await connection.ReceiveAsync(buffer, default) is > 0 and var count)
                response.Append(Encoding.ASCII.GetString(buffer, 0, count));
        }
        catch (TransportException error) when (error.IsRefused || response.Length > 0)
        {
            response.Append(error.Message);
        }
        return response.ToString();
    }
}
