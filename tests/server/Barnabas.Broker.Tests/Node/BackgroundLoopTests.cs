using Barnabas.Broker.Tests.Support;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Node;

public sealed class BackgroundLoopTests
{
    private readonly RecordingLogger _log = new();

    [Fact]
    public async Task A_loop_that_throws_is_logged_and_restarted_with_backoff()
    {
        var runs = 0;
        Task Loop() =>
            ++runs switch
            {
                1 => throw new InvalidOperationException("a bug"),
                2 => Task.FromCanceled(new CancellationToken(canceled: true)),
                _ => Task.CompletedTask,
            };

        await BackgroundLoop.RunAsync("fetcher", Loop, TimeProvider.System, _log, CancellationToken.None);

        Assert.Equal(3, runs);
        Assert.All(_log.Lines, line => Assert.Equal(LogLevel.Error, line.Level));
        Assert.Collection(
            _log.Warnings,
            line => Assert.Contains("fetcher failed. Restarting it in 100 ms.: System.InvalidOperationException: a bug", line, StringComparison.Ordinal),
            line => Assert.Contains("fetcher failed. Restarting it in 200 ms.", line, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Cancellation_during_the_restart_backoff_ends_the_loop()
    {
        using var stop = new CancellationTokenSource();
        var runs = 0;
        var time = new Testing.ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var running = BackgroundLoop.RunAsync("fetcher", () => throw new InvalidOperationException($"run {++runs}"), time, _log, stop.Token);

        await stop.CancelAsync();
        await running;

        Assert.Equal(1, runs);
    }
}
