using System.Collections.Concurrent;
using Barnabas.Connect.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Connect.Tests;

/// <summary>A worker that keeps running while its cluster is restored from a backup.</summary>
public sealed class RestoreTests
{
    [Theory]
    [InlineData(true)]
    [LongScenarioData(false)]
    public async Task Connectors_continue_from_the_restored_offsets_and_sinks_report_that(bool isDistributed)
    {
        var folder = Directory.CreateTempSubdirectory("barnabas-restore-");
        var (data, backup, input) = (Path.Combine(folder.FullName, "data"), Path.Combine(folder.FullName, "backup"), Path.Combine(folder.FullName, "in"));
        var received = new ConcurrentQueue<string>();
        using var script = new Script
        {
            Put = (records, _) =>
            {
                foreach (var record in records)
                    received.Enqueue($"{record.Value}");
                return Task.CompletedTask;
            },
        };
        var broker = await TestBroker.StartAsync(new() { LogDirectory = data });
        try
        {
            await using var worker = await TestWorker.JoinAsync(broker, folder.FullName, new Dictionary<string, string>(), isDistributed: isDistributed);
            await AppendAsync("a");
            await worker.CreateAsync("in", ("connector.class", "FileStreamSource"), ("file", input), ("topic", "t"));
            await worker.CreateAsync("out", ("connector.class", "ScriptedSink"), ("script", script.Name), ("topics", "t"));
            await AwaitCommittedAsync(worker, lines: 1);
            await RestartAsync(() => Copy(data, backup));
            await AppendAsync("b\nc");
            await AwaitCommittedAsync(worker, lines: 3);

            // The restored group does not know the new task.
            await worker.SendAsync(HttpMethod.Post, "/connectors/out/tasks/0/restart");
            await AppendAsync("d");
            await AwaitCommittedAsync(worker, lines: 4);

            await RestartAsync(() =>
            {
                Directory.Delete(data, recursive: true);
                Copy(backup, data);
            });
            await AppendAsync("e");

            await AwaitRestoreReportAsync(worker);

            // A standalone worker's offsets file is not restored.
            if (!isDistributed)
                return;
            await TestWorker.AwaitAsync(
                () => $"the sink has received the lost records again: {string.Join(' ', received)}",
                () => Task.FromResult(received.TakeLast(4).SequenceEqual(["b", "c", "d", "e"]) && received.Count >= 8)
            );
            Assert.Single(received, "a");
        }
        finally
        {
            await broker.DisposeAsync();
            folder.Delete(recursive: true);
        }

        async Task RestartAsync(Action whileStopped)
        {
            var properties = new Dictionary<string, string> { ["listeners"] = $"PLAINTEXT://{broker.BootstrapServers},CONTROLLER://127.0.0.1:0" };
            await broker.DisposeAsync();
            whileStopped();
            broker = await TestBroker.StartAsync(new() { LogDirectory = data, Properties = properties });
        }

        Task AppendAsync(string lines) => System.IO.File.AppendAllTextAsync(input, lines + "\n", TestContext.Current.CancellationToken);
    }

    private static Task AwaitRestoreReportAsync(TestWorker worker) =>
        TestWorker.AwaitAsync("the sink's status has the restore", async () =>
            $"{(await worker.GetAsync("/connectors/out/status")).Body?["connector"]?["lost"]}".Contains("as after a restore", StringComparison.Ordinal)
        );

    private static Task AwaitCommittedAsync(TestWorker worker, int lines) =>
        TestWorker.AwaitAsync($"{lines} lines are committed", async () =>
            await OffsetAsync(worker, "in", "position") == 2 * lines && await OffsetAsync(worker, "out", "kafka_offset") == lines
        );

    private static async Task<long?> OffsetAsync(TestWorker worker, string connector, string field) =>
        (long?)(await worker.GetAsync($"/connectors/{connector}/offsets")).Body?["offsets"]?.AsArray().FirstOrDefault()?["offset"]?[field];

    private static void Copy(string source, string target)
    {
        Directory.CreateDirectory(target);
        foreach (var file in Directory.EnumerateFiles(source))
            System.IO.File.Copy(file, Path.Combine(target, Path.GetFileName(file)));
        foreach (var directory in Directory.EnumerateDirectories(source))
            Copy(directory, Path.Combine(target, Path.GetFileName(directory)));
    }
}
