using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>A connector's count of lost records.</summary>
public sealed class LostRecordsTests
{
    private static readonly Dictionary<string, string> FastGroups = new() { ["consumer.heartbeat.interval.ms"] = "50" };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_count_survives_restarts_and_fewer_tasks_until_it_is_cleared(bool isDistributed)
    {
        using var script = new Script { Put = PutAsync };
        await using var worker = await TestWorker.StartAsync(isDistributed, FastGroups);
        foreach (var (topic, value) in (IEnumerable<(string, string?)>)[("a", "bad"), ("a", null), ("a", "good"), ("b", "bad")])
            await worker.WriteAsync(topic, value);
        await ConfigureAsync(worker, script, tasks: 2);
        await AwaitLostAsync(worker, 2, "TASK_PUT");

        await worker.RestartAsync();
        await ConfigureAsync(worker, script, tasks: 1);
        await worker.WriteAsync("a", "bad");
        await AwaitLostAsync(worker, 3, "TASK_PUT");

        Assert.Equal(HttpStatusCode.NoContent, (await worker.SendAsync(HttpMethod.Delete, "/connectors/c/lost")).Status);
        Assert.Null((await worker.GetAsync("/connectors/c/status")).Body!["connector"]!["lost"]);
        await worker.RestartAsync(async () =>
        {
            await using var admin = new AdminClient(new() { BootstrapServers = [worker.BootstrapServers] }, ClientEnvironment.ForProgram());
            Assert.True((await admin.DeleteTopicsAsync(["b"]))["b"].IsSuccess);
            await worker.WriteAsync("b", "good");
        });
        await ConfigureAsync(worker, script, tasks: 1);
        await AwaitLostAsync(worker, 0, "Topic b was deleted and re-created");
    }

    [Fact]
    public async Task A_source_counts_the_bad_records_that_it_skips()
    {
        var records = new Queue<object>([1.5, new byte[1]]);
        using var script = new Script { Poll = PollAsync };
        await using var worker = await TestWorker.StartAsync();

        await worker.CreateAsync(
            "c",
            ("connector.class", "ScriptedSource"),
            ("script", script.Name),
            ("value.converter", "org.apache.kafka.connect.converters.ByteArrayConverter"),
            ("errors.tolerance", "all")
        );

        await AwaitLostAsync(worker, 1, "VALUE_CONVERTER");

        async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
        {
            if (records.Count == 0)
                await Task.Delay(Timeout.Infinite, cancellationToken);
            return [new() { Topic = "out", Value = records.Dequeue() }];
        }
    }

    private static async Task PutAsync(IReadOnlyList<SinkRecord> records, SinkTaskContext context)
    {
        foreach (var record in records)
        {
            if (record.Value is null)
                context.Skip(record, "The record is a tombstone.");
            else if (record.Value is "bad")
                await context.Errants!.ReportAsync(record, new FormatException());
        }
    }

    private static async Task ConfigureAsync(TestWorker worker, Script script, int tasks)
    {
        var config = new JsonObject
        {
            ["connector.class"] = "ScriptedSink",
            ["script"] = script.Name,
            ["topics"] = "a,b",
            ["tasks.max"] = tasks,
            ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["errors.tolerance"] = "all",
            ["consumer.override.partition.assignment.strategy"] = "org.apache.kafka.clients.consumer.RoundRobinAssignor",
        };
        var (status, body) = await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", config.ToJsonString());
        Assert.True(status is HttpStatusCode.OK or HttpStatusCode.Created, $"{status} {body}");
    }

    private static Task AwaitLostAsync(TestWorker worker, long count, string reason)
    {
        JsonNode? status = null;
        return TestWorker.AwaitAsync(
            () => $"{count} records are lost because of {reason}: {status}",
            async () =>
            {
                status = (await worker.GetAsync("/connectors/c/status")).Body;
                return status?["connector"]?["lost"] is { } lost
                    && (long)lost["count"]! == count
                    && ((string)lost["last_reason"]!).StartsWith(reason, StringComparison.Ordinal)
                    && status["tasks"]!.AsArray().Sum(task => (long?)task!["lost"]?["count"]) == count;
            }
        );
    }
}
