using Barnabas.Configuration.Brokers;
using Barnabas.Transport;

namespace Barnabas.Server;

/// <summary>
/// Connects the clients in a node's process to the node's bound addresses. An advertised address may exist only outside the container or the NAT.
/// </summary>
internal sealed class OwnListenerTransport(ITransport inner, BrokerConfig config) : ITransport
{
    public ValueTask<ITransportListener> ListenAsync(string host, int port) => inner.ListenAsync(host, port);

    public ValueTask<ITransportListener> ReserveAsync(string host, int port) => inner.ReserveAsync(host, port);

    public ITransport WithBuffers(int? receiveBytes, int? sendBytes) => new OwnListenerTransport(inner.WithBuffers(receiveBytes, sendBytes), config);

    public ValueTask<ITransportConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken)
    {
        var name = config.AdvertisedBrokerListeners.FirstOrDefault(endpoint => endpoint.Host == host && endpoint.Port == port)?.ListenerName;
        return config.BrokerListeners.FirstOrDefault(endpoint => endpoint.ListenerName == name) is { Port: > 0 } bound
            ? inner.ConnectAsync(bound.Host is "" or "0.0.0.0" or "::" ? "localhost" : bound.Host, bound.Port, cancellationToken)
            : inner.ConnectAsync(host, port, cancellationToken);
    }
}
