using System.Globalization;
using Barnabas.Broker.Node;
using Barnabas.Configuration.Brokers;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Node;

/// <summary>Cluster id discovery by controllers with empty log directories.</summary>
public sealed class QuorumClusterIdTests
{
    private readonly MemoryTransport _transport = new(TimeProvider.System);

    [Fact]
    public async Task Voters_that_start_together_form_one_cluster_even_if_configured_with_different_host_names()
    {
        var nodes = await Task.WhenAll(
            StartAsync(1, "controller.quorum.voters", "1@localhost:9191,2@b:9192,3@c:9193"),
            StartAsync(2, "controller.quorum.voters", "1@a:9191,2@localhost:9192,3@c:9193"),
            StartAsync(3, "controller.quorum.voters", "1@a:9191,2@b:9192,3@localhost:9193")
        );
        Assert.Single(nodes.Select(node => node.ClusterId).Distinct());
        foreach (var node in nodes)
            await node.DisposeAsync();
    }

    [Fact]
    public async Task A_node_waits_for_its_bootstrap_controller_and_joins_that_cluster()
    {
        var second = StartAsync(2, "controller.quorum.bootstrap.servers", "localhost:9191");
        await using var first = await StartAsync(1, "controller.quorum.bootstrap.servers", "localhost:9191");
        Assert.Equal(first.ClusterId, (await second).ClusterId);
        await (await second).DisposeAsync();
    }

    private Task<ControllerNode> StartAsync(int id, string key, string servers) =>
        ControllerNode.StartAsync(
            BrokerConfig.Create(
                new Dictionary<string, string>
                {
                    ["process.roles"] = "controller",
                    ["node.id"] = id.ToString(CultureInfo.InvariantCulture),
                    ["listeners"] = $"CONTROLLER://localhost:{9190 + id}",
                    ["controller.listener.names"] = "CONTROLLER",
                    [key] = servers,
                    ["log.dirs"] = "/data",
                    ["barnabas.format.empty.directories"] = "true",
                }
            ),
            _transport,
            new MemoryDisk(TimeProvider.System),
            TimeProvider.System,
            new Random(id),
            NullLoggerFactory.Instance,
            TestContext.Current.CancellationToken
        );
}
