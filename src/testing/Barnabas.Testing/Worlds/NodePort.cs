using System.Globalization;
using Barnabas.Protocol.Threading;
using Barnabas.Transport;
using Barnabas.Transport.Sockets;

namespace Barnabas.Testing.Worlds;

/// <summary>
/// A real TCP port that proxies client connections to a node in a <see cref="World"/>. It is open while the node is listening, and also while the node is
/// powered off, so that connections hang. It is opened and closed on the world's thread.
/// </summary>
internal sealed class NodePort(WorldThread thread, int id)
{
    private const string Host = "127.0.0.1";

    // Below the ephemeral port range, so that the port is still free when a node restarts.
    private const int First = 20_000;
    private const int Count = 7_000;
    private const int Attempts = 100;
    private const int BufferBytes = 64 * 1024;

    private readonly SocketTransport _sockets = new();
    private ITransportListener? _listener;
    private int _port;

    internal string Address => string.Create(CultureInfo.InvariantCulture, $"{Host}:{_port}");

    /// <summary>The simulated process and machine that proxied connections originate from.</summary>
    internal (SimulatedProcess Process, Network.Machine Machine) Clients { get; set; }

    /// <summary>Binds a free port.</summary>
    /// <exception cref="TransportException">None was found.</exception>
    internal async Task BindAsync(Random random)
    {
        for (var attempt = 1; _listener is null; attempt++)
        {
            _port = First + random.Next(Count);
            try
            {
                _listener = await _sockets.ListenAsync(Host, _port);
            }
            catch (TransportException) when (attempt < Attempts)
            {
                // The port is in use.
            }
        }
        Accept(_listener);
    }

    /// <summary>Opens or closes the port to match the state of the node.</summary>
    internal void Follow(SimulatedNode node)
    {
        var isOpen = node.Node is not null || !node.Machine.IsUp;
        if (isOpen == _listener is not null)
            return;
        if (isOpen)
        {
            // Listening on a numeric address completes synchronously.
            _listener = _sockets.ListenAsync(Host, _port).AsTask().GetAwaiter().GetResult();
            Accept(_listener);
        }
        else
        {
            Close();
        }
    }

    internal void Close()
    {
        _ = _listener?.DisposeAsync().AsTask();
        _listener = null;
    }

    private void Accept(ITransportListener listener)
    {
        // The accept loop must not run in the context of the current simulated process.
        var process = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        _ = AcceptAsync(listener);
        SynchronizationContext.SetSynchronizationContext(process);
    }

    private async Task AcceptAsync(ITransportListener listener)
    {
        try
        {
            while (true)
                _ = ProxyAsync(await listener.AcceptAsync(default));
        }
        catch (TransportException)
        {
            // The listener was closed.
        }
    }

    private async Task ProxyAsync(ITransportConnection outside)
    {
        ITransportConnection? inside = null;
        Task[] ways = [];
        try
        {
            var (process, machine) = Clients;
            inside = await thread.RunAsync(process, async () => await machine.ConnectAsync(SimulatedCluster.HostOf(id), SimulatedCluster.ClientPort, default));
            ways = [CopyToNodeAsync(outside, inside), CopyToClientAsync(inside, outside)];
            await await Task.WhenAny(ways);
            await outside.DisposeAsync();
        }
        catch (Exception e) when (e is TransportException or ObjectDisposedException or InvalidOperationException)
        {
            outside.Abort(e.Message);
        }
        if (inside is not null)
            thread.Post(_ => inside.DisposeAsync().AsTask());
        await Task.WhenAll(ways).Ended();
    }

    private async Task CopyToNodeAsync(ITransportConnection outside, ITransportConnection inside)
    {
        var buffer = new byte[BufferBytes];
        while (await outside.ReceiveAsync(buffer, default) is > 0 and var count)
        {
            await thread.RunAsync(Clients.Process, async () =>
            {
                await inside.SendAsync([buffer.AsMemory(0, count)], default);
                return true;
            });
        }
    }

    private async Task CopyToClientAsync(ITransportConnection inside, ITransportConnection outside)
    {
        var buffer = new byte[BufferBytes];
        while (await thread.RunAsync(Clients.Process, async () => await inside.ReceiveAsync(buffer, default)) is > 0 and var count)
            await outside.SendAsync([buffer.AsMemory(0, count)], default);
    }
}
