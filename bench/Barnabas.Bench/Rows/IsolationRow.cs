using Barnabas.Bench.Load;

namespace Barnabas.Bench.Rows;

/// <summary>The produce latency of six light clients while one heavy client writes to another topic as fast as it can.</summary>
/// <param name="name">The name of the broker work that the heavy client causes.</param>
/// <param name="config">The setting of the heavy client's topic that causes it.</param>
internal sealed class IsolationRow(string name, (string Key, string Value) config) : IRow
{
    private const int Partitions = 6;
    private const int Rate = 600;

    public string Name => $"isolation/{name}";

    public IReadOnlyList<Figure> Figures { get; } = [new("p99 alone", "ms"), new("p99 with the heavy client", "ms", Goal.Max(1, 10))];

    public Task RunAsync(RowContext context) => SteadyRun.MeasureAsync(context, context.Broker, RunPassAsync);

    private async Task<double> RunPassAsync(RowContext context)
    {
        var records = Rate * context.Options.Scale(8, atLeast: 1);
        var light = await Topics.CreateAsync(context.Broker, Partitions, context.Cancellation);
        var heavy = await Topics.CreateAsync(context.Broker, 1, context.Cancellation, config);
        var cpu = context.Broker.CpuSeconds;
        context.Report(Figures[0].Name, await LatencyAsync());

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        Task load = context.Kbench.ProduceAsync(heavy, int.MaxValue, stop.Token, "--payload", "text", "--buffered", "2000");
        try
        {
            while (!load.IsCompleted && await Topics.CountAsync(context.Broker, heavy, 1, context.Cancellation) == 0)
                await Task.Delay(TimeSpan.FromMilliseconds(100), context.Cancellation);
            var latency = await LatencyAsync();
            if (load.IsCompleted)
                throw new BenchException($"The heavy client exited early: {load.Exception?.InnerException?.Message}");
            context.Report(Figures[1].Name, latency);
        }
        finally
        {
            await stop.CancelAsync();
            await load.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        cpu = context.Broker.CpuSeconds - cpu;
        var written = (2 * records) + await Topics.CountAsync(context.Broker, heavy, 1, context.Cancellation);
        await Topics.VerifyAsync(context.Broker, light, Partitions, 2 * records, context.Cancellation);
        foreach (var topic in (string[])[light, heavy])
            await Topics.DeleteAsync(context.Broker, topic, context.Cancellation);
        return cpu / written;

        async Task<double> LatencyAsync() =>
            (await context.Kbench.ProduceAsync(light, records, context.Cancellation, "--rate", $"{Rate}", "--concurrency", "6")).P99;
    }
}
