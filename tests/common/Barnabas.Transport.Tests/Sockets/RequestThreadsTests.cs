using System.Net.Sockets;
using Barnabas.Transport.Sockets;
using Barnabas.Transport.Sockets.Polling;
using Barnabas.Transport.Tests.Server;

namespace Barnabas.Transport.Tests.Sockets;

public sealed class RequestThreadsTests
{
    private readonly SimulatedLoad _load = SimulatedLoad.Saturated();

    public RequestThreadsTests() => Assert.SkipUnless(RequestThreads.IsSupported, "Request threads need Linux.");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(2, false)]
    [InlineData(2, true)]
    [InlineData(32, false)]
    public async Task Blocked_handlers_do_not_stop_the_polling_of_other_connections(int processors, bool coalesces)
    {
        const int Blocked = 100;
        await using var server = await ServerFixture.StartAsync(sockets: true, threads: new(processors, coalesces ? _load.Policy : null));
        using var release = new ManualResetEventSlim();
        using var entered = new SemaphoreSlim(0);
        List<ITransportConnection> clients = [];
        for (var i = 0; i <= Blocked; i++)
        {
            clients.Add(await server.ConnectAsync());
            await EchoAsync(clients[i]);
        }
        var count = 0;
        server.Handler.Entering = _ =>
        {
            if (Interlocked.Increment(ref count) > Blocked)
                return;
            entered.Release();
            release.Wait(Token);
        };
        try
        {
            foreach (var client in clients[..Blocked])
                await ServerFixture.SendAsync(client, ServerFixture.Frame(1));
            for (var i = 0; i < Blocked; i++)
                Assert.True(await entered.WaitAsync(ServerFixture.WaitTimeout, Token), $"Only {i} handlers have started.");
            await EchoAsync(clients[Blocked]);
        }
        finally
        {
            release.Set();
        }
        foreach (var client in clients[..Blocked])
            await ServerFixture.AssertNextAsync(client, 1);
        foreach (var client in clients)
            await client.DisposeAsync();
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(9, 2)]
    [InlineData(32, 4)]
    public void Every_second_connection_is_spread_evenly_over_the_epoll_instances(int processors, int instances)
    {
        var threads = new RequestThreads(processors);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var polled = new PolledSocket(socket.SafeHandle, threads, error => error);

        var assigned = Enumerable.Range(0, 400).Select(_ => threads.Register(polled).Epoll).ToList();

        var counts = assigned.Where((_, index) => index % 2 == 0).CountBy(epoll => epoll).ToList();
        Assert.Equal(instances, counts.Count);
        Assert.All(counts, count => Assert.InRange(count.Value, (200 / instances) - 5, (200 / instances) + 5));
    }

    [Theory]
    [InlineData(8, true)]
    [InlineData(9, false)]
    public void Events_are_coalesced_only_with_one_epoll_instance(int processors, bool expected) =>
        Assert.Equal(expected, new RequestThreads(processors, _load.Policy).IsCoalescing);

    [Fact]
    public async Task No_request_is_lost_while_coalescing_starts_and_stops()
    {
        await using var server = await ServerFixture.StartAsync(sockets: true, threads: new(2, _load.Policy));
        await Task.WhenAll(Enumerable.Range(0, 8).Select(RunClientAsync));

        async Task RunClientAsync(int index)
        {
            await using var client = await server.ConnectAsync();
            for (var i = 0; i < 300; i++)
            {
                if (index == 0 && i % 20 == 0)
                    _load.Run(connections: 16, rate: 5000, idleProcessors: i % 60 == 0 ? 1 : 0);
                // The later requests of a burst can arrive while the connection is not waiting.
                var burst = 1 + ((i + index) % 3);
                for (var j = 0; j < burst; j++)
                    await ServerFixture.SendAsync(client, ServerFixture.Frame(0, (byte)i, (byte)j));
                for (var j = 0; j < burst; j++)
                    await ServerFixture.AssertNextAsync(client, 0, (byte)i, (byte)j);
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_socket_that_stays_armed_reports_its_last_data_and_the_end_of_the_stream(bool isWaiting)
    {
        await using var pair = await Pair.ConnectAsync(new(2, _load.Policy));
        var buffer = new byte[16];
        for (var i = 0; i < 3; i++)
        {
            var receiving = pair.Accepted.ReceiveAsync(buffer, Token).AsTask();
            await ServerFixture.SendAsync(pair.Client, [1]);
            Assert.Equal(1, await receiving);
        }

        var last = isWaiting ? pair.Accepted.ReceiveAsync(buffer, Token).AsTask() : null;
        await ServerFixture.SendAsync(pair.Client, [2]);
        await pair.Client.DisposeAsync();
        // Events are taken in order, so this socket's event has been taken when another socket's later event is handled.
        await pair.AwaitEarlierEventsAsync();

        Assert.Equal(1, await (last ?? pair.Accepted.ReceiveAsync(buffer, Token).AsTask()).WaitAsync(ServerFixture.WaitTimeout, Token));
        Assert.Equal(0, await pair.Accepted.ReceiveAsync(buffer, Token).AsTask().WaitAsync(ServerFixture.WaitTimeout, Token));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_receive_and_a_send_can_wait_at_the_same_time(bool coalesces)
    {
        await using var pair = await Pair.ConnectAsync(coalesces ? new(2, _load.Policy) : null);
        var bytes = new byte[8 << 20];
        new Random(1).NextBytes(bytes);
        // More segments than one write takes, some of them empty.
        ReadOnlyMemory<byte>[] segments = [.. bytes.Chunk(10_007).SelectMany(chunk => (ReadOnlyMemory<byte>[])[chunk, default])];
        Task[] sends = [pair.Accepted.SendAsync(segments, Token).AsTask(), pair.Client.SendAsync(segments, Token).AsTask()];
        var received = await Task.WhenAll(ReceiveAsync(pair.Accepted, bytes.Length), ReceiveAsync(pair.Client, bytes.Length));
        await Task.WhenAll(sends);
        Assert.All(received, one => Assert.True(one.AsSpan().SequenceEqual(bytes)));
    }

    [Fact]
    public async Task A_cancelled_receive_leaves_the_connection_usable()
    {
        await using var pair = await Pair.ConnectAsync();
        using var cancellation = new CancellationTokenSource();
        var cancelled = pair.Accepted.ReceiveAsync(new byte[1], cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        var readable = pair.Accepted.ReceiveAsync(Memory<byte>.Empty, Token).AsTask();
        Assert.False(readable.IsCompleted);
        await ServerFixture.SendAsync(pair.Client, [7]);
        Assert.Equal(0, await readable);
        Assert.Equal([7], await ReceiveAsync(pair.Accepted, 1));
    }

    [Fact]
    public async Task A_receive_is_cancelled_only_by_its_own_token()
    {
        await using var pair = await Pair.ConnectAsync();
        using CancellationTokenSource earlier = new(),
            current = new();
        var first = pair.Accepted.ReceiveAsync(new byte[2], earlier.Token).AsTask();
        await ServerFixture.SendAsync(pair.Client, [1]);
        Assert.Equal(1, await first);

        var second = pair.Accepted.ReceiveAsync(new byte[2], current.Token).AsTask();
        await earlier.CancelAsync();
        await ServerFixture.SendAsync(pair.Client, [2]);
        Assert.Equal(1, await second);

        var third = pair.Accepted.ReceiveAsync(new byte[2], current.Token).AsTask();
        await current.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => third);
    }

    [Fact]
    public async Task A_single_buffer_that_exceeds_the_socket_buffer_is_sent_whole()
    {
        await using var pair = await Pair.ConnectAsync();
        var bytes = new byte[8 << 20];
        new Random(1).NextBytes(bytes);

        var sending = pair.Accepted.SendAsync([bytes], Token).AsTask();
        var received = await ReceiveAsync(pair.Client, bytes.Length);
        await sending;

        Assert.True(received.AsSpan().SequenceEqual(bytes));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Closing_either_end_fails_a_waiting_send_and_ends_a_waiting_receive(bool isLocal)
    {
        await using var pair = await Pair.ConnectAsync();
        var receiving = pair.Accepted.ReceiveAsync(new byte[1], Token).AsTask();
        var sending = pair.Accepted.SendAsync([new byte[32 << 20]], Token).AsTask();
        (isLocal ? pair.Accepted : pair.Client).Abort("the test ends");
        await Assert.ThrowsAsync<TransportException>(() => sending);
        if (await Record.ExceptionAsync(() => receiving) is { } error)
            Assert.IsType<TransportException>(error);
        else
            Assert.Equal((false, 0), (isLocal, await receiving));
    }

    private static async Task EchoAsync(ITransportConnection client)
    {
        await ServerFixture.SendAsync(client, ServerFixture.Frame(2));
        await ServerFixture.AssertNextAsync(client, 2);
    }

    private static async Task<byte[]> ReceiveAsync(ITransportConnection connection, int length)
    {
        var bytes = new byte[length];
        await using var stream = new TransportStream(connection);
        await stream.ReadExactlyAsync(bytes, Token);
        return bytes;
    }

    private sealed record Pair(ITransportConnection Client, ITransportConnection Accepted, RequestThreads Threads) : IAsyncDisposable
    {
        public static async Task<Pair> ConnectAsync(RequestThreads? threads = null)
        {
            threads ??= RequestThreads.Shared;
            var transport = new SocketTransport(new SocketOptions { SendBufferBytes = 64 * 1024, RequestThreads = threads });
            await using var listener = await transport.ListenAsync("127.0.0.1", 0);
            return new(await transport.ConnectAsync("127.0.0.1", listener.LocalEndPoint.Port, Token), await listener.AcceptAsync(Token), threads);
        }

        public async Task AwaitEarlierEventsAsync()
        {
            await using var other = await ConnectAsync(Threads);
            var receiving = other.Accepted.ReceiveAsync(new byte[1], Token).AsTask();
            await ServerFixture.SendAsync(other.Client, [1]);
            await receiving;
        }

        public async ValueTask DisposeAsync()
        {
            await Client.DisposeAsync();
            await Accepted.DisposeAsync();
        }
    }
}
