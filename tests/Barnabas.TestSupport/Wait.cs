using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Barnabas.Tests.Support;

/// <summary>Polls a condition in real time. A timeout fails the test with the condition's description, or else its source text.</summary>
public static class Wait
{
    private const int MaxBackoffMs = 20;
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    public static Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string source = "") =>
        UntilAsync(source, () => Task.FromResult(condition()));

    public static Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string source = "") =>
        UntilAsync(source, condition);

    /// <param name="description">The condition in words.</param>
    /// <param name="condition">The condition.</param>
    /// <param name="details">Returns the text to add to the failure, such as the last response or the end of a log.</param>
    public static async Task UntilAsync(string description, Func<Task<bool>> condition, Func<string>? details = null)
    {
        var start = Stopwatch.GetTimestamp();
        for (var backoffMs = 1; !await condition(); backoffMs = Math.Min(2 * backoffMs, MaxBackoffMs))
        {
            if (Stopwatch.GetElapsedTime(start) >= s_timeout)
                Assert.Fail($"Timed out waiting until {description}. {details?.Invoke()}");
            await Task.Delay(TimeSpan.FromMilliseconds(backoffMs));
        }
    }
}
