using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Tests.Support;

namespace Barnabas.Bench.Rows;

/// <summary>Searches and exports a topic in the web console. The baseline is the CPU time of the console consumer, which prints the same records.</summary>
internal sealed class ConsoleSearchRow : IRow
{
    private const int Records = 2_000_000;
    private const string Export = "CPU, export : console consumer";

    private static readonly (string Figure, string Query)[] Searches =
    [
        ("CPU, text search : console consumer", "text=overheated"),
        ("CPU, key search : console consumer", "key=sensor_1"),
        ("CPU, JSONPath search : console consumer", "path=" + Uri.EscapeDataString("$.temperature > 90")),
    ];

    public string Name => "console/search";

    public IReadOnlyList<Figure> Figures { get; } =
    [.. Searches.Select(search => new Figure(search.Figure, "s/million records", Goal.Max(2))), new(Export, "s/million records")];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var (records, port, stop) = (context.Options.Scale(Records), FreePorts.Next(), context.Cancellation);
        var topic = await SensorReadings.CreateTopicAsync(context.Broker, 1, records, stop);
        using var scratch = new ScratchDirectory(context.Options.WorkFolder, "console");
        var barnabas = Path.Combine(context.BarnabasTools.Home, "bin", "barnabas");
        string[] bootstrap = ["--bootstrap-server", context.Broker.Bootstrap];
        var baseline = await Command.RunAsync(
            "bash",
            [
                "-c",
                "exec \"$@\" > /dev/null",
                "bash",
                context.BarnabasTools.Tool("kafka-console-consumer"),
                .. bootstrap,
                .. $"--topic {topic} --partition 0 --offset earliest --max-messages {records}".Split(' '),
            ],
            stop
        );
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://localhost:{port}/api/topics/{topic}/") };
        await using (var console = ProcessGroup.Start(scratch.PathOf("out"), [barnabas, "console", .. bootstrap, "--port", $"{port}"], scratch.PathOf("logs")))
        {
            await console.AwaitAsync("the listener", RespondsAsync, TimeSpan.FromMinutes(1), stop);
            foreach (var (figure, query) in Searches)
                await MeasureAsync(figure, async () => (long)(await http.GetFromJsonAsync<JsonNode>($"records?{query}", stop))!["looked"]!);
            await MeasureAsync(Export, async () =>
            {
                using var lines = new StreamReader(await http.GetStreamAsync("file", stop));
                var count = 0L;
                while (await lines.ReadLineAsync(stop) is ['{', ..])
                    count++;
                return count;
            });

            async Task MeasureAsync(string figure, Func<Task<long>> read)
            {
                var before = ProcessTree.CpuSeconds(console.Id);
                if (await read() is var count && count != records)
                    throw new BenchException($"{figure}: {count} of {records} records were read");
                context.Report(Side.Barnabas, figure, (ProcessTree.CpuSeconds(console.Id) - before) / (records / 1e6));
                context.Report(Side.Kafka, figure, baseline.CpuSeconds / (records / 1e6));
            }
        }
        await Topics.DeleteAsync(context.Broker, topic, stop);

        async Task<bool> RespondsAsync()
        {
            try
            {
                return (await http.GetStringAsync("records?most=1", stop)).Length > 0;
            }
            catch (HttpRequestException error) when (error.StatusCode is null)
            {
                return false;
            }
        }
    }
}
