namespace Barnabas.Interop.Tests;

/// <summary>Runs the commands of common Kafka tutorials unchanged.</summary>
public sealed class TutorialTests
{
    [Fact]
    public async Task The_ZooKeeper_era_quickstart_produces_and_consumes_records()
    {
        var barnabas = Distribution.Barnabas;
        using var folder = new DataFolder();
        using var keeperFolder = new DataFolder();
        File.WriteAllLines(keeperFolder.Properties, [$"dataDir={keeperFolder.LogDirectory}", $"clientPort={keeperFolder.Port}"]);
        File.WriteAllLines(
            folder.Properties,
            [
                "broker.id=0",
                $"listeners=PLAINTEXT://localhost:{folder.Port}",
                $"log.dirs={folder.LogDirectory}",
                $"zookeeper.connect=localhost:{keeperFolder.Port}",
                "offsets.topic.replication.factor=1",
                "group.initial.rebalance.delay.ms=0",
            ]
        );
        await using var keeper = await ServerProcess.LaunchAsync(barnabas, "zookeeper-server-start", keeperFolder);
        await using var server = await ServerProcess.LaunchAsync(barnabas, "kafka-server-start", folder);
        string[] at = ["--bootstrap-server", server.Bootstrap];
        Assert.Contains(
            "Created topic hello-kafka.",
            (await barnabas.RunAsync("kafka-topics", [.. at, "--create", "--topic", "hello-kafka", "--partitions", "1", "--replication-factor", "1"]))
                .EnsureSuccess()
                .Output
        );
        Assert.Contains("hello-kafka", (await barnabas.RunAsync("kafka-topics", [.. at, "--list"])).EnsureSuccess().Lines);
        Assert.Contains("PartitionCount: 1", (await barnabas.RunAsync("kafka-topics", [.. at, "--describe", "--topic", "hello-kafka"])).EnsureSuccess().Output);
        var consuming = barnabas.RunAsync("kafka-console-consumer", [.. at, "--topic", "hello-kafka", "--from-beginning", "--max-messages", "3"]);
        (
            await Command.RunAsync(
                barnabas.Tool("kafka-console-producer"),
                ["--broker-list", server.Bootstrap, "--topic", "hello-kafka"],
                "hello\nworld\n안녕\n"
            )
        ).EnsureSuccess();
        Assert.Equal(["hello", "world", "안녕"], (await consuming).EnsureSuccess().Lines);
        var stopped = await server.StopAsync();
        Assert.True(stopped < TimeSpan.FromSeconds(10), $"an idle node took {stopped.TotalSeconds:F1} s to stop");
    }

    [Fact]
    public async Task An_unknown_option_fails_without_a_stack_trace()
    {
        var result = await Distribution.Barnabas.RunAsync("kafka-topics", "--no-such-flag");
        Assert.NotEqual(0, result.ExitCode);
        Assert.DoesNotContain("   at ", result.Output + result.Error);
        Assert.NotEmpty(result.Output + result.Error);
    }
}
