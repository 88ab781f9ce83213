using System.Diagnostics;

namespace Barnabas.Shop.Tests;

internal static class Poll
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    /// <summary>Waits for a condition, and fails the test if it stays false.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition, string description)
    {
        for (var waited = Stopwatch.StartNew(); !await condition(); )
        {
            Assert.True(waited.Elapsed < s_timeout, $"Timed out waiting for {description}.");
            await Task.Delay(TimeSpan.FromMilliseconds(25), TestContext.Current.CancellationToken);
        }
    }

    public static Task UntilAsync(Func<bool> condition, string description) => UntilAsync(() => Task.FromResult(condition()), description);
}
