using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>A file sink whose records are all malformed, and go to a dead letter topic. Both workers use the same broker, after a warm-up run each.</summary>
internal sealed class DeadLetterRow : IRow
{
    private const string Throughput = "dead letters";
    private const string WithContext = "dead letters with context headers";
    private const string Cpu = "CPU of the worker";

    public string Name => "connect/dead-letters";

    public IReadOnlyList<Figure> Figures { get; } =
    [new(Throughput, "records/s", Goal.Min(2)), new(WithContext, "records/s", Goal.Min(2)), new(Cpu, "s/million records")];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var (broker, cancellation) = (context.Broker, context.Cancellation);
        var records = context.Options.Scale(30_000, 3000);
        var topic = await Topics.CreateAsync(broker, 1, cancellation);
        await SensorReadings.ProduceAsync(broker, topic, 1, Enumerable.Range(0, records).Select(n => $"oven-{n};181.5"), cancellation);
        foreach (var system in (SystemUnderTest[])[context.BarnabasTools, context.KafkaTools])
        {
            await using var worker = await ConnectWorkerProcess.StartAsync(system, broker.Bootstrap, context.Options.WorkFolder, cancellation);
            await MeasureAsync(worker, hasContext: true);
            var cpu = worker.CpuSeconds;
            context.Report(system.Side, Throughput, await MeasureAsync(worker, hasContext: false));
            context.Report(system.Side, Cpu, (worker.CpuSeconds - cpu) / (records / 1e6));
            context.Report(system.Side, WithContext, await MeasureAsync(worker, hasContext: true));
        }

        await Topics.DeleteAsync(broker, topic, cancellation);

        async Task<double> MeasureAsync(ConnectWorkerProcess worker, bool hasContext)
        {
            var letters = await Topics.CreateAsync(broker, 1, cancellation);
            (string, string)[] configs =
            [
                ("connector.class", "FileStreamSink"),
                ("file", Path.Combine(broker.Folder, $"{topic}.txt")),
                ("topics", topic),
                ("errors.tolerance", "all"),
                ("errors.deadletterqueue.topic.name", letters),
                ("errors.deadletterqueue.context.headers.enable", hasContext ? "true" : "false"),
                .. SensorReadings.ConverterConfigs,
            ];
            var seconds = await Transfer.TimeAsync(
                () => worker.CreateAsync(letters, configs, cancellation),
                () => Topics.CountAsync(broker, letters, 1, cancellation),
                records,
                cancellation
            );
            await worker.DeleteAsync(letters, cancellation);
            await Topics.VerifyAsync(broker, letters, 1, records, cancellation);
            await Topics.DeleteAsync(broker, letters, cancellation);
            return records / seconds;
        }
    }
}
