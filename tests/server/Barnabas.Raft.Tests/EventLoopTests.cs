using Barnabas.Raft.Threading;

namespace Barnabas.Raft.Tests;

public sealed class EventLoopTests
{
    [Fact]
    public void Close_completes_a_loop_that_was_never_started()
    {
        using var loop = new EventLoop("test", TimeProvider.System, ownThread: true);
        loop.Post(() => { });
        loop.Close();
        Assert.True(loop.Completion.IsCompletedSuccessfully);
    }

    [Fact]
    public void An_exception_that_stops_the_loop_is_reported_to_pending_events()
    {
        using var loop = new EventLoop("test", TimeProvider.System, ownThread: false);
        List<string> told = [];
        loop.Post(() => told.Add("ran"), e => told.Add("must not fail"));
        loop.Post(() => throw new InvalidOperationException("bug"), e => told.Add($"first: {e.Message}"));
        loop.Post(() => told.Add("must not run"), e => told.Add($"second: {e.Message}"));
        loop.RunPending();
        Assert.Equal(["ran", "first: bug", "second: bug"], told);
        Assert.True(loop.Completion.IsFaulted);
        Assert.False(loop.Post(() => { }));
    }
}
