using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Barnabas.Tests.Support;

/// <summary>Polls a condition in real time. A timeout fails the test with the condition's description, or else its source text.</summary>
public static class Wait
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    public static Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string source = "") =>
        UntilAsync(source, () => Task.FromResult(condition()));

    public static Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string source = "") =>
        UntilAsync(source, condition);

    public static async Task UntilAsync(string description, Func<Task<bool>> condition)
    {
        for (var start = Stopwatch.GetTimestamp(); !await condition(); await Task.Delay(s_pollInterval))
            Assert.True(Stopwatch.GetElapsedTime(start) < s_timeout, $"Timed out waiting until {description}.");
    }
}
