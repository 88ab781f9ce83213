using Barnabas.Broker.Node;
using Barnabas.Client;
using Barnabas.Client.Networking;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Node;

public sealed class ControllerNodeTests
{
    private const string ClusterId = "AAAAAAAAAAEAAAAAAAAAAg";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Metadata_survives_a_controller_failover()
    {
        var transport = new MemoryTransport(TimeProvider.System);
        var disks = Enumerable.Range(1, 3).ToDictionary(id => id, _ => new MemoryDisk(TimeProvider.System));
        var nodes = new Dictionary<int, ControllerNode>();
        foreach (var id in disks.Keys)
            nodes[id] = await StartAsync(id, transport, disks[id]);
        await using var client = new AddressClient(
            new ClientOptions { BootstrapServers = [] },
            new ClientEnvironment
            {
                Transport = transport,
                Time = TimeProvider.System,
                Random = new Random(1),
                LoggerFactory = NullLoggerFactory.Instance,
            }
        );
        try
        {
            var registered = await AskLeaderAsync(client, Registration(7), response => response.ErrorCode);
            Assert.Equal(ErrorCode.None, registered.ErrorCode);
            var first = nodes.Values.First(node => node.LeaderId is not null).LeaderId!.Value;
            await nodes[first].DisposeAsync();
            nodes.Remove(first);

            // The new leader has the same state, so it accepts a heartbeat for the earlier registration.
            var heartbeat = new BrokerHeartbeatRequest
            {
                BrokerId = 7,
                BrokerEpoch = registered.BrokerEpoch,
                CurrentMetadataOffset = registered.BrokerEpoch,
                WantFence = true,
            };
            Assert.Equal(ErrorCode.None, (await AskLeaderAsync(client, heartbeat, response => response.ErrorCode)).ErrorCode);
            nodes[first] = await StartAsync(first, transport, disks[first]);
            await WaitAsync(() => nodes.Values.Select(node => node.LeaderId).Distinct().Count() == 1 && nodes[first].LeaderId is not null);
            await WaitAsync(() => nodes.Values.Sum(node => ValueOf(node, "kafka_controller_kafkacontroller_activecontrollercount")) == 1);
            Assert.All(nodes.Values, node => Assert.Equal(3, ValueOf(node, "kafka_server_raft_metrics_number_of_voters")));
        }
        finally
        {
            foreach (var node in nodes.Values)
                await node.DisposeAsync();
        }
    }

    private static double ValueOf(ControllerNode node, string metric) => node.ReadMetrics().Single(sample => sample.Name == metric).Value;

    private static async Task<ControllerNode> StartAsync(int id, MemoryTransport transport, MemoryDisk disk)
    {
        var config = BrokerConfig.Create(
            new Dictionary<string, string>
            {
                ["process.roles"] = "controller",
                ["node.id"] = $"{id}",
                ["listeners"] = $"CONTROLLER://localhost:{9090 + id}",
                ["controller.listener.names"] = "CONTROLLER",
                ["controller.quorum.voters"] = "1@localhost:9091,2@localhost:9092,3@localhost:9093",
                ["log.dirs"] = "/data",
            }
        );
        if (!disk.DirectoryExists("/data"))
            new StorageFormatter(disk, TimeProvider.System, new Random(id), TextWriter.Null).Run(
                new StorageFormatOptions { Config = config, ClusterId = ClusterId }
            );
        return await ControllerNode.StartAsync(config, transport, disk, TimeProvider.System, new Random(id), NullLoggerFactory.Instance);
    }

    private static BrokerRegistrationRequest Registration(int id)
    {
        var request = new BrokerRegistrationRequest
        {
            BrokerId = id,
            ClusterId = ClusterId,
            IncarnationId = Uuid.Random(Random.Shared),
            LogDirs = [new Uuid(5, id)],
        };
        request.Listeners.Add(
            new()
            {
                Name = "PLAINTEXT",
                Host = "localhost",
                Port = 9999,
            }
        );
        foreach (var (name, range) in Metadata.Controller.ControllerOptions.SupportedFeaturesOf(unstable: false))
            request.Features.Add(
                new()
                {
                    Name = name,
                    MinSupportedVersion = range.Min,
                    MaxSupportedVersion = range.Max,
                }
            );
        return request;
    }

    /// <summary>Tries each controller in turn until the leader responds.</summary>
    private static async Task<TResponse> AskLeaderAsync<TResponse>(AddressClient client, IRequest<TResponse> request, Func<TResponse, ErrorCode> errorOf)
        where TResponse : IResponse, new()
    {
        using var deadline = new CancellationTokenSource(WaitTimeout);
        for (var id = 1; ; id = (id % 3) + 1)
        {
            try
            {
                var connection = await client.ConnectAsync("localhost", 9090 + id, ConnectionRole.Regular, deadline.Token);
                var response = await connection.SendAsync(request, deadline.Token);
                if (errorOf(response) != ErrorCode.NotController)
                    return response;
            }
            catch (KafkaException)
            {
                deadline.Token.ThrowIfCancellationRequested();
            }
        }
    }

    private static async Task WaitAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(WaitTimeout);
        while (!condition())
            await Task.Delay(TimeSpan.FromMilliseconds(20), deadline.Token);
    }
}
