using System.Diagnostics;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>Runs an application workload with the Java client. The load continues without interruption from the warm-up into the measurement.</summary>
/// <param name="workload">The name of a workload in <c>Clients/Workloads.java</c>.</param>
/// <param name="operation">The singular noun for the workload's operation.</param>
/// <param name="cluster">Whether to use three nodes and a topic with two replicas.</param>
internal sealed class WorkloadRow(string workload, string operation, bool cluster = false) : IRow
{
    private const int Partitions = 6;

    public string Name => cluster ? $"cluster/workload/{workload}/16KB/2-replicas" : $"workload/{workload}";

    public IReadOnlyList<Figure> Figures { get; } = [new("throughput", $"{operation}s/s", Goal.Min(1)), new("broker CPU", $"us/{operation}", Goal.Max(0.4))];

    public bool NeedsCluster => cluster;

    // The workload's 3,000 topics would slow down later rows.
    public bool NeedsOwnBroker => workload == "metadata-changes";

    public async Task RunAsync(RowContext context)
    {
        await using var dedicated = NeedsOwnBroker ? await context.StartBrokerAsync() : null;
        var broker = dedicated ?? context.Broker;
        var topic = await Topics.CreateAsync(broker, Partitions, (short)(cluster ? 2 : 1), context.Cancellation);
        using var load = new JavaWorkload(context.Options, [workload, broker.Bootstrap, topic, $"{context.Options.Scale(3000)}"]);
        await load.AwaitMoreThanAsync(0, context.Cancellation);
        await SteadyRun.WarmUpAsync(context, async pass => (await SampleAsync(pass, broker, load)).CpuSeconds);
        var (rate, cpu) = await SampleAsync(context, broker, load);
        await load.StopAndVerifyAsync(context.Cancellation);
        await Topics.DeleteAsync(broker, topic, context.Cancellation);
        context.Report("throughput", rate);
        context.Report("broker CPU", cpu * 1e6);
    }

    /// <returns>The operations per second, and the broker's CPU seconds per operation.</returns>
    private static async Task<(double Rate, double CpuSeconds)> SampleAsync(RowContext context, IBrokers broker, JavaWorkload load)
    {
        var before = await load.AwaitMoreThanAsync(0, context.Cancellation);
        var (begin, cpu) = (Stopwatch.GetTimestamp(), broker.CpuSeconds);
        await Task.Delay(TimeSpan.FromSeconds(context.Options.Scale(15)), context.Cancellation);
        var operations = await load.AwaitMoreThanAsync(before, context.Cancellation) - before;
        return (operations / Stopwatch.GetElapsedTime(begin).TotalSeconds, (broker.CpuSeconds - cpu) / operations);
    }
}
