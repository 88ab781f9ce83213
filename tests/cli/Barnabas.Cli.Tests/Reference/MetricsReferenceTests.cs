using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Telemetry;
using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Server.Registry;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Registry;
using Barnabas.Streams;
using Barnabas.Testing;
using static Barnabas.Cli.Tests.Reference.ReferencePage;
using ClientTelemetry = Barnabas.Client.Telemetry.ClientTelemetry;

namespace Barnabas.Cli.Tests.Reference;

public sealed class MetricsReferenceTests
{
    [Fact]
    public async Task Metrics_page_matches_the_metrics_of_a_node_and_the_libraries()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The page includes metrics that exist only on Linux");
        // A node reports request and partition metrics only after it has handled a request and hosts a partition.
        var properties = new Dictionary<string, string> { ["barnabas.metrics.listener"] = "localhost:0", ["barnabas.tiered.storage"] = "/remote" };
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = properties });
        var produce = await VerbRun.RunWithAsync("record\n", "console-producer", "--bootstrap-server", broker.BootstrapServers, "--topic", "orders");
        Assert.Equal(0, produce.Status);
        // Group metrics need a committed offset and a scrape.
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] });
        await admin.AlterGroupOffsetsAsync("group", new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(0) });
        var tiered = new NewTopic
        {
            Name = "history",
            Configs = new Dictionary<string, string?> { ["remote.storage.enable"] = "true" },
        };
        Assert.True((await admin.CreateTopicsAsync([tiered]))[tiered.Name].IsSuccess);
        using var http = new HttpClient();
        await http.GetStringAsync($"http://localhost:{broker.MetricsEndPoint!.Port}/metrics");

        var page = new ReferencePage("metrics");
        page.AddBlock("## Brokers and controllers");
        AddSamples(page, await ReadWithTieredTopicAsync(broker));
        page.AddBlock("## Schema registry");
        AddSamples(page, await ReadRegistryMetricsAsync(broker, http));
        AddMeter(
            page,
            ClientTelemetry.Name,
            typeof(ClientTelemetry),
            typeof(ClientTelemetry).Assembly.GetType("Barnabas.Client.Telemetry.LagReporter", throwOnError: true)!
        );
        var storeMetrics = typeof(StreamsTelemetry).Assembly.GetType("Barnabas.Streams.State.StoreMetrics", throwOnError: true)!;
        AddMeter(page, StreamsTelemetry.Name, typeof(StreamsTelemetry), storeMetrics);
        page.Verify();
    }

    // The sizes of a tiered topic are absent while its remote log metadata is loading.
    private static async Task<IEnumerable<MetricSample>> ReadWithTieredTopicAsync(TestBroker broker)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (true)
        {
            var samples = broker.ReadMetrics();
            if (samples.Any(sample => sample.Name.EndsWith("remotelogsizebytes", StringComparison.Ordinal) && sample.Labels.Length > 0))
                return samples;
            await Task.Delay(20, timeout.Token);
        }
    }

    private static async Task<IEnumerable<MetricSample>> ReadRegistryMetricsAsync(TestBroker broker, HttpClient http)
    {
        var properties = new Dictionary<string, string> { ["listeners"] = "http://127.0.0.1:0", ["kafkastore.bootstrap.servers"] = broker.BootstrapServers };
        var environment = ClientEnvironment.ForProgram();
        await using var registry = await RegistryServer.StartAsync(properties, environment, environment.Transport, CancellationToken.None);
        await http.GetStringAsync(registry.Addresses[0]);
        return registry.Metrics.Read().Select(RegistryTelemetry.ToSample);
    }

    private static void AddSamples(ReferencePage page, IEnumerable<MetricSample> samples) =>
        page.AddTable(
            ["metric", "type", "labels", "description"],
            samples
                .GroupBy(sample => sample.Name)
                .OrderBy(family => family.Key, StringComparer.Ordinal)
                .Select(family =>
                    new[]
                    {
                        Code(family.Key),
                        family.First().Kind.ToString().ToLowerInvariant(),
                        string.Join(", ", family.SelectMany(sample => sample.Labels).Select(label => Code(label.Name)).Distinct()),
                        Escape(family.First().Help),
                    }
                )
        );

    private static void AddMeter(ReferencePage page, string meter, params Type[] declaringTypes)
    {
        // Static initializers create the instruments. Run them here, so that the result does not depend on earlier tests.
        foreach (var type in declaringTypes)
            RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        var instruments = new ConcurrentQueue<Instrument>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) => instruments.Enqueue(instrument);
        listener.Start();
        page.AddBlock($"## Meter {meter}");
        page.AddTable(
            ["instrument", "type", "unit", "description"],
            instruments
                .Where(instrument => instrument.Meter.Name == meter)
                .OrderBy(instrument => instrument.Name, StringComparer.Ordinal)
                .Select(instrument =>
                    new[] { Code(instrument.Name), instrument.GetType().Name.Split('`')[0], Code(instrument.Unit), Escape(instrument.Description ?? "") }
                )
        );
    }
}
