using System.Diagnostics;
using System.Globalization;
using Barnabas.Bench.Limits;
using Barnabas.Bench.Load;

namespace Barnabas.Bench.Rows;

/// <summary>The location of the consumed records on the broker.</summary>
internal enum ConsumeFrom
{
    /// <summary>At the log end, just written by a running producer.</summary>
    Tail,

    /// <summary>In the page cache.</summary>
    Cached,

    /// <summary>On disk, evicted from the page cache.</summary>
    Disk,
}

/// <summary>Consumes 6 partitions with kbench.</summary>
internal sealed class KbenchConsumeRow(int recordBytes, ConsumeFrom from) : IRow
{
    private const int Partitions = 6;

    public string Name => $"consume/kbench/{recordBytes}B/{from.ToString().ToLowerInvariant()}";

    public IReadOnlyList<Figure> Figures { get; } =
    [
        new("throughput", "MB/s", Goal.Min(1.2), from == ConsumeFrom.Disk ? PhysicalLimit.DiskRead : PhysicalLimit.LoopbackTcp),
        new(from == ConsumeFrom.Tail ? "broker CPU, in and out" : "broker CPU", "s/GB", Goal.Max(0.5)),
    ];

    public Task RunAsync(RowContext context) => SteadyRun.MeasureAsync(context, context.Broker, RunPassAsync);

    private async Task<double> RunPassAsync(RowContext context)
    {
        var records = ProduceLoad.RecordsOf(recordBytes, context.Options);
        var topic = await Topics.CreateAsync(context.Broker, Partitions, context.Cancellation);
        var (seconds, cpu) = from == ConsumeFrom.Tail ? await TailAsync(context, topic, records) : await FilesAsync(context, topic, records);
        await Topics.VerifyAsync(context.Broker, topic, Partitions, records, context.Cancellation);
        await Topics.DeleteAsync(context.Broker, topic, context.Cancellation);
        context.Report(Figures[0].Name, records * (recordBytes / 1e6) / seconds);
        context.Report(Figures[1].Name, cpu / (records * (recordBytes / 1e9)));
        return cpu / records;
    }

    private async Task<(double Seconds, double Cpu)> FilesAsync(RowContext context, string topic, int records)
    {
        await context.Kbench.ProduceAsync(topic, records, context.Cancellation, "--record-size", Text(recordBytes));
        if (from == ConsumeFrom.Disk)
            Topics.Evict(context.Broker, topic);
        var cpu = context.Broker.CpuSeconds;
        var result = await context.Kbench.ConsumeAsync(topic, records, context.Cancellation);
        return (result.Seconds, context.Broker.CpuSeconds - cpu);
    }

    private async Task<(double Seconds, double Cpu)> TailAsync(RowContext context, string topic, int records)
    {
        var consuming = context.Kbench.ConsumeAsync(topic, records, context.Cancellation);
        // Let the consumer reach the log end before producing.
        await Task.Delay(TimeSpan.FromSeconds(1), context.Cancellation);
        var cpu = context.Broker.CpuSeconds;
        var begin = Stopwatch.GetTimestamp();
        await context.Kbench.ProduceAsync(topic, records, context.Cancellation, "--record-size", Text(recordBytes));
        await consuming;
        return (Stopwatch.GetElapsedTime(begin).TotalSeconds, context.Broker.CpuSeconds - cpu);
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
