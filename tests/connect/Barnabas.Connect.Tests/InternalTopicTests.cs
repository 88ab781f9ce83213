using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for the creation and validation of the worker's internal topics.</summary>
public sealed class InternalTopicTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-internal-topics-").FullName;
    private TestBroker _broker = null!;

    public async ValueTask InitializeAsync() => _broker = await TestBroker.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _broker.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(
        "connect-offsets",
        1,
        "delete",
        "'connect-offsets' supplied via the 'offset.storage.topic' property is required to have 'cleanup.policy=compact'"
    )]
    [InlineData(
        "connect-status",
        1,
        "compact,delete",
        "'connect-status' supplied via the 'status.storage.topic' property is required to have 'cleanup.policy=compact'"
    )]
    [InlineData(
        "connect-configs",
        2,
        "compact",
        "'connect-configs' supplied via the 'config.storage.topic' property is required to have a single partition in order to guarantee "
            + "consistency of connector configurations, but found 2 partitions."
    )]
    public async Task A_misconfigured_internal_topic_fails_startup_with_its_name(string topic, int partitions, string policy, string expected)
    {
        await using var admin = new AdminClient(
            AdminClientOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = _broker.BootstrapServers }),
            ClientEnvironment.ForProgram()
        );
        var created = await admin.CreateTopicsAsync(
            [
                new NewTopic
                {
                    Name = topic,
                    PartitionCount = partitions,
                    ReplicationFactor = 1,
                    Configs = new Dictionary<string, string?> { ["cleanup.policy"] = policy },
                },
            ],
            cancellationToken: TestContext.Current.CancellationToken
        );
        Assert.True(created[topic].IsSuccess);
        var error = await Assert.ThrowsAsync<ConnectException>(() =>
            TestWorker.JoinAsync(_broker, _folder, new Dictionary<string, string> { ["status.storage.topic"] = "connect-status" })
        );
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_source_restarts_and_recreates_its_offsets_topic_after_the_topic_is_deleted()
    {
        var starts = 0;
        using var script = new Script { OnTaskStart = _ => Interlocked.Increment(ref starts) };
        await using var worker = await TestWorker.JoinAsync(_broker, _folder, new Dictionary<string, string>());
        await worker.CreateAsync(
            "c",
            ("connector.class", "ScriptedSource"),
            ("script", script.Name),
            ("offsets.storage.topic", "own"),
            ("task.restart.backoff.ms", "100")
        );
        await worker.AwaitStateAsync("c", "RUNNING");
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [_broker.BootstrapServers] }, ClientEnvironment.ForProgram());
        Assert.True((await admin.DeleteTopicsAsync(["own"]))["own"].IsSuccess);
        await TestWorker.AwaitAsync("the task has restarted", () => Task.FromResult(Volatile.Read(ref starts) == 2));
        Assert.True((await admin.DescribeTopicsAsync(["own"]))["own"].IsSuccess);
    }

    [Fact]
    public async Task Internal_topics_use_the_configured_settings_and_are_always_compacted()
    {
        await using var worker = await TestWorker.JoinAsync(
            _broker,
            _folder,
            new Dictionary<string, string> { ["offset.storage.segment.bytes"] = "2097152", ["offset.storage.cleanup.policy"] = "delete" }
        );
        await using var admin = new AdminClient(
            AdminClientOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = _broker.BootstrapServers }),
            ClientEnvironment.ForProgram()
        );
        var topic = new ConfigResource(ConfigResourceType.Topic, "connect-offsets");
        var configs = (await admin.DescribeConfigsAsync([topic], cancellationToken: TestContext.Current.CancellationToken))[topic]
            .Value.ToDictionary(config => config.Name, config => config.Value);
        Assert.Equal(("2097152", "compact"), (configs["segment.bytes"], configs["cleanup.policy"]));
    }
}
