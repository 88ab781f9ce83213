using System.Diagnostics;
using Barnabas.Protocol;

namespace Barnabas.Operations.Tests.Support;

/// <summary>Waits for conditions of a cluster in which nodes stop and start.</summary>
internal static class Eventually
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Polls until <paramref name="findProblem"/> returns null. A failed request counts as a problem; a timeout reports the last one.</summary>
    public static Task NoProblemAsync(Func<Task<string?>> findProblem) => NoProblemAsync(findProblem, Timeout);

    public static async Task NoProblemAsync(Func<Task<string?>> findProblem, TimeSpan timeout)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            string? problem;
            try
            {
                problem = await findProblem();
            }
            catch (KafkaException exception)
            {
                problem = $"{exception.ErrorCode}: {exception.Message}";
            }
            if (problem is null)
                return;
            Assert.True(Stopwatch.GetElapsedTime(started) < timeout, $"After {timeout.TotalSeconds} s: {problem}");
            await Task.Delay(PollInterval, TestContext.Current.CancellationToken);
        }
    }

    public static Task TrueAsync(Func<bool> condition, string problem) => NoProblemAsync(() => Task.FromResult(condition() ? null : problem));

    /// <summary>Retries an idempotent request until it succeeds.</summary>
    public static Task SucceedsAsync(Func<Task> request) =>
        NoProblemAsync(async () =>
        {
            await request();
            return null;
        });

    public static async Task<T> ResultAsync<T>(Func<Task<T>> request)
    {
        T result = default!;
        await SucceedsAsync(async () => result = await request());
        return result;
    }
}
