using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Node;

/// <summary>KIP-402: clients that exhaust a connection limit do not lock out other nodes.</summary>
public sealed class ProtectedListenerTests
{
    private const int Clients = 9092;
    private const int Controller = 9093;
    private const int Internal = 9094;

    [Theory]
    [InlineData("max.connections", 5)]
    [InlineData("max.connections.per.ip", 2)]
    public async Task Inter_node_listeners_accept_connections_when_clients_have_reached_the_connection_limit(string key, int connectionsPerListener)
    {
        await using var broker = await StartAsync(key, "2", TimeProvider.System);

        await AssertServedAsync(
            broker,
            [Clients, Clients, .. Enumerable.Repeat(Internal, connectionsPerListener), .. Enumerable.Repeat(Controller, connectionsPerListener)]
        );
    }

    [Fact]
    public async Task Connections_of_other_nodes_do_not_count_toward_the_creation_rate()
    {
        // The clock does not advance, so a throttled connection would never be served.
        var time = new ManualTimeProvider(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await using var broker = await StartAsync("max.connection.creation.rate", "1", time);

        await AssertServedAsync(broker, [.. Enumerable.Repeat(Internal, 30), .. Enumerable.Repeat(Controller, 30), Clients]);
    }

    private static async Task AssertServedAsync(TestBroker broker, int[] ports)
    {
        List<RawClient> open = [];
        foreach (var port in ports)
        {
            open.Add(await RawClient.ConnectAsync(broker, port));
            Assert.Equal(ErrorCode.None, (await open[^1].CallAsync(new ApiVersionsRequest(), 0)).ErrorCode);
        }
        foreach (var client in open)
            await client.DisposeAsync();
    }

    private static Task<TestBroker> StartAsync(string key, string value, TimeProvider time) =>
        TestBroker.StartAsync(
            TestBrokerOptions.Default with
            {
                InMemory = true,
                Time = time,
                Properties = new Dictionary<string, string>
                {
                    ["listeners"] = $"PLAINTEXT://localhost:{Clients},CONTROLLER://localhost:{Controller},INTERNAL://localhost:{Internal}",
                    ["advertised.listeners"] = $"PLAINTEXT://localhost:{Clients},INTERNAL://localhost:{Internal}",
                    ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT",
                    ["inter.broker.listener.name"] = "INTERNAL",
                    [key] = value,
                },
            }
        );
}
