namespace Barnabas.Operations.Tests;

/// <summary>Upgrades a node that ran the installation in BARNABAS_PREVIOUS_RELEASE with Kafka's tiered storage keys, which had no effect there.</summary>
public sealed class TieringUpgradeTests
{
    private const int Records = 4000;

    [Fact]
    [LongScenario]
    public async Task Tiering_starts_only_after_the_Barnabas_key_is_set()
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
        var (remote, firstSegment) = (Path.Combine(folder.Path, "remote"), Path.Combine(folder.LogDirectory, "t-0", "00000000000000000000.log"));
        await File.AppendAllLinesAsync(folder.Properties, [$"rsm.config.dir={remote}"]);
        await using (var previous = await ServerProcess.StartAsync(new(home!), folder))
        {
            string[] configs = ["remote.storage.enable=true", "local.retention.ms=1", "segment.bytes=1048576"];
            await RunAsync("kafka-topics", ["--create", .. configs.SelectMany(config => new[] { "--config", config })]);
            await RunAsync("kafka-producer-perf-test", "--num-records", $"{Records}", "--record-size", "1000", "--throughput", "-1");
            await previous.StopAsync();
        }

        await using (var upgraded = await ServerProcess.StartAsync(Distribution.Barnabas, folder))
        {
            await ConsumeAllAsync();
            await upgraded.StopAsync();
        }
        Assert.Contains("set barnabas.tiered.storage=rsm.config", await File.ReadAllTextAsync(folder.Log), StringComparison.Ordinal);
        Assert.True(File.Exists(firstSegment) && !Directory.Exists(remote));

        await File.AppendAllLinesAsync(folder.Properties, ["barnabas.tiered.storage=rsm.config"]);
        await using var tiering = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        await Wait.UntilAsync("the first segment is deleted", () => Task.FromResult(!File.Exists(firstSegment)), () => folder.LogTail());
        await ConsumeAllAsync();

        async Task ConsumeAllAsync() =>
            Assert.Equal(
                Records,
                (await RunAsync("kafka-console-consumer", "--partition", "0", "--offset", "earliest", "--max-messages", $"{Records}")).Lines.Length
            );

        async Task<CommandResult> RunAsync(string tool, params string[] arguments) =>
            (await Distribution.Barnabas.RunAsync(tool, ["--bootstrap-server", $"localhost:{folder.Port}", "--topic", "t", .. arguments])).EnsureSuccess();
    }
}
