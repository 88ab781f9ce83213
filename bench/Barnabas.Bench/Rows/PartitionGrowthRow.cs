using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>Measures the cost per partition by producing the same records to between 1 and 1,000 partitions.</summary>
internal sealed class PartitionGrowthRow : IRow
{
    private static readonly int[] Steps = [1, 10, 100, 1000];

    public string Name => "growth/partitions";

    public IReadOnlyList<Figure> Figures { get; } = [.. Steps.Select(step => new Figure(At(step), "s/million records"))];

    public bool NeedsOwnBroker => true;

    public async Task RunAsync(RowContext context)
    {
        await using var broker = await context.StartBrokerAsync(SteadyRun.BrokerSettings);
        foreach (var step in Steps)
            await SteadyRun.MeasureAsync(context, broker, pass => RunPassAsync(pass, broker, step), $"{step} partitions");
    }

    private static async Task<double> RunPassAsync(RowContext context, BrokerProcess broker, int partitions)
    {
        var records = context.Options.Scale(250_000, 1000);
        var topic = await Topics.CreateAsync(broker, partitions, context.Cancellation);
        var kbench = new Kbench(context.Options, broker.Bootstrap);
        await Topics.AwaitReadyAsync(broker, topic, partitions, context.Cancellation);
        var cpu = broker.CpuSeconds;
        await kbench.ProduceAsync(
            topic,
            records,
            context.Cancellation,
            "--record-size",
            "1024",
            "--key-size",
            "8",
            "--linger",
            "5ms",
            "--batch-bytes",
            "262144"
        );
        cpu = broker.CpuSeconds - cpu;
        await Topics.VerifyAsync(broker, topic, partitions, records, context.Cancellation);
        await Topics.DeleteAsync(broker, topic, context.Cancellation);
        context.Report(At(partitions), cpu / (records / 1e6));
        return cpu / records;
    }

    private static string At(int partitions) => $"broker CPU at {partitions} partitions";
}
