using System.Globalization;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Client.Producer;

namespace Barnabas.Bench.Rows;

/// <summary>20 handlers drain 5 GB in total with the heap limit of a 256 MiB container. The baseline is the same program without a limit.</summary>
internal sealed class HandlerMemoryRow : IRow
{
    private const int Handlers = 20;
    private const int Partitions = 12;
    private const int Records = 250_000;
    private const int RecordBytes = 1000;
    private const long ContainerBytes = 256 * 1024 * 1024;
    private const string Throughput = "limited : unlimited";
    private const string Memory = "peak memory";

    public string Name => "dotnet/handler/memory";

    public IReadOnlyList<Figure> Figures { get; } = [new(Throughput, "MB/s", Goal.Min(0.7)), new(Memory, "MB", Goal.Max(1, ContainerBytes / 1e6))];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var records = context.Options.Scale(Records);
        var topic = await Topics.CreateAsync(context.Broker, Partitions, context.Cancellation);
        await using (var producer = new Producer<string?, byte[]>(new ProducerOptions { BootstrapServers = [context.Broker.Bootstrap] }))
        {
            var value = new byte[RecordBytes];
            for (var number = 0; number < records; number++)
                await producer.EnqueueAsync(new(topic, null, value) { Partition = number % Partitions }, context.Cancellation);
        }

        await Topics.VerifyAsync(context.Broker, topic, Partitions, records, context.Cancellation);
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "Barnabas.Bench.dll"),
            "backlog",
            context.Broker.Bootstrap,
            topic,
            $"{records}",
            $"{Handlers}",
        ];
        await DrainAsync(Side.Kafka, []);
        // In a container, the runtime limits the heap to three quarters of the memory.
        await DrainAsync(Side.Barnabas, new() { ["DOTNET_GCHeapHardLimit"] = $"{ContainerBytes * 3 / 4:X}" });
        await Topics.DeleteAsync(context.Broker, topic, context.Cancellation);

        async Task DrainAsync(Side side, Dictionary<string, string> environment)
        {
            var result = await Command.RunAsync("dotnet", arguments, context.Cancellation, environment: environment);
            var figures = Array.ConvertAll(result.Output.TrimEnd().Split(' '), text => double.Parse(text, CultureInfo.InvariantCulture));
            context.Report(side, Throughput, figures[0]);
            context.Report(side, Memory, figures[1]);
        }
    }
}
