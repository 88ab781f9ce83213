using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Barnabas.Transport.Memory;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Transport.Tests.Tls;

/// <summary>Connects TLS clients and servers in memory.</summary>
internal static class TlsPeers
{
    public static readonly (string, string) Required = ("ssl.client.auth", "required");

    /// <summary>Creates a context from <c>ssl.</c> keys and JVM system properties.</summary>
    public static TlsContext Context((string Key, string Value)[] values, TimeProvider? time = null)
    {
        return new(new TlsSettings(Get, new JavaTlsProperties(Get)), time ?? TimeProvider.System, NullLogger.Instance);

        string? Get(string key) => values.LastOrDefault(value => value.Key == key).Value;
    }

    /// <summary>Exchanges a byte in each direction and returns the client's subject as the server sees it, or the errors of both sides.</summary>
    public static async Task<string> ExchangeAsync(TlsContext server, TlsContext client)
    {
        var memory = new MemoryTransport(TimeProvider.System);
        await using var listener = await new TlsTransport(memory, server, NullLogger.Instance).ListenAsync("localhost", 9093);
        var results = await Task.WhenAll(ReportAsync("server", ServeAsync()), ReportAsync("client", RequestAsync()));
        return string.Concat(results);

        async Task<string> ServeAsync()
        {
            await using var connection = await listener.AcceptAsync(default);
            if (await connection.ReceiveAsync(new byte[1], default) == 0)
                return "closed; ";
            await connection.SendAsync([new byte[1]], default);
            return connection.PeerCertificate?.Subject ?? "anonymous";
        }

        async Task<string> RequestAsync()
        {
            await using var connection = await new TlsTransport(memory, client, NullLogger.Instance).ConnectAsync("localhost", 9093, default);
            await connection.SendAsync([new byte[1]], default);
            return await connection.ReceiveAsync(new byte[1], default) == 1 ? "" : "closed; ";
        }
    }

    private static async Task<string> ReportAsync(string side, Task<string> exchange)
    {
        try
        {
            return await exchange;
        }
        catch (TransportException e)
        {
            return $"{side}: {e.Message} ({e.GetBaseException().Message}); ";
        }
    }
}

/// <summary>An HTTP server on a free loopback port that records the requested paths.</summary>
internal sealed class DownloadServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public DownloadServer()
    {
        _listener.Start();
        _ = ServeAsync();
    }

    public ConcurrentQueue<string> Requests { get; } = new();

    public Func<string, Task<byte[]>> Respond { get; set; } = _ => Task.FromResult<byte[]>([]);

    public string Url(string path) => $"http://{_listener.LocalEndpoint}/{path}";

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync()
    {
        while (true)
            _ = RespondAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task RespondAsync(TcpClient client)
    {
        using (client)
        {
            var request = new byte[4096];
            var path = Encoding.ASCII.GetString(request, 0, await client.GetStream().ReadAsync(request)).Split(' ')[1][1..];
            Requests.Enqueue(path);
            var body = await Respond(path);
            await client.GetStream().WriteAsync((byte[])[.. Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n"), .. body]);
        }
    }
}
