using System.Diagnostics.Metrics;
using Barnabas.Broker.Telemetry;
using Barnabas.Server.Otlp;
using Barnabas.Tests.Support;
using Barnabas.WorkerHost.Metrics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Tests.Server;

/// <summary>The export of the instruments that connectors and tasks create. The listener sees every worker in the process.</summary>
[Collection(Alone.Name)]
public sealed class PluginMetricsTests : IDisposable
{
    private readonly PluginMetrics _metrics = new(NullLogger.Instance);

    [Fact]
    public void Instruments_become_labelled_series_until_their_meter_is_disposed()
    {
        using var other = MeterOf("other");
        other.CreateCounter<int>("rows.read").Add(1);
        using (var meter = MeterOf("c"))
        {
            var rows = meter.CreateCounter<long>("rows.read");
            rows.Add(2, new("db.table", "a"), new("connector", "other"));
            rows.Add(3, new KeyValuePair<string, object?>("db.table", "a"));
            var open = meter.CreateUpDownCounter<int>("open");
            open.Add(2);
            open.Add(-1);
            var latency = meter.CreateHistogram<double>("latency");
            latency.Record(0.5);
            latency.Record(2);
            meter.CreateObservableGauge<int>("broken", int () => throw new InvalidOperationException());
            meter.CreateObservableCounter("bytes", () => 7);
            string[] expected =
            [
                """bytes_total{connector="c",task="0"} 7""",
                """latency_count{connector="c",task="0"} 2""",
                """latency_sum{connector="c",task="0"} 2.5""",
                """open{connector="c",task="0"} 1""",
                """rows_read_total{connector="c",task="0",db_table="a"} 5""",
                """rows_read_total{connector="other",task="0"} 1""",
            ];

            // On a busy machine, a read can return before the callbacks have run.
            while (!Lines().Exists(line => line.StartsWith("bytes", StringComparison.Ordinal)))
                TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            Assert.Equal(expected, Lines());
        }

        Assert.Equal(["""rows_read_total{connector="other",task="0"} 1"""], Lines());
    }

    [Fact]
    public void Series_are_bounded_per_instance_and_per_worker()
    {
        var meters = Enumerable.Range(0, (PluginMetrics.MaxSeries / PluginMeter.MaxSeries) + 1).Select(number => MeterOf($"c{number}")).ToList();
        foreach (var counter in meters.Select(meter => meter.CreateCounter<int>("keys")))
            for (var key = 0; key < 2 * PluginMeter.MaxSeries; key++)
                counter.Add(1, new KeyValuePair<string, object?>("key", key));
        var samples = _metrics.Read();
        meters.ForEach(meter => meter.Dispose());
        Assert.Equal(PluginMetrics.MaxSeries + 1, samples.Count);
        Assert.Equal(("barnabas_connect_plugin_series_omitted", PluginMeter.MaxSeries), (samples[^1].Name, (int)samples[^1].Value));
    }

    [Fact]
    public void MirrorMaker_metrics_keep_their_names_and_have_only_the_worker_limit()
    {
        using var meter = MeterOf("c");
        var counter = meter.CreateCounter<int>("kafka.connect.mirror.records");
        for (var partition = 0; partition < 2 * PluginMeter.MaxSeries; partition++)
            counter.Add(1, new KeyValuePair<string, object?>("partition", partition));
        Assert.Equal(2 * PluginMeter.MaxSeries, _metrics.Read().Count(sample => sample.Name == "kafka_connect_mirror_records_total"));
    }

    [Fact]
    public void A_blocked_observable_instrument_does_not_block_the_export()
    {
        var release = new TaskCompletionSource<int>();
        using var meter = MeterOf("c");
        meter.CreateObservableGauge("blocked", () => release.Task.Result);
        meter.CreateGauge<int>("lag").Record(4);
        Assert.Equal(["""lag{connector="c",task="0"} 4"""], Lines());
        release.SetResult(0);
    }

    [Fact]
    public async Task An_OTLP_collector_receives_the_metrics_of_a_task_until_the_task_stops()
    {
        await using var receiver = new OtlpReceiver();
        using var running = MeterOf("running");
        using var stopped = MeterOf("stopped");
        running.CreateCounter<int>("rows").Add(1);
        stopped.CreateCounter<int>("rows").Add(1);
        var options = OtlpOptions.OfWorker(receiver.Endpoint.ToString(), TimeSpan.FromMilliseconds(100));
        await using var export = OtlpExport.Start(options, _metrics.Read, TimeProvider.System, NullLogger.Instance);
        await receiver.WaitAsync("/v1/metrics", root => Connectors(root).Count == 2);
        stopped.Dispose();
        Assert.Equal(["running"], Connectors(await receiver.WaitAsync("/v1/metrics", root => Connectors(root).Count == 1)));

        // The values of the attribute "connector" in resource_metrics.scope_metrics.metrics.sum.data_points.
        static List<string> Connectors(OtlpReceiver.Field root) =>
            [.. root.At(1, 2, 2, 7, 1, 7).Where(pair => pair.All(1).Single().Text == "connector").Select(pair => pair.At(2, 1).Single().Text)];
    }

    public void Dispose() => _metrics.Dispose();

    private static Meter MeterOf(string connector) => new(PluginMetrics.MeterName, null, [new("connector", connector), new("task", 0)]);

    private List<string> Lines()
    {
        const string prefix = "kafka_connect_plugins_";
        var lines = PrometheusText.Write(_metrics.Read()).Split('\n').Where(line => line.StartsWith(prefix, StringComparison.Ordinal));
        return [.. lines.Select(line => line[prefix.Length..]).Order(StringComparer.Ordinal)];
    }
}
