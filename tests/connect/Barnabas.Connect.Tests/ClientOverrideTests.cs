using System.Net;
using Barnabas.Client;
using Barnabas.Configuration;
using Barnabas.Connect.Tests.Support;
using Barnabas.Connect.Worker;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for <c>connector.client.config.override.policy</c>.</summary>
public sealed class ClientOverrideTests
{
    private const string Package = "org.apache.kafka.connect.connector.policy.";

    [Theory]
    [InlineData("unrelated", IsolationLevel.ReadCommitted)]
    [InlineData("consumer.isolation.level", IsolationLevel.ReadUncommitted)]
    [InlineData("consumer.override.isolation.level", IsolationLevel.ReadUncommitted)]
    public void A_sink_reads_committed_records_unless_the_worker_or_the_connector_sets_the_isolation_level(string key, IsolationLevel expected)
    {
        var settings = new Dictionary<string, string>
        {
            ["bootstrap.servers"] = "localhost:9092",
            ["key.converter"] = "StringConverter",
            ["value.converter"] = "StringConverter",
            ["offset.storage.file.filename"] = "unused",
            [key] = "read_uncommitted",
        };
        var worker = WorkerConfig.Standalone(settings);
        var clients = new ConnectorClients(settings, new(worker, ClientOverridePolicy.Of(worker.Values)), ClientEnvironment.ForProgram());

        Assert.Equal(expected, clients.ConsumerOptionsOf(new("c", 0)).IsolationLevel);
    }

    [Theory]
    [InlineData("All", "linger.ms", true)]
    [InlineData("None", "linger.ms", false)]
    [InlineData(Package + "NoneConnectorClientConfigOverridePolicy", "security.protocol", false)]
    [InlineData("Principal", "security.protocol", true)]
    [InlineData("Principal", "linger.ms", false)]
    [InlineData("Allowlist", "linger.ms", true)]
    [InlineData("Allowlist", "batch.size", false)]
    public async Task A_connector_is_rejected_if_the_policy_does_not_allow_its_override(string policy, string setting, bool isAllowed)
    {
        await using var worker = await StartAsync(policy);
        var value = setting == "security.protocol" ? "PLAINTEXT" : "5";
        var config = $$"""{"connector.class":"FileStreamSource","file":"none","topic":"t","name":"c","producer.override.{{setting}}":"{{value}}"}""";

        var (_, validated) = await worker.SendAsync(HttpMethod.Put, "/connector-plugins/FileStreamSource/config/validate", config);
        var (status, answer) = await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", config);

        var entry = validated!["configs"]!.AsArray().Single(entry => (string?)entry!["value"]!["name"] == "producer.override." + setting)!;
        Assert.Equal(value, (string?)entry["value"]!["value"]);
        if (isAllowed)
        {
            Assert.Empty(entry["value"]!["errors"]!.AsArray());
            Assert.Equal(HttpStatusCode.Created, status);
        }
        else
        {
            var reason =
                $"The '{policy.Replace(Package, "", StringComparison.Ordinal).Replace("ConnectorClientConfigOverridePolicy", "", StringComparison.Ordinal)}' policy does not allow '{setting}' to be overridden in the connector configuration.";
            Assert.Equal(reason, (string?)Assert.Single(entry["value"]!["errors"]!.AsArray()));
            Assert.Equal(HttpStatusCode.BadRequest, status);
            Assert.Contains(reason, (string?)answer!["message"]!, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_invalid_override_value_is_rejected_during_validation()
    {
        await using var worker = await StartAsync("All");
        var (status, answer) = await worker.SendAsync(
            HttpMethod.Put,
            "/connectors/c/config",
            """{"connector.class":"FileStreamSource","file":"none","topic":"t","producer.override.linger.ms":"soon"}"""
        );
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("Invalid value soon for configuration linger.ms", (string?)answer!["message"]!, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_policy_fails_worker_startup()
    {
        var error = await Assert.ThrowsAsync<ConfigException>(() => StartAsync("com.example.Mine"));
        Assert.Contains("All, Allowlist, None, Principal", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Worker_client_settings_apply_unless_the_connector_overrides_them()
    {
        var taken = new List<object?>();
        using var script = new Script
        {
            Put = (records, _) =>
            {
                lock (taken)
                    taken.AddRange(records.Select(record => record.Value));
                return Task.CompletedTask;
            },
        };
        await using var worker = await TestWorker.StartAsync(properties: new Dictionary<string, string> { ["consumer.group.id"] = "everybody" });
        await worker.WriteAsync("t", "one");
        (string, string)[] config =
        [
            ("connector.class", "ScriptedSink"),
            ("script", script.Name),
            ("topics", "t"),
            ("value.converter", "org.apache.kafka.connect.storage.StringConverter"),
        ];
        await worker.CreateAsync("first", config);
        await TestWorker.AwaitAsync("its offset is committed", async () =>
            (await worker.GetAsync("/connectors/first/offsets")).Body!["offsets"]!.AsArray().Count == 1
        );
        await worker.SendAsync(HttpMethod.Delete, "/connectors/first");
        await worker.WriteAsync("t", "two");
        await worker.CreateAsync("second", config);
        await TestWorker.AwaitAsync("the second connector resumes at the first one's offset", () => Task.FromResult(Taken().Count > 1));
        Assert.Equal(["one", "two"], Taken());

        List<object?> Taken()
        {
            lock (taken)
                return [.. taken];
        }
    }

    private static Task<TestWorker> StartAsync(string policy) =>
        TestWorker.StartAsync(
            isDistributed: false,
            new Dictionary<string, string>
            {
                ["connector.client.config.override.policy"] = policy,
                ["connector.client.config.override.allowlist"] = "linger.ms,acks",
            }
        );
}
