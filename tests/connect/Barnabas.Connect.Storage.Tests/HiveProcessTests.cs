using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Text.Json.Nodes;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>The metastore listens on all addresses, so <c>tests/release/hive.sh</c> runs this test in a network namespace.</summary>
[Collection(Alone.Name)]
public sealed class HiveProcessTests(Servers servers) : IDisposable
{
    private const int Partitions = 2;

    private static readonly string[] Formats = ["Parquet", "Avro"];

    private readonly Datasets _directory = new();
    private readonly int _port = FreePorts.Next();
    private Process? _metastore;
    private volatile int _firstWithHumidity = int.MaxValue;

    public void Dispose()
    {
        KillMetastore();
        _directory.Dispose();
    }

    [Fact(Explicit = true)]
    public async Task Spark_SQL_reads_each_reading_once_after_a_metastore_outage_an_added_field_and_a_worker_kill()
    {
        Assert.All(NetworkInterface.GetAllNetworkInterfaces().Where(network => network.OperationalStatus == OperationalStatus.Up), network =>
            Assert.Equal(NetworkInterfaceType.Loopback, network.NetworkInterfaceType)
        );
        var hdfs = servers.HdfsAsync();
        await StartMetastoreAsync();
        using var folder = new DataFolder($"num.partitions={Partitions}", "group.min.session.timeout.ms=1000", "offsets.topic.num.partitions=1");
        await using var broker = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        await using var scenario = new FaultScenario(broker);
        await scenario.AddWorkerAsync();
        var produced = scenario.StartProducing("sensor-stream", Partitions, Reading, count => scenario.Worker.HasCommittedAsync(Formats, count));
        foreach (var format in Formats)
            await scenario.Worker.PutAsync(format, [.. Config(format, await hdfs).Select(pair => (pair.Key, pair.Value))]);

        await scenario.RunAsync(WhileMetastoreIsDownAsync, Formats, "Hive");

        string[] arguments =
        [
            Path.Join(AppContext.BaseDirectory, "Support", "read_hive_tables.py"),
            $"thrift://127.0.0.1:{_port}",
            .. Formats.Select(format => $"{format}_sensor_stream"),
        ];
        var result = await Command.RunAsync(
            DataTools.Python,
            arguments,
            environment: new Dictionary<string, string> { ["SPARK_LOCAL_IP"] = "127.0.0.1" },
            timeout: TimeSpan.FromMinutes(5)
        );
        var expected = Enumerable.Range(0, produced.Count).Select(n => ((double)n, (string?)$"site{n / 20}", n >= _firstWithHumidity ? 0.5 : (double?)null));
        var tables = result.EnsureSuccess().Lines.Select(line => JsonNode.Parse(line)!.AsArray()).ToList();
        Assert.Equal(Formats.Length, tables.Count);
        Assert.All(tables, rows => Assert.Equal(expected, rows.Select(row => ((double)row!["n"]!, (string?)row["site"], (double?)row["humidity"])).Order()));

        async Task WhileMetastoreIsDownAsync(Func<Task> action)
        {
            KillMetastore();
            _firstWithHumidity = produced.Count + 5;
            await action();
            await StartMetastoreAsync();
        }
    }

    private string Reading(int n) => $$"""{"site":"site{{n / 20}}","n":{{n}}{{(n >= _firstWithHumidity ? ",\"humidity\":0.5" : "")}}}""";

    private Dictionary<string, string> Config(string format, string[] hdfs) =>
        TaskDriver.Config([
            .. hdfs,
            "connector.class=io.confluent.connect.hdfs.HdfsSinkConnector",
            "topics=sensor-stream",
            $"topics.dir={format}",
            $"format.class={format}Format",
            "tasks.max=2",
            "rotate.schedule.interval.ms=2000",
            "partitioner.class=FieldPartitioner",
            "partition.field.name=site",
            "value.converter=org.apache.kafka.connect.json.JsonConverter",
            "value.converter.schemas.enable=false",
            "hive.integration=true",
            $"hive.metastore.uris=thrift://127.0.0.1:{_port}",
            $"hive.table.name={format}_${{topic}}",
        ]);

    private async Task StartMetastoreAsync()
    {
        var spark = await Servers.FindSparkHomeAsync();
        string[] java =
        [
            "-XX:TieredStopAtLevel=1",
            "-cp",
            $"{spark}/jars/*",
            "-Dhive.async.log.enabled=false",
            $"-Dhive.metastore.warehouse.dir={_directory.Url}/warehouse",
            "-Dhive.metastore.schema.verification=false",
            "-Ddatanucleus.schema.autoCreateAll=true",
            "-Ddatanucleus.connectionPoolingType=None",
            "org.apache.hadoop.hive.metastore.HiveMetaStore",
            "-p",
            $"{_port}",
        ];
        _metastore = Process.Start(new ProcessStartInfo("sh", ["-c", "exec java \"$@\" >>log 2>&1", "sh", .. java]) { WorkingDirectory = _directory.Root })!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        while (!Array.Exists(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), listener => listener.Port == _port))
        {
            Assert.False(_metastore.HasExited, _metastore.HasExited ? await File.ReadAllTextAsync(Path.Join(_directory.Root, "log")) : null);
            await Task.Delay(200, timeout.Token);
        }
    }

    private void KillMetastore()
    {
        _metastore?.Kill();
        _metastore?.WaitForExit();
        _metastore?.Dispose();
        _metastore = null;
    }
}
