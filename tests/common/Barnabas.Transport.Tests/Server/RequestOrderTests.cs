using Barnabas.Transport.Server;

namespace Barnabas.Transport.Tests.Server;

public sealed class RequestOrderTests
{
    public static TheoryData<bool> OverSockets => [false, true];

    [Theory, MemberData(nameof(OverSockets))]
    public async Task A_request_gets_a_response(bool sockets)
    {
        await using var server = await ServerFixture.StartAsync(sockets);
        await using var peer = await server.ConnectAsync();

        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1, 2, 3));

        await ServerFixture.AssertNextAsync(peer, 1, 2, 3);
    }

    [Theory, MemberData(nameof(OverSockets))]
    public async Task A_request_is_dispatched_after_the_earlier_ones_have_responses(bool sockets)
    {
        await using var server = await ServerFixture.StartAsync(sockets);
        server.Handler.Pipelined = first => first == 2;
        await using var peer = await server.ConnectAsync();

        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1), ServerFixture.Frame((byte)'w'), ServerFixture.Frame(2), ServerFixture.Frame(3));
        await ServerFixture.AssertNextAsync(peer, 1);
        Assert.True(await server.Handler.EnteredSignal.WaitAsync(ServerFixture.WaitTimeout));
        Assert.True(await server.Handler.EnteredSignal.WaitAsync(ServerFixture.WaitTimeout));
        Assert.Equal(new byte[] { 1, (byte)'w' }, server.Handler.Entered.ToArray());
        server.Handler.Release();

        await ServerFixture.AssertNextAsync(peer, (byte)'w');
        await ServerFixture.AssertNextAsync(peer, 2);
        await ServerFixture.AssertNextAsync(peer, 3);
    }

    [Theory, MemberData(nameof(OverSockets))]
    public async Task An_exclusive_request_waits_for_all_earlier_pipelined_requests(bool sockets)
    {
        await using var server = await ServerFixture.StartAsync(sockets);
        server.Handler.Pipelined = first => first is (byte)'w' or 2;
        await using var peer = await server.ConnectAsync();

        await ServerFixture.SendAsync(peer, ServerFixture.Frame((byte)'w'), ServerFixture.Frame(2), ServerFixture.Frame((byte)'w', 2), ServerFixture.Frame(3));
        for (var i = 0; i < 3; i++)
            Assert.True(await server.Handler.EnteredSignal.WaitAsync(ServerFixture.WaitTimeout));
        Assert.Equal(new byte[] { (byte)'w', 2, (byte)'w' }, server.Handler.Entered.ToArray());
        server.Handler.Release();

        await ServerFixture.AssertNextAsync(peer, (byte)'w');
        await ServerFixture.AssertNextAsync(peer, 2);
        await ServerFixture.AssertNextAsync(peer, (byte)'w', 2);
        await ServerFixture.AssertNextAsync(peer, 3);
    }

    [Fact]
    public async Task A_disconnect_is_detected_while_a_request_is_waiting()
    {
        await using var server = await ServerFixture.StartAsync(sockets: true);
        var peer = await server.ConnectAsync();
        await ServerFixture.SendAsync(peer, ServerFixture.Frame((byte)'w'));
        Assert.True(await server.Handler.EnteredSignal.WaitAsync(ServerFixture.WaitTimeout));

        await peer.DisposeAsync();

        Assert.Equal("the peer closed", await server.NextCloseReasonAsync());
    }

    [Theory, MemberData(nameof(OverSockets))]
    public async Task Requests_pipelined_behind_a_waiting_request_are_processed_but_their_responses_are_delayed(bool sockets)
    {
        await using var server = await ServerFixture.StartAsync(sockets);
        server.Handler.Pipelined = _ => true;
        await using var peer = await server.ConnectAsync();

        await ServerFixture.SendAsync(peer, ServerFixture.Frame((byte)'w'), ServerFixture.Frame(2), ServerFixture.Frame((byte)'n'), ServerFixture.Frame(3));
        for (var i = 0; i < 4; i++)
            Assert.True(await server.Handler.EnteredSignal.WaitAsync(ServerFixture.WaitTimeout));
        server.Handler.Release();

        await ServerFixture.AssertNextAsync(peer, (byte)'w');
        await ServerFixture.AssertNextAsync(peer, 2);
        await ServerFixture.AssertNextAsync(peer, 3);
        Assert.Equal(new byte[] { (byte)'w', 2, (byte)'n', 3 }, server.Handler.Entered.ToArray());
    }

    [Fact]
    public async Task Requests_above_the_in_flight_limit_wait_until_one_completes()
    {
        const int MaxInFlight = 256;
        await using var server = await ServerFixture.StartAsync(sockets: false);
        server.Handler.Pipelined = _ => true;
        await using var peer = await server.ConnectAsync();

        await ServerFixture.SendAsync(peer, [.. Enumerable.Range(0, MaxInFlight + 2).Select(i => ServerFixture.Frame(i == 0 ? (byte)'w' : (byte)1, (byte)i))]);
        for (var i = 0; i < MaxInFlight; i++)
            Assert.True(await server.Handler.EnteredSignal.WaitAsync(ServerFixture.WaitTimeout));
        Assert.Equal(MaxInFlight, server.Handler.Entered.Count);
        server.Handler.Release();

        for (var i = 0; i < MaxInFlight + 2; i++)
            await ServerFixture.AssertNextAsync(peer, i == 0 ? (byte)'w' : (byte)1, (byte)i);
    }

    [Theory, MemberData(nameof(OverSockets))]
    public async Task Interleaved_large_and_small_requests_arrive_intact(bool sockets)
    {
        await using var server = await ServerFixture.StartAsync(sockets, new ServerOptions { MaxRequestBytes = 64 << 20, MaxIdle = TimeSpan.FromMinutes(1) });
        await using var peer = await server.ConnectAsync();
        byte[][] bodies = [Bytes(5 << 20), [1], Bytes(30 << 20), Bytes((4 << 20) + 1), [2, 3], Bytes(100)];

        var sending = ServerFixture.SendAsync(peer, [.. bodies.Select(ServerFixture.Frame)]);

        foreach (var expected in bodies)
        {
            var received = await ServerFixture.ReceiveFrameAsync(peer);
            Assert.True(expected.AsSpan().SequenceEqual(received), $"the frame of {expected.Length} bytes was corrupted");
        }

        await sending;

        static byte[] Bytes(int length)
        {
            var bytes = new byte[length];
            new Random(length).NextBytes(bytes);
            bytes[0] = 0;
            return bytes;
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(4096)]
    public async Task Frames_of_any_size_are_reassembled_from_partial_reads(int bytesPerReceive)
    {
        await using var server = await ServerFixture.StartAsync(sockets: false);
        ((Barnabas.Transport.Memory.MemoryTransport)server.Transport).Faults.MaxBytesPerReceive = bytesPerReceive;
        await using var peer = await server.ConnectAsync();
        var random = new Random(bytesPerReceive);
        var bodies = new List<byte[]>();
        for (var i = 0; i < 40; i++)
        {
            var body = new byte[1 + random.Next(i % 8 == 0 ? 90_000 : 300)];
            random.NextBytes(body);
            body[0] = 1;
            bodies.Add(body);
        }

        var sending = ServerFixture.SendAsync(peer, [.. bodies.Select(b => ServerFixture.Frame(b))]);

        foreach (var body in bodies)
            Assert.Equal(body, await ServerFixture.ReceiveFrameAsync(peer));
        await sending;
    }

    [Fact]
    public async Task Frames_of_any_size_round_trip_over_sockets()
    {
        await using var server = await ServerFixture.StartAsync(sockets: true);
        await using var peer = await server.ConnectAsync();
        var random = new Random(4711);
        for (var i = 0; i < 60; i++)
        {
            var body = new byte[1 + random.Next(i % 5 == 0 ? 1_000_000 : 20_000)];
            random.NextBytes(body);
            body[0] = 1;
            var sending = ServerFixture.SendAsync(peer, ServerFixture.Frame(body));
            Assert.Equal(body, await ServerFixture.ReceiveFrameAsync(peer));
            await sending;
        }
    }
}
