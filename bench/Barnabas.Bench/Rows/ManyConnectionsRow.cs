using System.Diagnostics;
using System.Globalization;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>Measures the cost per connection with 10 to 5,000 connections, each producing one 100-byte record per second at staggered times.</summary>
internal sealed class ManyConnectionsRow : IRow
{
    private const int Partitions = 6;
    private const int RecordBytes = 100;
    private static readonly int[] Steps = [10, 1000, 5000];

    public string Name => "connections";

    public IReadOnlyList<Figure> Figures { get; } =
    [
        .. Steps.Select(step => new Figure(P99(step), "ms", step == Steps[^1] ? Goal.Max(0.5) : null)),
        .. Steps.Select(step => new Figure(Cpu(step), "ms/s")),
        new("memory at 5000 connections", "MB", Goal.Max(0.3)),
    ];

    public bool NeedsOwnBroker => true;

    public async Task RunAsync(RowContext context)
    {
        await using var broker = await context.StartBrokerAsync("max.connections.per.ip=10000");
        await WarmUp.RunAsync(context.Options, broker, context.Cancellation);
        foreach (var step in Steps)
            await StepAsync(context, broker, step, context.Options.Scale(step, 10));
        context.Report("memory at 5000 connections", broker.ResidentMegabytes);
    }

    private static async Task StepAsync(RowContext context, BrokerProcess broker, int step, int connections)
    {
        var written = 0L;
        var topic = await Topics.CreateAsync(broker, Partitions, context.Cancellation);
        await Topics.AwaitReadyAsync(broker, topic, Partitions, context.Cancellation);
        var requests = Enumerable.Range(0, Partitions).Select(partition => SmallProducer.Request(topic, partition, RecordBytes)).ToList();
        var producers = new List<SmallProducer>();
        try
        {
            for (var i = 0; i < connections; i++)
            {
                producers.Add(new SmallProducer(broker.Port, requests[i % Partitions]));
                await producers[i].ConnectAsync(context.Cancellation);
            }
            await SteadyRun.WarmUpAsync(context, RunPassAsync, $"{step} connections");
            await RunPassAsync(context);
            await Topics.VerifyAsync(broker, topic, Partitions, written, context.Cancellation);
        }
        finally
        {
            producers.ForEach(producer => producer.Dispose());
        }
        await Topics.DeleteAsync(broker, topic, context.Cancellation);

        async Task<double> RunPassAsync(RowContext pass)
        {
            var seconds = pass.Options.Scale(12, 2);
            var cpu = broker.CpuSeconds;
            var times = await RunAsync(producers, seconds, pass.Cancellation);
            cpu = broker.CpuSeconds - cpu;
            written += times.Length;
            pass.Report(Cpu(step), cpu * 1000 / seconds);
            Array.Sort(times);
            pass.Report(P99(step), times[(int)(times.Length * 0.99)]);
            return cpu / times.Length;
        }
    }

    private static async Task<double[]> RunAsync(List<SmallProducer> producers, int seconds, CancellationToken cancellationToken)
    {
        var begin = Stopwatch.GetTimestamp() + (Stopwatch.Frequency / 10);
        var runs = producers.Select(
            (producer, i) => producer.RunAsync(begin + (i * Stopwatch.Frequency / producers.Count), TimeSpan.FromSeconds(1), seconds, cancellationToken)
        );
        return [.. (await Task.WhenAll(runs)).SelectMany(times => times)];
    }

    private static string P99(int connections) => string.Create(CultureInfo.InvariantCulture, $"acknowledged p99 at {connections}");

    private static string Cpu(int connections) => string.Create(CultureInfo.InvariantCulture, $"broker CPU at {connections}");
}
