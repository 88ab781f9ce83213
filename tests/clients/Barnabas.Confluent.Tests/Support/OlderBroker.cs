using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Confluent.Tests.Support;

/// <summary>A broker behind a proxy that lowers the API versions in its ApiVersions response.</summary>
internal sealed class OlderBroker : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private TestBroker _broker = null!;
    private Task _accepting = Task.CompletedTask;

    public string BootstrapServers => $"{_listener.LocalEndpoint}";

    public static async Task<OlderBroker> StartAsync(params (ApiKey Key, short Highest)[] limits)
    {
        var older = new OlderBroker();
        older._listener.Start();
        older._broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Properties = new Dictionary<string, string>
                {
                    ["auto.create.topics.enable"] = "false",
                    ["listeners"] = "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
                    ["advertised.listeners"] = "PLAINTEXT://127.0.0.1:0",
                },
            }
        );
        older._accepting = older.AcceptAsync(limits);
        return older;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopping.Dispose();
        await _broker.DisposeAsync();
    }

    private async Task AcceptAsync((ApiKey Key, short Highest)[] limits)
    {
        var token = _stopping.Token;
        while (true)
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(token), limits, token);
    }

    private async Task ForwardAsync(TcpClient accepted, (ApiKey Key, short Highest)[] limits, CancellationToken token)
    {
        using var client = accepted;
        using var broker = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await broker.ConnectAsync(IPEndPoint.Parse(_broker.BootstrapServers), token);
        var requests = client.GetStream().CopyToAsync(broker.GetStream(), token);
        await Task.WhenAny(requests, ForwardResponsesAsync(broker.GetStream(), client.GetStream(), limits, token));
    }

    private async Task ForwardResponsesAsync(Stream broker, Stream client, (ApiKey Key, short Highest)[] limits, CancellationToken token)
    {
        var (brokerAddress, proxyAddress) = (Encode(_broker.BootstrapServers), Encode(BootstrapServers));
        var size = new byte[4];
        for (var isFirst = true; ; isFirst = false)
        {
            await broker.ReadExactlyAsync(size, token);
            var response = new byte[BinaryPrimitives.ReadInt32BigEndian(size)];
            await broker.ReadExactlyAsync(response, token);
            if (isFirst)
                LowerVersions(response, limits);
            while (response.AsSpan().IndexOf(brokerAddress) is >= 0 and var at)
                proxyAddress.CopyTo(response, at);
            await client.WriteAsync(size.Concat(response).ToArray(), token);
        }
    }

    // An ApiVersions response has a correlation ID, an error code, a one-byte count, and for each API its key, two versions and empty tags.
    private static void LowerVersions(byte[] response, (ApiKey Key, short Highest)[] limits)
    {
        for (var i = 0; i < response[6] - 1; i++)
        {
            var at = 7 + (7 * i);
            foreach (var limit in limits.Where(limit => (short)limit.Key == BinaryPrimitives.ReadInt16BigEndian(response.AsSpan(at))))
                BinaryPrimitives.WriteInt16BigEndian(response.AsSpan(at + 4), limit.Highest);
        }
    }

    // The host and port as they appear in Metadata and FindCoordinator responses.
    private static byte[] Encode(string address)
    {
        var port = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(port, IPEndPoint.Parse(address).Port);
        return [.. "127.0.0.1"u8, .. port];
    }
}
