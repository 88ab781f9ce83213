using System.Net.Sockets;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Connect.Tests;

/// <summary>Tests that the status reports why a connector or task is blocked.</summary>
public sealed class WaitingTests
{
    [Fact]
    public async Task The_status_reports_the_wait_reasons_of_a_connector_and_its_task_until_they_resume()
    {
        var isUp = false;
        ConnectorContext? connector = null;
        using var script = new Script
        {
            OnStart = context =>
            {
                connector = context;
                context.WaitsFor("no table is there");
            },
            Poll = async cancellationToken =>
            {
                if (!Volatile.Read(ref isUp))
                    throw new RetriableException("the database refuses the password.");
                // The poll interval of the source.
                await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
                return
                [
                    new SourceRecord
                    {
                        Topic = "rows",
                        ValueSchema = Schema.String,
                        Value = "row",
                    },
                ];
            },
        };
        await using var worker = await TestWorker.StartAsync();
        await worker.CreateAsync("c", ("connector.class", "ScriptedSource"), ("script", script.Name));
        var status = await AwaitWaitingAsync(worker, isWaiting: true);
        Assert.Equal(("RUNNING", "no table is there"), ((string?)status["connector"]!["state"], (string?)status["connector"]!["waits_for"]));
        Assert.Equal(("RUNNING", "the database refuses the password."), ((string?)status["tasks"]![0]!["state"], (string?)status["tasks"]![0]!["waits_for"]));
        Assert.True(
            DateTimeOffset.Parse((string)status["tasks"]![0]!["waits_since"]!, System.Globalization.CultureInfo.InvariantCulture)
                > DateTimeOffset.UtcNow.AddMinutes(-2)
        );

        Volatile.Write(ref isUp, true);
        connector!.WaitsFor(null);
        _ = await AwaitWaitingAsync(worker, isWaiting: false);
    }

    [Fact]
    public void A_DNS_failure_is_reported_as_an_unresolved_host()
    {
        Exception Failed(SocketError error) => new HttpRequestException("failed", new SocketException((int)error));
        Assert.Equal("the host's name does not resolve to an address", HostNames.Reason(Failed(SocketError.TryAgain), "Resource temporarily unavailable"));
        Assert.Equal("refused", HostNames.Reason(Failed(SocketError.ConnectionRefused), "refused"));
    }

    [Fact]
    public async Task The_status_reports_a_missing_topic()
    {
        var isGiven = false;
        using var script = new Script
        {
            Poll = async cancellationToken =>
            {
                if (isGiven)
                    // The poll interval of the source.
                    await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
                IReadOnlyList<SourceRecord> records = isGiven
                    ? []
                    :
                    [
                        new SourceRecord
                        {
                            Topic = "nowhere",
                            ValueSchema = Schema.String,
                            Value = "row",
                        },
                    ];
                isGiven = true;
                return records;
            },
        };
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Properties = new Dictionary<string, string> { ["auto.create.topics.enable"] = "false" } }
        );
        var folder = Directory.CreateTempSubdirectory("barnabas-waiting-").FullName;
        await using (var worker = await TestWorker.JoinAsync(broker, folder, new Dictionary<string, string>()))
        {
            await worker.CreateAsync("c", ("connector.class", "ScriptedSource"), ("script", script.Name));
            await TestWorker.AwaitAsync("the status names the topic", async () =>
                (await worker.GetAsync("/connectors/c/status"))
                    .Body!["tasks"]
                    ?.AsArray()
                    .FirstOrDefault()
                    ?["waits_for"]?.ToString()
                    .Contains("the topic nowhere", StringComparison.Ordinal) == true
            );
            await using var admin = new AdminClient(
                AdminClientOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = broker.BootstrapServers }),
                ClientEnvironment.ForProgram()
            );
            await admin.CreateTopicsAsync(
                [
                    new NewTopic
                    {
                        Name = "nowhere",
                        PartitionCount = 1,
                        ReplicationFactor = 1,
                    },
                ],
                cancellationToken: TestContext.Current.CancellationToken
            );
            Assert.Single(await worker.ReadAsync("nowhere", 1));
            await TestWorker.AwaitAsync("the task is no longer blocked", async () =>
                (await worker.GetAsync("/connectors/c/status")).Body!["tasks"]![0]!["waits_for"] is null
            );
        }

        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public void A_wait_is_logged_once_when_it_starts_and_once_when_it_ends()
    {
        var log = new RecordingLogger();
        var told = new List<string?>();
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        WaitReport? report = null;
        report = new WaitReport("Task c-0", time, log, () => told.Add(report!.Current?.Reason));
        report.SetPluginReason("a server is offline");
        report.Failed("refused.");
        for (var i = 0; i < 100; i++)
            report.Failed("refused.");
        report.Failed("still refused.");
        time.Advance(TimeSpan.FromMinutes(3));
        report.SetPluginReason(null);
        report.Succeeded();
        report.Succeeded();
        Assert.Equal(
            ["Task c-0 is blocked (waits_for: a server is offline). It resumes automatically.", "Task c-0 resumed after 00:03:00."],
            log.Lines.Select(line => line.Text)
        );
        Assert.Equal(["a server is offline", "refused.", "still refused.", null], told);
    }

    private static async Task<JsonNode> AwaitWaitingAsync(TestWorker worker, bool isWaiting)
    {
        JsonNode? last = null;
        await TestWorker.AwaitAsync(
            () => $"the connector and its task {(isWaiting ? "wait" : "resume")}: {last}",
            async () =>
            {
                last = (await worker.GetAsync("/connectors/c/status")).Body!;
                return last["tasks"]?.AsArray() is { Count: 1 } tasks
                    && (tasks[0]!["waits_for"] is not null) == isWaiting
                    && (last["connector"]!["waits_for"] is not null) == isWaiting;
            }
        );
        return last!;
    }
}
