using System.Net;
using System.Net.Sockets;

namespace Barnabas.Transport.Sockets;

/// <summary>The TCP transport. Stateless and thread-safe.</summary>
/// <param name="options">The socket settings; null for the defaults.</param>
public sealed class SocketTransport(SocketOptions? options = null) : ITransport
{
    private const int MaxBindAttempts = 10;

    private readonly SocketOptions _options = options ?? new SocketOptions();

    /// <inheritdoc/>
    public async ValueTask<ITransportListener> ListenAsync(string host, int port) => await BindAsync(host, port, listens: true);

    /// <inheritdoc/>
    public async ValueTask<ITransportListener> ReserveAsync(string host, int port) => await BindAsync(host, port, listens: false);

    /// <inheritdoc/>
    public async ValueTask<ITransportConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken)
    {
        var (socket, chosen) = await new SocketConnector(_options).ConnectAsync(host, port, cancellationToken);
        try
        {
            return chosen is null
                ? new SocketConnection(socket)
                : new SocketConnection(socket) { OnResponse = () => _options.Names.OnResponse(chosen), OnFailure = () => _options.Names.OnFailure(chosen) };
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new TransportException($"Cannot connect to {host}:{port}: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public ITransport WithBuffers(int? receiveBytes, int? sendBytes) =>
        new SocketTransport(
            _options with
            {
                ReceiveBufferBytes = receiveBytes ?? _options.ReceiveBufferBytes,
                SendBufferBytes = sendBytes ?? _options.SendBufferBytes,
            }
        );

    ITransport ITransport.WithAddressFamily(AddressFamily family) => new SocketTransport(_options with { ConnectFamily = family });

    private async ValueTask<ITransportListener> BindAsync(string host, int port, bool listens)
    {
        ArgumentNullException.ThrowIfNull(host);
        var addresses = await _options.Names.BindAddressesAsync(host, _options.IsWildcardDualStack);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return addresses is [var first, var second] ? await BindBothAsync(first, second, port, listens) : Bind(addresses[0], port, listens);
            }
            catch (SocketException e)
            {
                // The port that the system chose for one address can be in use on the other.
                if (port != 0 || e.SocketErrorCode != SocketError.AddressAlreadyInUse || attempt == MaxBindAttempts)
                    throw new TransportException($"Socket server failed to bind to {host}:{port}: {e.Message}.", e);
            }
        }
    }

    // A host can support an address family without having its loopback address, as containers often do.
    private async ValueTask<ITransportListener> BindBothAsync(IPAddress first, IPAddress second, int port, bool listens)
    {
        if (BindIfAssigned(first, port, listens) is not { } bound)
            return Bind(second, port, listens);
        try
        {
            return BindIfAssigned(second, bound.LocalEndPoint.Port, listens) is { } other ? new ListenerPair(bound, other) : bound;
        }
        catch (SocketException)
        {
            await bound.DisposeAsync();
            throw;
        }
    }

    private SocketListener? BindIfAssigned(IPAddress address, int port, bool listens)
    {
        try
        {
            return Bind(address, port, listens);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported)
        {
            return null;
        }
    }

    private SocketListener Bind(IPAddress address, int port, bool listens)
    {
        // Accepted sockets inherit the buffer sizes, which limit the window advertised in the handshake.
        var socket = _options.CreateSocket(address.AddressFamily);
        try
        {
            if (address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            // .NET already allows binding a port with lingering connections. ReuseAddress would let a second node share the port.
            socket.Bind(new IPEndPoint(address, port));
            if (listens)
                socket.Listen(_options.Backlog);
            return new SocketListener(socket, _options, listens);
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }
}
