using System.Net;
using System.Net.Sockets;
using System.Text;
using Barnabas.ObjectStores;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Transfers over a loopback connection whose server advances a manual clock.</summary>
public sealed class StallHandlerTests : IDisposable
{
    private const int MiB = 1024 * 1024;

    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly HttpClient _client;

    public StallHandlerTests()
    {
        _listener.Server.ReceiveBufferSize = 64 * 1024;
        _listener.Start();
        _client = new(new StallHandler(new() { UseProxy = false }, _time) { IsStreamed = _ => true })
        {
            BaseAddress = new($"http://{_listener.LocalEndpoint}"),
        };
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _client.Dispose();
        _listener.Dispose();
    }

    [Fact]
    public async Task A_download_continues_while_bytes_arrive_and_fails_when_they_stop()
    {
        var sending = _client.GetAsync("/", HttpCompletionOption.ResponseHeadersRead, Token);
        using var server = await _listener.AcceptSocketAsync(Token);
        await RespondAsync(server, contentLength: 100);
        using var response = await sending;
        var body = await response.Content.ReadAsStreamAsync(Token);

        for (var i = 0; i < 20; i++)
        {
            var reading = body.ReadAsync(new byte[1], Token);
            _time.Advance(TimeSpan.FromSeconds(59));
            await server.SendAsync(new byte[1], Token);
            Assert.Equal(1, await reading);
        }

        var stalled = body.ReadAsync(new byte[1], Token).AsTask();
        _time.Advance(TimeSpan.FromSeconds(60));
        await Assert.ThrowsAsync<StalledException>(() => stalled);
    }

    // A default send buffer would accept the last megabytes long before the server reads them.
    [Fact]
    public async Task An_upload_of_16_KiB_per_second_is_not_cancelled()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the sizes of socket buffers differ");
        var sending = _client.PutAsync("/", new ByteArrayContent(new byte[5 * MiB]), Token);
        using var server = await _listener.AcceptSocketAsync(Token);

        await ReceiveAsync(server, 5 * MiB, TimeSpan.FromSeconds(1));
        await RespondAsync(server, contentLength: 0);

        using var response = await sending;
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task After_a_proxy_has_absorbed_an_upload_the_next_one_waits_longer()
    {
        var first = _client.PutAsync("/", new ByteArrayContent(new byte[MiB]), Token);
        using var proxy = await _listener.AcceptSocketAsync(Token);
        await ReceiveAsync(proxy, MiB, TimeSpan.Zero);
        _time.Advance(TimeSpan.FromSeconds(100));
        await Assert.ThrowsAsync<StalledException>(() => first);

        var second = _client.PutAsync("/", new ByteArrayContent(new byte[MiB]), Token);
        using var server = await _listener.AcceptSocketAsync(Token);
        await ReceiveAsync(server, MiB, TimeSpan.Zero);
        _time.Advance(TimeSpan.FromSeconds(100));
        await RespondAsync(server, contentLength: 0);

        using var response = await second;
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    private static async Task RespondAsync(Socket server, int contentLength) =>
        await server.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {contentLength}\r\n\r\n"), Token);

    // The body consists of zeros, which the headers do not contain.
    private async Task ReceiveAsync(Socket server, int bodyBytes, TimeSpan timePerBuffer)
    {
        var buffer = new byte[16 * 1024];
        while (bodyBytes > 0)
        {
            var count = await server.ReceiveAsync(buffer, Token);
            Assert.NotEqual(0, count);
            bodyBytes -= buffer.AsSpan(0, count).Count((byte)0);
            _time.Advance(timePerBuffer * count / buffer.Length);
        }
    }
}
