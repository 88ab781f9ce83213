using System.Net;
using System.Net.Sockets;

namespace Barnabas.Interop.Tests;

/// <summary>
/// A TCP proxy for a node's port. When cut, it closes existing connections and accepts new ones without forwarding, so that the node appears unreachable
/// instead of stopped.
/// </summary>
internal sealed class Relay : IAsyncDisposable
{
    private readonly int _port;
    private readonly int _target;
    private TcpListener _listener;
    private Task _accepting;
    private readonly HashSet<Socket> _open = [];
    private bool _isCut;

    public Relay(int port, int target)
    {
        (_port, _target) = (port, target);
        (_listener, _accepting) = Listen();
    }

    /// <summary>Stops listening, so that connections are refused as by a stopped node.</summary>
    public Task CloseAsync()
    {
        _listener.Stop();
        EndAll();
        return _accepting;
    }

    public void Open() => (_listener, _accepting) = Listen();

    public void Cut()
    {
        lock (_open)
            _isCut = true;
        EndAll();
    }

    public void Heal()
    {
        lock (_open)
            _isCut = false;
        EndAll();
    }

    public async ValueTask DisposeAsync() => await CloseAsync();

    private (TcpListener Listener, Task Accepting) Listen()
    {
        var listener = new TcpListener(IPAddress.Loopback, _port);
        listener.Start();
        return (listener, AcceptAsync(listener));
    }

    private void EndAll()
    {
        lock (_open)
        {
            foreach (var socket in _open)
                socket.Dispose();
            _open.Clear();
        }
    }

    private async Task AcceptAsync(TcpListener listener)
    {
        while (true)
        {
            try
            {
                _ = PassAsync(await listener.AcceptSocketAsync());
            }
            catch (Exception e) when (e is SocketException or InvalidOperationException)
            {
                // The listener was stopped during or between accepts.
                return;
            }
        }
    }

    private async Task PassAsync(Socket client)
    {
        client.NoDelay = true;
        Socket node;
        lock (_open)
        {
            _open.Add(client);
            if (_isCut)
                return;
            _open.Add(node = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });
        }
        try
        {
            await node.ConnectAsync(IPAddress.Loopback, _target);
            await Task.WhenAny(CopyAsync(client, node), CopyAsync(node, client));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The node refused the connection, or the relay was cut.
        }
        lock (_open)
        {
            _open.Remove(client);
            _open.Remove(node);
        }
        client.Dispose();
        node.Dispose();
    }

    private static async Task CopyAsync(Socket from, Socket to)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer) is > 0 and var read)
            {
                for (var sent = 0; sent < read; )
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent));
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // One side closed the connection.
        }
    }
}
