using System.Diagnostics;
using Barnabas.Bench.Load;
using Barnabas.Bench.Results;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>Warms up a broker with a row's own load until <see cref="SteadyState"/> ends the warm-up, and records the outcome in the results.</summary>
internal static class SteadyRun
{
    private static readonly TimeSpan WarmUpLimit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan MinSampleDuration = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Settings for a broker that <see cref="MeasureAsync"/> warms up. By default, the files of the warm-up's topics would be deleted a minute later, during a
    /// measurement, and could fill the disk until then.
    /// </summary>
    public static string[] BrokerSettings => ["log.segment.delete.delay.ms=1000", "log.initial.task.delay.ms=1000"];

    /// <summary>Repeats a load as a warm-up, and then runs it once more with its reports enabled.</summary>
    /// <param name="context">The row's context.</param>
    /// <param name="broker">The broker, which must have <see cref="BrokerSettings"/>.</param>
    /// <param name="pass">Runs the load once with the given context, and returns the broker's CPU seconds per operation.</param>
    /// <param name="load">The name of the load, if the row has several.</param>
    public static async Task MeasureAsync(RowContext context, IBrokers broker, Func<RowContext, Task<double>> pass, string? load = null)
    {
        await WarmUpAsync(context, pass, load);
        await Poll.UntilAsync("the deletion of the warm-up's logs", () => HasNoDeletedLogsAsync(broker), context.Cancellation);
        if (!context.Options.Quick)
        {
            PageCache.WriteAll();
            FreeMemory.Touch(FreeMemory.MaxRowBytes);
        }
        await pass(context);
    }

    /// <summary>Runs only the warm-up of <see cref="MeasureAsync"/>. With --quick, it is a single pass.</summary>
    public static async Task WarmUpAsync(RowContext context, Func<RowContext, Task<double>> pass, string? load = null)
    {
        var warmUp = context with { Options = context.Options with { IsWarmUp = true } };
        var state = new SteadyState(context.Options.Quick ? TimeSpan.Zero : WarmUpLimit);
        while (!state.IsOver)
        {
            var begin = Stopwatch.GetTimestamp();
            var costs = new List<double>();
            do costs.Add(await pass(warmUp));
            while (!context.Options.Quick && Stopwatch.GetElapsedTime(begin) < MinSampleDuration);
            state.Add(costs.Average(), Stopwatch.GetElapsedTime(begin));
        }
        var name = load is null ? context.Row!.Name : $"{context.Row!.Name}: {load}";
        context.Results.WarmUps.Add(new WarmUpResult(name, context.System.Side, context.Round, state));
    }

    private static Task<bool> HasNoDeletedLogsAsync(IBrokers broker) =>
        Task.FromResult(!broker.DataFolders.SelectMany(data => Directory.EnumerateDirectories(data, "*-delete")).Any());
}
