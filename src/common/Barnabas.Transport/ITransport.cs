using System.Net.Sockets;

namespace Barnabas.Transport;

/// <summary>Connects to peers by host and port, over sockets or in memory. Implementations are thread-safe.</summary>
public interface ITransport
{
    /// <summary>Starts listening.</summary>
    /// <param name="host">A name or address to bind; empty binds every address of the machine.</param>
    /// <param name="port">The port; 0 takes a free one, see <see cref="ITransportListener.LocalEndPoint"/>.</param>
    /// <exception cref="TransportException">The address cannot be resolved or is taken.</exception>
    ValueTask<ITransportListener> ListenAsync(string host, int port);

    /// <summary>
    /// Like <see cref="ListenAsync"/>, but the port refuses connections until <see cref="ITransportListener.Listen"/> is called.
    /// A transport that cannot separate the two steps listens immediately.
    /// </summary>
    /// <exception cref="TransportException">The address cannot be resolved or is taken.</exception>
    ValueTask<ITransportListener> ReserveAsync(string host, int port) => ListenAsync(host, port);

    /// <summary>Opens a connection.</summary>
    /// <param name="host">A name or address; every address of the name is tried.</param>
    /// <param name="port">The port.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    /// <exception cref="TransportException">The connection fails.</exception>
    ValueTask<ITransportConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken);

    /// <summary>Returns a transport that uses the given socket buffer sizes in bytes. A transport without socket buffers returns itself.</summary>
    /// <param name="receiveBytes">The size of receive buffers; null leaves it as it is.</param>
    /// <param name="sendBytes">The size of send buffers; null leaves it as it is.</param>
    ITransport WithBuffers(int? receiveBytes, int? sendBytes) => this;

    /// <summary>Returns a transport that connects only to addresses of one family. A transport that resolves no names returns itself.</summary>
    internal ITransport WithAddressFamily(AddressFamily family) => this;
}
