using System.Net;

namespace Barnabas.Transport;

/// <summary>A bound port. Only one accept may be pending; disposal fails it with <see cref="TransportException"/>.</summary>
public interface ITransportListener : IAsyncDisposable
{
    /// <summary>The address and the port in use (never 0).</summary>
    IPEndPoint LocalEndPoint { get; }

    /// <summary>Starts to queue connections on a port from <see cref="ITransport.ReserveAsync"/>. Does nothing if the port is already listening.</summary>
    /// <exception cref="TransportException">Another process has taken the port.</exception>
    void Listen() { }

    /// <summary>Waits for the next connection, which then belongs to the caller.</summary>
    /// <exception cref="TransportException">The listener is disposed.</exception>
    ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken);
}
