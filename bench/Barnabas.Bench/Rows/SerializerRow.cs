using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.SchemaRegistry;

namespace Barnabas.Bench.Rows;

/// <summary>The CPU time that a schema registry serializer and its baseline take to write and read a small and a large value, in this process.</summary>
internal sealed class SerializerRow(string format, Goal goal, Func<Codecs, int, (Codec Own, Codec Baseline)> create) : IRow
{
    private static readonly int[] Sizes = [2, 1000];
    private static readonly string[] Verbs = ["write", "read"];

    public static IEnumerable<SerializerRow> All =>
        [
            new("json", Goal.Max(1), (codecs, items) => codecs.Json(items)),
            new("avro", Goal.Max(1), (codecs, items) => codecs.GenericAvro(items)),
            new("protobuf", Goal.Max(2), (codecs, items) => codecs.Protobuf(items)),
        ];

    public string Name => "dotnet/serializers/" + format;

    public IReadOnlyList<Figure> Figures { get; } = [.. Sizes.SelectMany(items => Verbs.Select(verb => new Figure(FigureOf(verb, items), "ns/record", goal)))];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var work = context.Options.WorkFolder;
        await using var registry = await RegistryProcess.StartAsync(context.BarnabasTools, context.Broker.Bootstrap, work, context.Cancellation);
        using var own = new SchemaRegistryClient(new() { Url = registry.Url });
        using var confluent = new Confluent.SchemaRegistry.CachedSchemaRegistryClient(new Confluent.SchemaRegistry.SchemaRegistryConfig { Url = registry.Url });
        var duration = TimeSpan.FromMilliseconds(context.Options.Scale(400, atLeast: 100));
        foreach (var items in Sizes)
        {
            var codecs = create(new(own, confluent), items);
            foreach (var (side, codec) in ((Side, Codec)[])[(Side.Barnabas, codecs.Own), (Side.Kafka, codecs.Baseline)])
            {
                context.Report(side, FigureOf("write", items), await MeasureAsync(codec.WriteAsync, duration));
                context.Report(side, FigureOf("read", items), await MeasureAsync(async () => await codec.ReadAsync(), duration));
                if (!codec.IsIntact(await codec.ReadAsync()))
                    throw new BenchException($"the value with {items} items differs after it was written and read");
            }
        }
    }

    private static string FigureOf(string verb, int items) => $"CPU to {verb} {items} items";

    // The first passes include the requests to the registry and the JIT compiler's work, so the fastest one counts.
    private static async Task<double> MeasureAsync(Func<ValueTask> run, TimeSpan duration)
    {
        var fastest = double.PositiveInfinity;
        for (var pass = 0; pass < 4; pass++)
        {
            var (begin, count) = (Environment.CpuUsage.TotalTime, 0);
            while (Environment.CpuUsage.TotalTime - begin < duration)
            {
                for (var end = count + 1 + (count / 8); count < end; count++)
                    await run();
            }
            fastest = Math.Min(fastest, (Environment.CpuUsage.TotalTime - begin).TotalNanoseconds / count);
        }
        return fastest;
    }
}
