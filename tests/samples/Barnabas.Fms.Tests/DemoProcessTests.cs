extern alias MongoDbTests;
extern alias StorageTests;

using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Tests.Support;
using MongoServer = MongoDbTests::Barnabas.Connect.MongoDb.Tests.MongoServer;
using Servers = StorageTests::Barnabas.Connect.Storage.Tests.Support.Servers;

namespace Barnabas.Fms.Tests;

/// <summary>Runs <c>barnabas demo fms</c> of the distribution, which is the Native AOT binary in CI.</summary>
public sealed class DemoProcessTests
{
    private static readonly string Launcher = Path.Combine(Distribution.Barnabas.Home, "bin", "barnabas");
    private static readonly string[] Demo = ["demo", "fms", "--port", "0", "--connect-port", "0", "--simulator-port", "0", "--console-port", "0"];

    [Fact]
    [LongScenario]
    public async Task Every_store_has_each_reading_once_after_two_runs_with_fresh_brokers()
    {
        using var scratch = new DataFolder();
        await using var servers = new Servers();
        await using var mongo = new MongoServer();
        var startingHdfs = Servers.IsHdfsInstalled ? servers.HdfsAsync() : Task.FromResult<string[]>([]);
        await Task.WhenAll(startingHdfs, servers.S3Async(), mongo.NewDatabaseAsync());
        var (hdfs, endpoint) = (await startingHdfs, Setting(await servers.S3Async(), "store.url"));
        var (database, parquet) = (Path.Combine(scratch.Path, "fms.db"), Path.Combine(scratch.Path, "my lake #1"));
        string[] arguments =
        [
            .. Demo,
            "--database",
            "jdbc:sqlite:" + database,
            "--parquet",
            parquet,
            "--s3",
            "s3://lake/plant/1",
            "--s3-endpoint",
            endpoint,
            "--mongodb",
            $"mongodb://app:{MongoServer.Password}@127.0.0.1:{mongo.Port}/?replicaSet=rs0",
            .. hdfs.Length == 0 ? [] : (string[])["--hdfs", Setting(hdfs, "hdfs.url"), "--hdfs-http-port", Setting(hdfs, "hdfs.http.port")],
        ];
        var stores = hdfs.Length == 0 ? 3 : 4;

        // The first run must publish files while it is running, and ends on a signal.
        using var first = new PrintingProcess(Launcher, arguments);
        await first.WaitForAsync(line => line.StartsWith("Ctrl+C", StringComparison.Ordinal));
        var topic = Path.Combine(parquet, "topics", "sensor-data");
        await first.WaitForAsync(_ => Directory.Exists(topic) && Directory.EnumerateFiles(topic, "*.parquet", SearchOption.AllDirectories).Any());
        Assert.Equal(0, await first.EndAsync());
        await first.WaitForAsync(line => line.StartsWith("critical-alerts got ", StringComparison.Ordinal));
        var second = (await Command.RunAsync(Launcher, [.. arguments, "--for", "2"])).EnsureSuccess();
        Assert.DoesNotContain(MongoServer.Password, string.Concat(first.Lines) + second.Output + second.Error, StringComparison.Ordinal);

        string[] webHdfs = hdfs.Length == 0 ? [] : [$"http://127.0.0.1:{Setting(hdfs, "hdfs.http.port")}/webhdfs/v1/base"];
        var script = Path.Combine(AppContext.BaseDirectory, "read_stores.py");
        var read = (await Command.RunAsync(DataTools.Python, [script, database, parquet, endpoint, "lake/plant/1", mongo.Uri, .. webHdfs])).EnsureSuccess();
        Assert.Equal(Enumerable.Repeat(read.Lines[0], stores + 1), read.Lines);
        Assert.Equal(ReportedCount(first.Lines, stores) + ReportedCount(second.Lines, stores), JsonNode.Parse(read.Lines[0])!.AsArray().Count);
        Assert.SkipUnless(Servers.IsHdfsInstalled, "All stores but HDFS passed; mini-hdfs or Java is not installed");
    }

    [Fact]
    public async Task An_unreachable_store_stops_the_demo_with_the_cause()
    {
        using var scratch = new DataFolder();
        var address = $"127.0.0.1:{FreePorts.Next()}";
        var demo = await Command.RunAsync(Launcher, [.. Demo, "--sqlite", "--data", Path.Combine(scratch.Path, "demo"), "--hdfs", $"webhdfs://{address}/fms"]);
        Assert.Equal(1, demo.ExitCode);
        Assert.Matches($@"^Cannot write to HDFS \(webhdfs://{address}/fms\): .*Connection refused.*\n\z", demo.Error);
        Assert.Contains("/fms is INCOMPLETE: 0 of", demo.Output, StringComparison.Ordinal);
        Assert.Contains(Path.Combine(scratch.Path, "demo", "parquet") + " holds all ", demo.Output, StringComparison.Ordinal);
    }

    private static string Setting(string[] settings, string key) =>
        settings.Single(setting => setting.StartsWith(key + "=", StringComparison.Ordinal))[(key.Length + 1)..];

    private static int ReportedCount(IEnumerable<string> lines, int stores)
    {
        var counts = lines.Select(line => Regex.Match(line, " holds all ([1-9][0-9,]*) readings")).Where(match => match.Success).ToList();
        Assert.Equal(stores, counts.Count);
        return int.Parse(Assert.Single(counts.Select(match => match.Groups[1].Value).Distinct()), NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
    }
}
