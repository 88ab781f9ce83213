using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Operations.Tests.Support;

namespace Barnabas.Operations.Tests.Soak;

/// <summary>
/// Streams the sensor data through the three secured nodes of docs/security-tutorial.md: from a transactional Java producer through exactly-once Java Streams
/// to a Connect sink that reads its schema from the registry. BARNABAS_ENDURANCE_SECONDS sets the duration.
/// </summary>
public sealed partial class EnduranceTests
{
    private const int Sensors = 3;
    private const string Schema = """
        {"type": "record", "name": "Reading", "fields": [{"name": "sensor", "type": "long"}, {"name": "sequence", "type": "long"},
          {"name": "count", "type": "long"}, {"name": "temperature", "type": "double"}]}
        """;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(SoakTests.Number("BARNABAS_ENDURANCE_SECONDS", 3));
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(30);

    // In a shorter run, retention has not reached a steady state by the second quarter.
    private static readonly TimeSpan MinDurationForTrends = TimeSpan.FromHours(1);
    private static readonly string[] Services = ["node1", "node2", "node3", "worker", "registry"];

    private static ITestOutputHelper Log => TestContext.Current.TestOutputHelper!;

    // Replaces the default limit of four minutes. Every wait has its own timeout.
    [Fact(Timeout = int.MaxValue)]
    [LongScenario]
    public async Task A_secured_pipeline_delivers_each_reading_once_and_its_resource_use_stays_flat()
    {
        var kafka = Distribution.ApacheKafka();
        string[] values = [.. File.ReadLines(Path.Combine(Peers.Sensors(), "machine_temperature.csv")).Skip(1).Select(line => line.Split(',')[1])];
        using var cluster = new TutorialCluster();
        await cluster.StartAsync();
        await cluster.RunAsync($"REGISTRY=https://localhost:{FreePorts.Next()} CONNECT=https://localhost:{cluster.ConnectPort}; . '{Script("endurance.sh")}'");
        await File.WriteAllLinesAsync(cluster.PathOf("values.txt"), values);
        await File.WriteAllTextAsync(cluster.PathOf("schema.json"), new JsonObject { ["schema"] = Schema }.ToJsonString());
        var registered = await cluster.RunAsync("rest_when_started --data @schema.json $REGISTRY/subjects/sensor-counts-value/versions");

        using var workload = new PrintingProcess(
            "java",
            [
                .. JavaTools.Options.Split(' '),
                "-cp",
                Path.Combine(kafka.Home, "libs", "*"),
                Script("EnduranceWorkload.java"),
                string.Join(',', cluster.ClientPorts.Select(port => $"localhost:{port}")),
                cluster.PathOf("sensors.properties"),
                cluster.PathOf("values.txt"),
                $"{JsonNode.Parse(registered)!["id"]}",
                cluster.PathOf("streams"),
            ]
        );
        List<ResourceHistory> resources = [.. Services.Select(name => new ResourceHistory(cluster.PathOf(name)))];
        var commits = await RunAsync(cluster, workload, resources);

        await AssertDeliveredOnceAsync(cluster.PathOf("counts.txt"), commits, values);
        Assert.Empty(Services.SelectMany(name => File.ReadLines(cluster.PathOf($"{name}/output.log"))).Where(line => ErrorLine().IsMatch(line)).Take(20));
        if (Duration < MinDurationForTrends)
            return;
        Assert.True(commits > short.MaxValue, $"The producer epoch did not roll over in {commits} transactions.");
        var trends = resources.SelectMany(history => history.Trends()).ToList();
        trends.ForEach(trend => Log.WriteLine(trend.Description));
        Assert.DoesNotContain(trends, trend => trend.Grows);
    }

    /// <summary>Samples the resources until the duration has passed, then stops the producer and returns its number of commits.</summary>
    private static async Task<int> RunAsync(TutorialCluster cluster, PrintingProcess workload, List<ResourceHistory> resources)
    {
        await workload.WaitForAsync(line => line.StartsWith("committed ", StringComparison.Ordinal));
        await cluster.RunAsync("shorten_segments");
        var started = Stopwatch.GetTimestamp();
        for (var samples = 0; Stopwatch.GetElapsedTime(started) < Duration; )
        {
            await workload.WaitForAsync(line => line.StartsWith("committed ", StringComparison.Ordinal));
            if (Stopwatch.GetElapsedTime(started) < samples * SampleInterval)
                continue;
            await cluster.RunAsync($"use_services {++samples}");
            Log.WriteLine($"{Stopwatch.GetElapsedTime(started):c} {workload.Lines[^1]}; {string.Join("; ", resources.Select(history => history.Sample()))}");
        }
        await workload.WriteLineAsync("stop");
        await workload.WaitForAsync(line => line.StartsWith("stopped ", StringComparison.Ordinal));
        var commits = int.Parse(workload.Lines[^1].Split(' ')[1], CultureInfo.InvariantCulture);
        Log.WriteLine($"{commits} commits in {Stopwatch.GetElapsedTime(started):c}");
        return commits;
    }

    /// <summary>The count is the state of the Streams application, so it differs from the sequence after a loss, a duplicate or an aborted read.</summary>
    private static async Task AssertDeliveredOnceAsync(string file, int commits, string[] values)
    {
        await Eventually.TrueAsync(() => File.Exists(file) && File.ReadLines(file).Count() >= commits * Sensors, "The sink has not written all readings.");
        var sequences = new int[Sensors];
        foreach (var line in File.ReadLines(file))
        {
            var fields = Number().Matches(line).Select(match => double.Parse(match.Value, CultureInfo.InvariantCulture)).ToList();
            var sequence = ++sequences[(int)fields[0]];
            Assert.Equal([fields[0], sequence, sequence, double.Parse(values[sequence % values.Length], CultureInfo.InvariantCulture)], fields);
        }
        Assert.All(sequences, sequence => Assert.Equal(commits, sequence));
    }

    private static string Script(string name) => Path.Combine(Distribution.Checkout, "tests", "system", "Barnabas.Operations.Tests", "Soak", name);

    [GeneratedRegex(@"(?<==)[\d.]+")]
    private static partial Regex Number();

    [GeneratedRegex(@"\] (ERROR|FATAL) ")]
    private static partial Regex ErrorLine();
}
