using Barnabas.Testing;
using Barnabas.Transport.Server;

namespace Barnabas.Transport.Tests.Server;

public sealed class RequestMemoryTests
{
    private const int Limit = 1_000_000;
    private const int RequestBytes = 700_000;

    private readonly RequestMemory _memory = new(Limit);

    private ServerOptions Options =>
        new()
        {
            MaxRequestBytes = Limit,
            MaxIdle = TimeSpan.Zero,
            RequestMemory = _memory,
        };

    [Fact]
    public async Task At_most_one_request_may_exceed_the_memory_limit_and_waiters_are_served_in_order()
    {
        object first = new(),
            second = new(),
            third = new(),
            fourth = new();
        await _memory.ReserveAsync(first, RequestBytes, default);
        await _memory.ReserveAsync(second, RequestBytes, default);
        using var cancellation = new CancellationTokenSource();
        var (cancelled, last) = (_memory.ReserveAsync(third, RequestBytes, cancellation.Token), _memory.ReserveAsync(fourth, 1, default));

        await _memory.ReserveAsync(second, 100, default);
        _memory.EndRequest(second);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.Equal((true, 2 * RequestBytes + 100), (_memory.HasWaiters, _memory.ReservedBytes));

        _memory.Release(RequestBytes + 100);
        await last;
        Assert.Equal((false, RequestBytes + 1), (_memory.HasWaiters, _memory.ReservedBytes));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Large_requests_wait_at_the_limit_while_small_ones_are_served(bool sockets)
    {
        await using var server = await ServerFixture.StartAsync(sockets, Options);
        var peak = 0L;
        server.Handler.Entering = _ => Volatile.Write(ref peak, Math.Max(Volatile.Read(ref peak), _memory.ReservedBytes));
        var peers = Task.WhenAll(Enumerable.Range(0, 20).Select(seed => ExchangeAsync(server, seed)));
        await Wait.UntilAsync(() => _memory.HasWaiters);

        await using var small = await server.ConnectAsync();
        await ServerFixture.SendAsync(small, ServerFixture.Frame(1));
        await ServerFixture.AssertNextAsync(small, 1);
        Assert.InRange(_memory.ReservedBytes, 1, Limit + RequestBytes + 4);

        server.Handler.Release();
        await peers;
        Assert.InRange(peak, 1, Limit + RequestBytes + 4);
        await Wait.UntilAsync(() => _memory.ReservedBytes == 0);
    }

    [Fact]
    public async Task Connections_with_stalled_requests_are_closed_only_if_other_requests_are_waiting_for_memory()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        await using var server = await ServerFixture.StartAsync(sockets: false, Options, time: time);
        server.Handler.Release();
        await using var first = await StallAsync(server);
        await using var second = await StallAsync(server);
        time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(2, server.Listener.ConnectionCount);

        var waiting = ExchangeAsync(server, 1);
        await Wait.UntilAsync(() => _memory.HasWaiters);
        time.Advance(TimeSpan.FromSeconds(10));

        Assert.Contains("has stalled", await server.NextCloseReasonAsync(), StringComparison.Ordinal);
        await waiting;
        await Wait.UntilAsync(() => _memory.ReservedBytes == 0);
    }

    [Fact]
    public async Task The_stall_timeout_of_a_request_does_not_restart_after_a_wait_for_memory()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        await using var server = await ServerFixture.StartAsync(sockets: false, Options, time: time);
        await _memory.ReserveAsync(this, Limit + 1, default);
        await using var peer = await server.ConnectAsync();
        var sending = ServerFixture.SendAsync(peer, ServerFixture.Frame(new byte[RequestBytes])[..^1]);
        await Wait.UntilAsync(() => _memory.HasWaiters);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(1, server.Listener.ConnectionCount);

        _memory.Release(Limit + 1);
        await sending;
        await Wait.UntilAsync(() => _memory.ReservedBytes >= RequestBytes);
        var waiting = _memory.ReserveAsync(new object(), RequestBytes, default);
        // Stays below the 30-second timeout.
        for (var seconds = 0; seconds < 25 && !waiting.IsCompleted; seconds++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await Task.WhenAny(waiting, Task.Delay(200));
        }

        Assert.Contains("has stalled", await server.NextCloseReasonAsync(), StringComparison.Ordinal);
        await waiting;
    }

    [Fact]
    public async Task A_partly_received_request_reserves_enough_memory_to_complete()
    {
        await using var server = await ServerFixture.StartAsync(sockets: false, Options);
        await using var peer = await server.ConnectAsync();

        await ServerFixture.SendAsync(peer, ServerFixture.Frame(new byte[RequestBytes])[..100_000]);

        await Wait.UntilAsync(() => _memory.ReservedBytes > 0);
        Assert.Equal(RequestBytes + sizeof(int), _memory.ReservedBytes);
    }

    [Fact]
    public async Task Memory_is_released_when_a_peer_closes_in_the_middle_of_a_request()
    {
        await using var server = await ServerFixture.StartAsync(sockets: false, Options);
        var peer = await StallAsync(server);

        await peer.DisposeAsync();

        await server.NextCloseReasonAsync();
        Assert.Equal(0, _memory.ReservedBytes);
    }

    private async Task<ITransportConnection> StallAsync(ServerFixture server)
    {
        var (peer, before) = (await server.ConnectAsync(), _memory.ReservedBytes);
        await ServerFixture.SendAsync(peer, ServerFixture.Frame(new byte[RequestBytes])[..^1]);
        await Wait.UntilAsync(() => _memory.ReservedBytes >= before + RequestBytes);
        return peer;
    }

    // Pipelines large and small requests. The handler holds the large ones until it is released.
    private static async Task ExchangeAsync(ServerFixture server, int seed)
    {
        var large = new byte[RequestBytes];
        new Random(seed).NextBytes(large);
        large[0] = (byte)'w';
        byte[][] bodies = [large, [1], large[..100_000], large];
        await using var peer = await server.ConnectAsync();
        var sending = ServerFixture.SendAsync(peer, [.. bodies.Select(ServerFixture.Frame)]);
        foreach (var body in bodies)
            await ServerFixture.AssertNextAsync(peer, body);
        await sending;
    }
}
