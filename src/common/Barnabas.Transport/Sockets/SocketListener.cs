using System.Net;
using System.Net.Sockets;

namespace Barnabas.Transport.Sockets;

/// <summary>A bound socket. Owned by the acceptor loop of one listener.</summary>
internal sealed class SocketListener(Socket socket, SocketOptions options, bool isListening) : ITransportListener
{
    private bool _isListening = isListening;

    public IPEndPoint LocalEndPoint { get; } = (IPEndPoint)socket.LocalEndPoint!;

    public void Listen()
    {
        if (_isListening)
            return;
        try
        {
            socket.Listen(options.Backlog);
            _isListening = true;
        }
        catch (SocketException e)
        {
            // Linux lets two sockets bind the same port as long as neither listens.
            throw new TransportException($"Socket server failed to bind to {LocalEndPoint}: {e.Message}.", e);
        }
    }

    public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Socket accepted;
            try
            {
                accepted = await socket.AcceptAsync(cancellationToken);
            }
            catch (SocketException e)
            {
                throw new TransportException($"Cannot accept on {LocalEndPoint}: {e.Message}", e);
            }
            catch (ObjectDisposedException e)
            {
                throw new TransportException($"The listener on {LocalEndPoint} is closed", e);
            }
            try
            {
                accepted.NoDelay = true;
                var isReserved = accepted.SafeHandle.DangerousGetHandle() >= options.DescriptorLimit;
                return new SocketConnection(accepted, options.RequestThreads) { UsesReservedDescriptor = isReserved };
            }
            catch (SocketException)
            {
                // The peer disconnected right after the TCP handshake.
                accepted.Dispose();
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        socket.Dispose();
        return ValueTask.CompletedTask;
    }
}
