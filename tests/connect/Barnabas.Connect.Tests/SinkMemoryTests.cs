using System.Collections.Concurrent;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.File;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for the memory usage of sink tasks.</summary>
public sealed class SinkMemoryTests
{
    private const int RecordBytes = 500_000;

    [Fact]
    public async Task Compressed_backlog_is_put_in_batches_of_8_MiB()
    {
        const int Records = 60;
        var batchSizes = new ConcurrentQueue<int>();
        using var script = new Script
        {
            Put = (records, _) =>
            {
                batchSizes.Enqueue(records.Count);
                return Task.CompletedTask;
            },
        };
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        var options = ProducerOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = worker.BootstrapServers, ["compression.type"] = "zstd" });
        await using (var producer = new Producer<byte[]?, byte[]?>(options, Serializers.ByteArray, Serializers.ByteArray))
        {
            var value = new byte[RecordBytes];
            for (var i = 0; i < Records; i++)
                await producer.ProduceAsync(new("t", null, value), TestContext.Current.CancellationToken);
        }

        await worker.CreateAsync("c", ("connector.class", "ScriptedSink"), ("script", script.Name), ("topics", "t"), ("value.converter", "ByteArrayConverter"));
        await TestWorker.AwaitAsync("all records are put", () => Task.FromResult(batchSizes.Sum() == Records));
        Assert.InRange(batchSizes.Max(), 1, (8 * 1024 * 1024 / RecordBytes) + 1);
    }

    [Fact]
    public async Task File_sink_does_not_copy_a_whole_batch()
    {
        await using var directory = new FileSource();
        var task = new FileStreamSinkTask();
        var context = new SinkTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Errants = null,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        await task.StartAsync(context, new Dictionary<string, string> { ["file"] = directory.Log }, TestContext.Current.CancellationToken);
        var lines = Enumerable.Range(0, 40).Select(i => i % 2 == 0 ? new string('a', RecordBytes) : $"zwölf {i}").ToList();
        var records = lines
            .Select(
                (line, i) =>
                    new SinkRecord
                    {
                        Topic = "t",
                        OriginalTopic = "t",
                        OriginalPartition = 0,
                        Offset = i,
                        Value = line,
                    }
            )
            .ToList();

        var before = GC.GetAllocatedBytesForCurrentThread();
        await task.PutAsync(records, TestContext.Current.CancellationToken);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 * RecordBytes);
        await task.StopAsync();
        Assert.Equal(lines, System.IO.File.ReadLines(directory.Log));
    }
}
