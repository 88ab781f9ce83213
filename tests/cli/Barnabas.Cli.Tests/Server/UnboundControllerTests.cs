using System.Net;
using System.Net.Sockets;
using Barnabas.Broker.Node;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Tests.Server;

public sealed class UnboundControllerTests
{
    [Fact]
    public async Task A_node_serves_clients_without_binding_its_disabled_controller_listener()
    {
        // The start would fail if the node tried to bind this port.
        using var occupied = new TcpListener(IPAddress.Loopback, 0);
        occupied.Start();
        var cancellation = TestContext.Current.CancellationToken;
        var config = BrokerConfig.Create(
            PropertiesFile.Parse(
                $"""
                listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://{occupied.LocalEndpoint}
                log.dirs=/data
                barnabas.controller.listener.enable=false
                """
            )
        );

        await using var node = await BrokerNode.StartAsync(
            config,
            new SocketTransport(),
            new MemoryDisk(TimeProvider.System),
            TimeProvider.System,
            new Random(1),
            NullLoggerFactory.Instance,
            cancellation
        );

        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [$"127.0.0.1:{node.Endpoints[0].Port}"] });
        Assert.Single((await admin.DescribeClusterAsync(cancellationToken: cancellation)).Nodes);
        Assert.False(occupied.Pending());
    }
}
