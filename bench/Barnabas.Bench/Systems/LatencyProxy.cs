using System.Net;
using System.Net.Sockets;

namespace Barnabas.Bench.Systems;

/// <summary>Forwards loopback connections, and delays the start of each response.</summary>
internal sealed class LatencyProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _connections = [];
    private readonly Task _accepting;

    public LatencyProxy(int serverPort, TimeSpan latency)
    {
        _listener.Start();
        _accepting = AcceptAsync(serverPort, latency, _stopping.Token);
    }

    public EndPoint Address => _listener.LocalEndpoint;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAny(_accepting);
        await Task.WhenAny(Task.WhenAll(_connections));
        _listener.Dispose();
        _stopping.Dispose();
    }

    private async Task AcceptAsync(int serverPort, TimeSpan latency, CancellationToken token)
    {
        while (true)
            _connections.Add(ForwardAsync(await _listener.AcceptSocketAsync(token), serverPort, latency, token));
    }

    // Ends when either side closes or fails.
    private static async Task ForwardAsync(Socket accepted, int serverPort, TimeSpan latency, CancellationToken token)
    {
        using var client = accepted;
        using var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, serverPort, token);
        var hasRequest = 0;
        await Task.WhenAny(CopyAsync(client, server), CopyAsync(server, client));

        async Task CopyAsync(Socket from, Socket to)
        {
            var buffer = new byte[64 << 10];
            while (await from.ReceiveAsync(buffer, token) is > 0 and var length)
            {
                if (Interlocked.Exchange(ref hasRequest, from == client ? 1 : 0) == 1 && from == server)
                    await Task.Delay(latency, token);
                await to.SendAsync(buffer.AsMemory(0, length), token);
            }
        }
    }
}
