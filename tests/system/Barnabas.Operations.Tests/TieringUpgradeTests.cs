using System.Globalization;

namespace Barnabas.Operations.Tests;

/// <summary>Upgrades a node with a tiered topic from the installation in BARNABAS_PREVIOUS_RELEASE, and rolls it back.</summary>
public sealed class TieringUpgradeTests
{
    private const int Records = 4000;

    [Fact]
    [LongScenario]
    public async Task Each_release_reads_the_remote_segments_of_the_other()
    {
        var home = Environment.GetEnvironmentVariable("BARNABAS_PREVIOUS_RELEASE");
        Assert.SkipWhen(string.IsNullOrEmpty(home), "BARNABAS_PREVIOUS_RELEASE is not set.");
        using var folder = new DataFolder(
            "remote.log.storage.system.enable=true",
            "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
            "rlmm.config.remote.log.metadata.topic.replication.factor=1",
            "rlmm.config.remote.log.metadata.topic.min.isr=1",
            "remote.log.manager.task.interval.ms=100",
            "log.retention.check.interval.ms=100",
            "log.initial.task.delay.ms=100"
        );
        await File.AppendAllLinesAsync(folder.Properties, [$"rsm.config.dir={Path.Combine(folder.Path, "remote")}"]);
        string[] configs = ["remote.storage.enable=true", "local.retention.ms=1", "segment.bytes=1048576"];
        var total = 0;
        foreach (var distribution in (Distribution[])[new(home!), Distribution.Barnabas, new(home!)])
        {
            await using var node = await ServerProcess.StartAsync(distribution, folder);
            await RunAsync("kafka-topics", ["--create", "--if-not-exists", .. configs.SelectMany(config => new[] { "--config", config })]);
            await RunAsync("kafka-producer-perf-test", "--num-records", $"{Records}", "--record-size", "1000", "--throughput", "-1");
            await Wait.UntilAsync("new records are only remote", () => Task.FromResult(FirstLocalOffset() > total), () => folder.LogTail());
            total += Records;
            var consumed = await RunAsync("kafka-console-consumer", "--partition", "0", "--offset", "earliest", "--max-messages", $"{total}");
            Assert.Equal(total, consumed.Lines.Length);
            await node.StopAsync();
        }

        long FirstLocalOffset() =>
            Directory
                .GetFiles(Path.Combine(folder.LogDirectory, "t-0"), "*.log")
                .Select(path => long.Parse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture))
                .DefaultIfEmpty()
                .Min();

        async Task<CommandResult> RunAsync(string tool, params string[] arguments) =>
            (await Distribution.Barnabas.RunAsync(tool, ["--bootstrap-server", $"localhost:{folder.Port}", "--topic", "t", .. arguments])).EnsureSuccess();
    }
}
