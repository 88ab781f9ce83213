using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>Reads a partition that is entirely in a directory of <c>LocalTieredStorage</c>, whose files are in the page cache.</summary>
internal sealed class TieredDirectoryReadRow : IRow
{
    public string Name => "tiered/read/directory";

    public IReadOnlyList<Figure> Figures { get; } = [new("throughput", "MB/s", Goal.Min(1.5)), new("broker CPU", "s/GB", Goal.Max(0.4))];

    public bool NeedsOwnBroker => true;

    public async Task RunAsync(RowContext context)
    {
        var jar = Path.Combine(context.Options.Peers, "kafka-suites", "libs", "kafka-storage-4.3.1-test.jar");
        if (!File.Exists(jar))
            throw new RowSkippedException($"{jar} is missing: BARNABAS_PEERS must contain Apache Kafka's test jars");
        using var remote = new ScratchDirectory(context.Options.WorkFolder, "remote");
        await using var broker = await context.PrepareBrokerAsync([
            .. TieredTopics.BrokerSettings,
            "remote.log.storage.system.enable=true",
            "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
            $"rsm.config.dir={remote.PathOf("store")}",
        ]);
        broker.ClassPath = jar;
        await broker.RunAsync(context.Cancellation);
        var records = context.Options.Scale(1_000_000);
        var topic = await TieredTopics.FillAsync(context, broker, records);

        await SteadyRun.MeasureAsync(context, broker, async pass =>
        {
            var cpu = broker.CpuSeconds;
            var result = await new Kbench(pass.Options, broker.Bootstrap).ConsumeAsync(topic, records, pass.Cancellation);
            cpu = broker.CpuSeconds - cpu;
            pass.Report(Figures[0].Name, records * (TieredTopics.RecordBytes / 1e6) / result.Seconds);
            pass.Report(Figures[1].Name, cpu / (records * (TieredTopics.RecordBytes / 1e9)));
            return cpu / records;
        });
    }
}
