using Barnabas.Testing;
using Barnabas.Transport.Server;

namespace Barnabas.Transport.Tests.Server;

public sealed class IdleTimeoutTests
{
    private static readonly ServerOptions Options = new() { MaxRequestBytes = 1 << 20, MaxIdle = TimeSpan.FromMinutes(10) };

    // Its response exceeds the transport's buffer, so sending it blocks until the peer reads.
    private static readonly byte[] LargeWaitingRequest = [(byte)'w', .. new byte[500_000]];

    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public async Task An_idle_connection_is_closed_and_one_with_a_waiting_request_is_not()
    {
        await using var server = await ServerFixture.StartAsync(sockets: false, Options, time: _time);
        await using var waiting = await server.ConnectAsync();
        await SendWaitingRequestAsync(server, waiting, [(byte)'w']);
        await using var idle = await server.ConnectAsync();

        await AdvanceUntilClosedAsync(server);

        Assert.Null(await ServerFixture.ReceiveFrameAsync(idle));
        server.Handler.Release();
        await ServerFixture.AssertNextAsync(waiting, (byte)'w');
    }

    [Fact]
    public async Task A_response_that_took_longer_than_the_timeout_is_delivered()
    {
        await using var server = await ServerFixture.StartAsync(sockets: false, Options, time: _time);
        await using var peer = await server.ConnectAsync();
        var connection = await SendWaitingRequestAsync(server, peer, LargeWaitingRequest);
        _time.Advance(2 * Options.MaxIdle);

        server.Handler.Release();
        await Wait.UntilAsync(() => connection.InFlight == 0);
        _time.Advance(Options.MaxIdle / 2);

        Assert.Null(connection.CloseReason);
        await ServerFixture.AssertNextAsync(peer, LargeWaitingRequest);
    }

    [Fact]
    public async Task A_connection_whose_peer_does_not_read_its_response_is_closed()
    {
        await using var server = await ServerFixture.StartAsync(sockets: false, Options, time: _time);
        await using var peer = await server.ConnectAsync();
        await SendWaitingRequestAsync(server, peer, LargeWaitingRequest);

        server.Handler.Release();

        await AdvanceUntilClosedAsync(server);
    }

    [Fact]
    public async Task A_connection_whose_reads_are_paused_behind_a_waiting_request_is_closed()
    {
        await using var server = await ServerFixture.StartAsync(sockets: false, Options, time: _time);
        await using var peer = await server.ConnectAsync();
        await ServerFixture.SendAsync(peer, ServerFixture.Frame((byte)'w'), ServerFixture.Frame((byte)'s'));
        Assert.True(await server.Handler.EnteredSignal.WaitAsync(ServerFixture.WaitTimeout));

        await AdvanceUntilClosedAsync(server);
    }

    /// <summary>Returns the server's end of the connection once it is receiving again, with the request still pending.</summary>
    private static async Task<ServerConnection> SendWaitingRequestAsync(ServerFixture server, ITransportConnection peer, byte[] request)
    {
        var entered = new TaskCompletionSource<ServerConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Handler.Entering = entered.SetResult;
        await ServerFixture.SendAsync(peer, ServerFixture.Frame(request));
        var connection = await entered.Task.WaitAsync(ServerFixture.WaitTimeout);
        await Wait.UntilAsync(() => !connection.IsIdleFor(TimeSpan.Zero));
        return connection;
    }

    private async Task AdvanceUntilClosedAsync(ServerFixture server)
    {
        await Wait.UntilAsync(() =>
        {
            _time.Advance(Options.MaxIdle);
            return !server.Handler.CloseReasons.IsEmpty;
        });
        Assert.Contains("connections.max.idle.ms", await server.NextCloseReasonAsync());
    }
}
