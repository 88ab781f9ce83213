using System.Collections.Concurrent;
using System.Reflection;
using Xunit.v3;

namespace Barnabas.Tests.Support;

/// <summary>
/// Applies a timeout to every test in the assembly. A slow test is cancelled through its context's token. If it ignores the cancellation, the run is aborted
/// with the test's name. A run that hangs after its last test is also aborted. A test that declares its own timeout is left to xUnit.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class TestLimitAttribute : BeforeAfterTestAttribute
{
    // Many tests run a whole seed range, so their duration grows with its length.
    private static readonly double s_factor = TestSeeds.Setting("BARNABAS_TIMEOUT_FACTOR") ?? Math.Max(1, TestSeeds.Factor);
    private static readonly TimeSpan s_untilCancelled = TimeSpan.FromMinutes(4) * s_factor;
    private static readonly TimeSpan s_untilEnded = s_untilCancelled + TimeSpan.FromMinutes(1);
    private static readonly ConcurrentDictionary<string, CancellationTokenSource> s_running = new();
    private static readonly Timer s_idle = new(_ => EndIdleRun());
    private static string s_last = "";

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        s_last = test.TestDisplayName;
        s_idle.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        var ended = new CancellationTokenSource();
        s_running[test.UniqueID] = ended;
        if (test.Timeout == 0)
            _ = WatchAsync(TestContext.Current, test.TestDisplayName, ended.Token);
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (s_running.TryRemove(test.UniqueID, out var ended))
            ended.Cancel();
        if (s_running.IsEmpty)
            s_idle.Change(s_untilEnded, Timeout.InfiniteTimeSpan);
    }

    // Shared fixtures, such as a real broker, are disposed after the last test, which can also hang.
    private static void EndIdleRun()
    {
        if (!s_running.IsEmpty)
            return;
        Console.Out.WriteLine($"[HANG]: no test has run since {s_last} ended {s_untilEnded} ago. A shared fixture has not shut down.");
        Environment.Exit(3);
    }

    private static async Task WatchAsync(ITestContext context, string name, CancellationToken ended)
    {
        try
        {
            // The timeout of the test.
            await Task.Delay(s_untilCancelled, ended);
            context.CancelCurrentTest();
            // The time that the test has to react to its cancellation.
            await Task.Delay(s_untilEnded - s_untilCancelled, ended);
        }
        catch (OperationCanceledException)
        {
            return;
        }

        await Console.Out.WriteLineAsync($"{name} [HANG]: has run for {s_untilEnded} and ignores its cancellation.");
        Environment.Exit(3);
    }
}
