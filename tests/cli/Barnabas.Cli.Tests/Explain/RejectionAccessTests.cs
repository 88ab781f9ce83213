using Barnabas.Cli.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Explain;

public sealed class RejectionAccessTests
{
    private const string Module = "org.apache.kafka.common.security.plain.PlainLoginModule required";

    [Fact]
    public async Task A_rejection_needs_Describe_on_the_cluster_and_the_topic_and_its_client_needs_Alter_on_the_cluster()
    {
        var properties = new Dictionary<string, string>
        {
            ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT",
            ["inter.broker.listener.name"] = "PLAINTEXT",
            ["sasl.enabled.mechanisms"] = "PLAIN",
            ["sasl.mechanism.inter.broker.protocol"] = "PLAIN",
            ["listener.name.plaintext.plain.sasl.jaas.config"] =
                $"{Module} username=\"admin\" password=\"p\" user_admin=\"p\" user_intern=\"p\" user_monitor=\"p\";",
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:admin;User:ANONYMOUS",
        };
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = properties });
        await RunAsync("admin", "topics create orders");
        await RunAsync("admin", "topics create salaries");
        await RunAsync("intern", "console-producer --topic orders");
        await RunAsync("intern", "console-producer --topic salaries");
        const string explain = "explain topic orders --observe-seconds 0";
        Assert.Contains("User:intern at 127.0.0.1", await RunAsync("admin", explain), StringComparison.Ordinal);
        Assert.Contains("may not describe topic orders", await RunAsync("monitor", explain), StringComparison.Ordinal);
        const string explainGroup = "explain group billing --observe-seconds 0";
        Assert.Contains("may not describe group billing", await RunAsync("monitor", explainGroup), StringComparison.Ordinal);
        Assert.DoesNotContain("User:monitor", await RunAsync("admin", explainGroup) + await RunAsync("admin", explain), StringComparison.Ordinal);

        await RunAsync("admin", "acls --add --allow-principal User:monitor --operation Describe --topic orders");
        var withoutCluster = await RunAsync("monitor", explain);
        Assert.Contains("denied operations of other clients are unknown", withoutCluster, StringComparison.Ordinal);
        Assert.DoesNotContain("A broker denied", withoutCluster, StringComparison.Ordinal);

        await RunAsync("admin", "acls --add --allow-principal User:monitor --operation Describe --cluster");
        await using var admin = new Client.Admin.AdminClient(Client.Admin.AdminClientOptions.Parse(Login("monitor")));
        var snapshot = await new Operations.Diagnostics.DiagnosisReader(admin, TimeProvider.System, TimeSpan.FromSeconds(30)).ReadClusterAsync(
            [],
            TestContext.Current.CancellationToken
        );
        Assert.NotEmpty(snapshot.Rejections!);
        Assert.All(snapshot.Rejections!, one => Assert.Equal(("orders", "(hidden without Alter on the cluster)"), (one.Name, one.Client)));

        await RunAsync("admin", "console-producer --topic orders");
        await RunAsync("admin", "console-producer --topic salaries");
        await RunAsync("stranger", "topics list");
        var (full, masked) = (await RunAsync("admin", explain), await RunAsync("monitor", explain));
        Assert.Matches(@"(?s)A login from 127.0.0.1 .*producer 'console-producer' \(User:admin at 127.0.0.1\)", full);
        Assert.Matches("(?s)A login from .*producer unidentified", masked);
        Assert.DoesNotMatch("127.0.0.1|User:|stranger|salaries", masked);

        await RunAsync("admin", "kafka-consumer-groups --group billing --topic salaries --reset-offsets --to-earliest --execute");
        await RunAsync("admin", "acls --add --allow-principal User:monitor --operation Describe --group billing");
        var hidden = await RunAsync("monitor", explainGroup);
        Assert.StartsWith("UNKNOWN  The principal of this diagnosis may not describe some topics of group billing.", hidden, StringComparison.Ordinal);
        Assert.DoesNotMatch("no committed offsets|salaries", hidden);

        Dictionary<string, string> Login(string user) =>
            new()
            {
                ["bootstrap.servers"] = broker.BootstrapServers,
                ["security.protocol"] = "SASL_PLAINTEXT",
                ["sasl.mechanism"] = "PLAIN",
                ["sasl.jaas.config"] = $"{Module} username=\"{user}\" password=\"p\";",
            };

        async Task<string> RunAsync(string user, string command)
        {
            using var login = new TemporaryFile(string.Join('\n', Login(user).Select(entry => $"{entry.Key}={entry.Value}")));
            var run = await VerbRun.RunWithAsync("a\n", [.. command.Split(' '), "--bootstrap-server", broker.BootstrapServers, "--command-config", login.Path]);
            return run.Out + run.Error;
        }
    }
}
