using System.Collections.Concurrent;
using Barnabas.Transport.Server;

namespace Barnabas.Transport.Tests.Server;

/// <summary>Work that a request defers runs after its response is sent.</summary>
public sealed class AfterResponseTests
{
    [Theory, MemberData(nameof(RequestOrderTests.OverSockets), MemberType = typeof(RequestOrderTests))]
    public async Task Deferred_work_runs_after_the_response_is_sent(bool sockets)
    {
        await using var server = await ServerFixture.StartAsync(sockets);
        await using var peer = await server.ConnectAsync();
        var work = new Work(connection => connection.InFlight);
        server.Handler.Entering = work.Leave;

        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1));
        await ServerFixture.AssertNextAsync(peer, 1);

        Assert.Equal(0, await work.NextAsync());
    }

    [Fact]
    public async Task All_deferred_work_runs_even_beyond_the_inline_limit()
    {
        await using var server = await ServerFixture.StartAsync(sockets: true);
        await using var peer = await server.ConnectAsync();
        var work = new Work(_ => 1);
        server.Handler.Entering = connection =>
        {
            for (var i = 0; i < 100; i++)
                work.Leave(connection);
        };

        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1));
        await ServerFixture.AssertNextAsync(peer, 1);

        for (var i = 0; i < 100; i++)
            await work.NextAsync();
    }

    [Fact]
    public async Task Deferred_work_runs_even_if_the_request_fails()
    {
        await using var server = await ServerFixture.StartAsync(sockets: false);
        await using var peer = await server.ConnectAsync();
        var work = new Work(_ => 1);
        server.Handler.Entering = connection =>
        {
            work.Leave(connection);
            throw new FrameException("refused");
        };

        await ServerFixture.SendAsync(peer, ServerFixture.Frame(1));

        Assert.Equal("refused", await server.NextCloseReasonAsync());
        Assert.Equal(1, await work.NextAsync());
    }

    [Fact]
    public async Task Work_deferred_outside_a_request_runs_on_the_thread_pool()
    {
        var work = new Work(_ => Thread.CurrentThread.IsThreadPoolThread ? 1 : 0);
        var thread = new Thread(() => work.Leave(null!));
        thread.Start();
        Assert.Equal(1, await work.NextAsync());
    }

    private sealed class Work(Func<ServerConnection, int> look)
    {
        private readonly ConcurrentQueue<int> _seen = new();
        private readonly SemaphoreSlim _done = new(0);

        public void Leave(ServerConnection connection) =>
            AfterResponse.Run(
                new Item(() =>
                {
                    _seen.Enqueue(look(connection));
                    _done.Release();
                })
            );

        public async Task<int> NextAsync()
        {
            Assert.True(await _done.WaitAsync(ServerFixture.WaitTimeout), "the work was not done");
            Assert.True(_seen.TryDequeue(out var seen));
            return seen;
        }
    }

    private sealed class Item(Action work) : IThreadPoolWorkItem
    {
        public void Execute() => work();
    }
}
