using Barnabas.Configuration.Brokers;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Sockets;

namespace Barnabas.Server;

/// <summary>
/// Builds a node's socket options. Unset keys use the OS defaults, because Kafka's (100 KiB buffers, a backlog of 50) limit throughput on fast or high-latency
/// links.
/// </summary>
internal static class NodeSockets
{
    public static SocketOptions Of(BrokerConfig config)
    {
        var options = new SocketOptions
        {
            ReceiveBufferBytes = Given(config, "socket.receive.buffer.bytes"),
            SendBufferBytes = Given(config, "socket.send.buffer.bytes"),
            IsWildcardDualStack = true,
            // The runtime aborts if it has no descriptor to start a thread or load a library.
            DescriptorLimit = UnixFiles.OpenFileLimit() is { } limit ? limit - Math.Min(limit / 8, 1024) : null,
        }.WithRequestThreads();
        return Given(config, "socket.listen.backlog.size") is { } backlog ? options with { Backlog = backlog } : options;
    }

    /// <summary>Returns the configuration in which a listener without a host advertises this machine's canonical name.</summary>
    public static async Task<BrokerConfig> WithHostNameAsync(BrokerConfig config, CancellationToken cancellation) =>
        config.AdvertisedBrokerListeners.Concat(config.AdvertisedControllerListeners).Any(listener => listener.Host.Length == 0)
            ? config.WithHostName(await Of(config).Names.CanonicalNameAsync(LocalHost.Name, cancellation))
            : config;

    // -1 also selects the OS default.
    private static int? Given(BrokerConfig config, string key) =>
        config.StaticProperties.ContainsKey(key) && config.GetInt(key) is > 0 and var value ? value : null;
}
