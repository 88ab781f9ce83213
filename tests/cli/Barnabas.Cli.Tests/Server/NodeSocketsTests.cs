using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Transport.Sockets;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Tests for mapping broker configuration to socket options.</summary>
public sealed class NodeSocketsTests
{
    [Fact]
    public void Unset_socket_options_use_the_OS_defaults() => Assert.Equal(Values(new SocketOptions()), Values(Of()));

    [Fact]
    public void Configured_socket_options_are_applied() =>
        Assert.Equal(
            (102_400, 1_048_576, 50),
            Values(Of(("socket.receive.buffer.bytes", "102400"), ("socket.send.buffer.bytes", "1048576"), ("socket.listen.backlog.size", "50")))
        );

    [Fact]
    public void A_buffer_size_of_minus_one_uses_the_OS_default() =>
        Assert.Equal(Values(new SocketOptions()), Values(Of(("socket.receive.buffer.bytes", "-1"), ("socket.send.buffer.bytes", "-1"))));

    private static (int?, int?, int) Values(SocketOptions options) => (options.ReceiveBufferBytes, options.SendBufferBytes, options.Backlog);

    private static SocketOptions Of(params (string Key, string Value)[] more) =>
        NodeSockets.Of(
            BrokerConfig.Create(
                new Dictionary<string, string>(more.Select(one => KeyValuePair.Create(one.Key, one.Value)))
                {
                    ["process.roles"] = "broker,controller",
                    ["node.id"] = "1",
                    ["controller.quorum.bootstrap.servers"] = "localhost:9093",
                    ["listeners"] = "PLAINTEXT://:9092,CONTROLLER://:9093",
                    ["controller.listener.names"] = "CONTROLLER",
                }
            )
        );
}
