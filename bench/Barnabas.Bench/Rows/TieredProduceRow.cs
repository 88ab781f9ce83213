using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>Produces to six partitions while their segments are uploaded to a directory at up to 50 MB/s. The baseline has no tiering.</summary>
internal sealed class TieredProduceRow : IRow
{
    private const int Partitions = 6;
    private const int Rate = 10_000;
    private const string Throughput = "throughput, tiered : not tiered";
    private const string Latency = "p99 at 10,000 records/s, tiered : not tiered";

    public string Name => "tiered/produce";

    public IReadOnlyList<Figure> Figures { get; } = [new(Throughput, "MB/s", Goal.Min(0.8)), new(Latency, "ms", Goal.Max(1.5))];

    public bool NeedsOwnBroker => true;

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        foreach (var side in (Side[])[Side.Kafka, Side.Barnabas])
        {
            using var remote = new ScratchDirectory(context.Options.WorkFolder, "remote");
            string[] tiering =
                side == Side.Barnabas ? [$"barnabas.tiered.storage={remote.PathOf("store")}", "remote.log.manager.copy.max.bytes.per.second=50000000"] : [];
            await using var broker = await context.StartBrokerAsync([.. TieredTopics.BrokerSettings, .. tiering]);
            (string, string)[] configs = [("remote.storage.enable", $"{side == Side.Barnabas}"), ("segment.bytes", $"{8 << 20}")];
            var topic = await Topics.CreateAsync(broker, Partitions, context.Cancellation, configs);
            var kbench = new Kbench(context.Options, broker.Bootstrap);
            var (paced, bulk) = (Rate * context.Options.Scale(20, atLeast: 6), context.Options.Scale(2_000_000));

            // Fills the first segments, so that the uploads are running.
            await kbench.ProduceAsync(topic, 6 * Rate, context.Cancellation, "--rate", $"{Rate}");
            PageCache.WriteAll();
            context.Report(side, Latency, (await kbench.ProduceAsync(topic, paced, context.Cancellation, "--rate", $"{Rate}")).P99);
            FreeMemory.Touch(context.Options.Quick ? 0 : FreeMemory.MaxRowBytes);
            context.Report(side, Throughput, (await kbench.ProduceAsync(topic, bulk, context.Cancellation)).RecordsPerSecond * TieredTopics.RecordBytes / 1e6);

            await Topics.VerifyAsync(broker, topic, Partitions, (6 * Rate) + paced + bulk, context.Cancellation);
            if (side == Side.Barnabas && Directory.GetFiles(remote.PathOf("store"), "*.log", SearchOption.AllDirectories).Length == 0)
                throw new BenchException("no segment was uploaded");
        }
    }
}
