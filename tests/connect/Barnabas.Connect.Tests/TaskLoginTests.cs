using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Testing;
using Barnabas.Tests.Support;
using static Barnabas.Connect.Tests.Support.SourceTaskRig;

namespace Barnabas.Connect.Tests;

public sealed class TaskLoginTests
{
    private const string Module = "org.apache.kafka.common.security.scram.ScramLoginModule required";

    [Fact]
    public async Task A_sink_fails_when_the_password_of_its_dead_letter_producer_is_no_longer_accepted()
    {
        var address = $"127.0.0.1:{FreePorts.Next()}";
        await using var broker = await StartBrokerAsync(address);
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] }, ClientEnvironment.ForProgram());
        await SetPasswordAsync(admin, "first");
        await TestWorker.AwaitAsync("the broker knows the user", async () => (await admin.DescribeUserScramCredentialsAsync([])).ContainsKey("source"));
        using var script = new Script();
        await using var worker = await TestWorker.JoinAsync(
            broker,
            Path.GetTempPath(),
            new Dictionary<string, string>
            {
                ["producer.bootstrap.servers"] = address,
                ["producer.security.protocol"] = "SASL_PLAINTEXT",
                ["producer.sasl.mechanism"] = "SCRAM-SHA-256",
                ["producer.sasl.jaas.config"] = $"{Module} username=\"source\" password=\"first\";",
            }
        );
        await worker.WriteAsync("t", "not JSON");
        await worker.CreateAsync(
            "c",
            ("connector.class", "ScriptedSink"),
            ("script", script.Name),
            ("topics", "t"),
            ("task.restart.enable", "false"),
            ("errors.tolerance", "all"),
            ("errors.deadletterqueue.topic.name", "dead"),
            ("errors.deadletterqueue.topic.replication.factor", "1")
        );
        await worker.ReadAsync("dead", 1);

        await SetPasswordAsync(admin, "second");

        await TestWorker.AwaitAsync("the task has failed with the login error", async () =>
        {
            await worker.WriteAsync("t", "not JSON");
            var task = (await worker.GetAsync("/connectors/c/status")).Body!["tasks"]![0]!;
            return ((string?)task["trace"])?.Contains("Authentication failed", StringComparison.Ordinal) == true;
        });
    }

    [Fact]
    public async Task A_source_fails_when_its_password_is_no_longer_accepted()
    {
        var address = $"127.0.0.1:{FreePorts.Next()}";
        await using var broker = await StartBrokerAsync(address);
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] }, ClientEnvironment.ForProgram());
        await SetPasswordAsync(admin, "first");
        await TestWorker.AwaitAsync("the broker knows the user", async () => (await admin.DescribeUserScramCredentialsAsync([])).ContainsKey("source"));
        Assert.True((await admin.CreateTopicsAsync([new NewTopic { Name = "rows", PartitionCount = 1 }]))["rows"].IsSuccess);
        await using var rig = new SourceTaskRig(
            address,
            ("offset.flush.timeout.ms", "1000"),
            ("topic.creation.enable", "false"),
            ("producer.security.protocol", "SASL_PLAINTEXT"),
            ("producer.sasl.mechanism", "SCRAM-SHA-256"),
            ("producer.sasl.jaas.config", $"{Module} username=\"source\" password=\"first\";")
        );
        rig.Start(
            new PollingTask(
                async (number, cancellationToken) =>
                {
                    // The poll interval of the source.
                    await Task.Delay(50, cancellationToken);
                    return (SourceRecord[]?)[Record("", "a", number)];
                }
            )
        );
        await UntilAsync("an offset is committed", () => rig.Offsets.Count == 1);

        await SetPasswordAsync(admin, "second");

        await rig.AwaitStateAsync(RunState.Failed);
        Assert.Contains(rig.States, report => report.Error?.Message.Contains("Authentication failed", StringComparison.Ordinal) == true);
    }

    private static Task<TestBroker> StartBrokerAsync(string secureAddress) =>
        TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Properties = new Dictionary<string, string>
                {
                    ["listeners"] = $"PLAINTEXT://127.0.0.1:0,SECURE://{secureAddress},CONTROLLER://127.0.0.1:0",
                    ["advertised.listeners"] = $"PLAINTEXT://127.0.0.1:0,SECURE://{secureAddress}",
                    ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SECURE:SASL_PLAINTEXT",
                    ["sasl.enabled.mechanisms"] = "SCRAM-SHA-256",
                    ["listener.name.secure.scram-sha-256.sasl.jaas.config"] = $"{Module};",
                    ["connections.max.reauth.ms"] = "2000",
                },
            }
        );

    private static async Task SetPasswordAsync(AdminClient admin, string password)
    {
        var change = UserScramCredentialAlteration.Set("source", ScramMechanismType.ScramSha256, 4096, password);
        Assert.True((await admin.AlterUserScramCredentialsAsync([change]))["source"].IsSuccess);
    }
}
