using System.Collections.Concurrent;
using System.Net;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

public sealed class SinkManagementTests
{
    private static readonly (string, string)[] Sink =
    [
        ("connector.class", "ScriptedSink"),
        ("topics", "t"),
        ("value.converter", "StringConverter"),
        ("task.restart.enable", "false"),
    ];

    [Fact]
    public async Task Exception_in_an_async_lambda_fails_the_task()
    {
        using var script = new Script
        {
            Put = (records, _) =>
            {
                records
                    .ToList()
                    .ForEach(async _ =>
                    {
                        await Task.Yield();
                        throw new IOException("upload failed");
                    });
                return Task.CompletedTask;
            },
        };
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await worker.WriteAsync("t", "a");
        await worker.CreateAsync("c", [.. Sink, ("script", script.Name)]);
        await worker.AwaitFailureAsync("c", "upload failed");
    }

    [Fact]
    public async Task Sink_that_is_paused_while_its_topic_is_recreated_reads_the_new_topic_from_the_start()
    {
        var values = new ConcurrentQueue<string?>();
        using var script = new Script
        {
            Put = (records, _) =>
            {
                foreach (var record in records)
                    values.Enqueue((string?)record.Value);
                return Task.CompletedTask;
            },
        };
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await worker.WriteAsync("t", "old");
        await worker.CreateAsync("c", [.. Sink, ("script", script.Name)]);
        await TestWorker.AwaitAsync("the old record is delivered", () => Task.FromResult(!values.IsEmpty));
        await worker.SendAsync(HttpMethod.Put, "/connectors/c/pause");
        await worker.AwaitStateAsync("c", "PAUSED");
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [worker.BootstrapServers] }, ClientEnvironment.ForProgram()))
            Assert.True((await admin.DeleteTopicsAsync(["t"]))["t"].IsSuccess);
        await worker.WriteAsync("t", "first");
        await worker.WriteAsync("t", "second");
        await worker.SendAsync(HttpMethod.Put, "/connectors/c/resume");
        await TestWorker.AwaitAsync("the last record is delivered", () => Task.FromResult(values.Contains("second")));
        Assert.Equal(["old", "first", "second"], values);
    }

    [Fact]
    public async Task Offsets_API_uses_the_cluster_and_the_resolved_group_of_the_consumer()
    {
        using var script = new Script();
        await using var other = await TestWorker.StartAsync(isDistributed: false);
        await using var worker = await TestWorker.StartAsync(
            isDistributed: false,
            new Dictionary<string, string>
            {
                ["config.providers"] = "file",
                ["config.providers.file.class"] = "org.apache.kafka.common.config.provider.FileConfigProvider",
            }
        );
        var file = Path.Combine(worker.Folder, "group.properties");
        await System.IO.File.WriteAllTextAsync(file, "group=resolved");
        await other.WriteAsync("t", "a");
        (string, string)[] overrides =
        [
            ("consumer.override.bootstrap.servers", other.BootstrapServers),
            ("consumer.override.group.id", $"${{file:{file}:group}}"),
        ];
        await worker.CreateAsync("c", [.. Sink, .. overrides, ("script", script.Name)]);
        await TestWorker.AwaitAsync("the offset is listed", async () => await CountOffsetsAsync() == 1);
        await worker.SendAsync(HttpMethod.Put, "/connectors/c/stop");
        Assert.Equal(HttpStatusCode.OK, (await worker.SendAsync(HttpMethod.Delete, "/connectors/c/offsets")).Status);
        Assert.Equal(0, await CountOffsetsAsync());

        async Task<int> CountOffsetsAsync() => (await worker.GetAsync("/connectors/c/offsets")).Body!["offsets"]!.AsArray().Count;
    }
}
