using System.Net;
using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>The identity that the web console uses, on a node and as a command.</summary>
public sealed class ConsoleIdentityTests
{
    private const string Authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    private const string Scram = "sasl.enabled.mechanisms=SCRAM-SHA-512";
    private const string OAuth = "sasl.enabled.mechanisms=OAUTHBEARER sasl.mechanism.inter.broker.protocol=OAUTHBEARER";

    [Theory]
    [InlineData("SSL", "SSL", "ssl.client.auth=required")]
    [InlineData("PLAINTEXT", "SSL", "listener.name.CLIENT.ssl.client.auth=required")]
    [InlineData("PLAINTEXT", "PLAINTEXT", Authorizer)]
    [InlineData("SSL", "SSL", "ssl.client.auth=requested " + Authorizer)]
    [InlineData("PLAINTEXT", "SASL_SSL", OAuth)]
    [InlineData("PLAINTEXT", "SASL_PLAINTEXT", "sasl.enabled.mechanisms=GSSAPI")]
    [InlineData("PLAINTEXT", "SASL_SSL", Scram + " listener.name.client.ssl.client.auth=required")]
    [InlineData("PLAINTEXT", "SASL_SSL", Scram + " listener.name.client.sasl.enabled.mechanisms=OAUTHBEARER")]
    public void The_web_console_does_not_run_on_a_secured_node_without_password_authentication(string interBroker, string client, string settings) =>
        Assert.Null(AccessOf(interBroker, client, settings));

    [Theory]
    [InlineData("PLAINTEXT", "")]
    [InlineData("SSL", " ssl.client.auth=required")]
    [InlineData("SASL_SSL", " sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512")]
    public void Users_sign_in_on_the_client_listener_without_any_credential_of_the_node(string interBroker, string settings)
    {
        var access = AccessOf(interBroker, "SASL_SSL", $"{Scram} {Authorizer}{settings}")!;
        Assert.Equal(("CLIENT", false), (access.Listener, access.MayReadNodeState));
        Assert.Equal(
            ["sasl.mechanism=SCRAM-SHA-512", "security.protocol=SASL_SSL", "ssl.endpoint.identification.algorithm=", "ssl.truststore.location=client-trust"],
            access.Properties.Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void An_unsecured_node_runs_a_console_without_its_key_store()
    {
        var access = AccessOf("SSL", "PLAINTEXT", "ssl.client.auth=requested")!;
        Assert.Equal((null, true), (access.Notice, access.MayReadNodeState));
        Assert.DoesNotContain("ssl.keystore.location", access.Properties.Keys);
    }

    [Fact]
    public void The_requests_of_the_node_use_its_inter_broker_key_store_and_login()
    {
        var access = NodeConsoleAccess.OfNode(ConfigOf("SASL_SSL", "SASL_SSL", $"{OAuth} listener.name.internal.oauthbearer.sasl.jaas.config=own-login"));
        Assert.Equal(
            ("INTERNAL", "node-key", "own-login"),
            (access.Listener, access.Properties["ssl.keystore.location"], access.Properties["sasl.jaas.config"])
        );
    }

    [Theory]
    [InlineData("security.protocol=SASL_SSL sasl.jaas.config=MARKER", true, "", "the login in --command-config")]
    [InlineData("security.protocol=SASL_SSL sasl.jaas.config=MARKER", false, "", "the JAAS file of KAFKA_OPTS")]
    [InlineData("security.protocol=SSL ssl.keystore.key=MARKER", false, "", "the client certificate")]
    [InlineData("security.protocol=PLAINTEXT", false, "user:MARKER@", "the Kafka Connect user")]
    public void The_shared_credentials_notice_hides_secrets_and_becomes_a_warning_on_a_public_address(
        string settings,
        bool hasOwnLogin,
        string user,
        string expected
    )
    {
        foreach (var address in (IPAddress[])[IPAddress.Loopback, IPAddress.Any])
        {
            var notice = ConsoleVerb.SharedIdentityNotice(Parse(settings), hasOwnLogin, new Uri($"http://{user}localhost/"), address, isReadOnly: false)!;
            Assert.Contains(expected, notice, StringComparison.Ordinal);
            Assert.DoesNotContain("MARKER", notice, StringComparison.Ordinal);
            Assert.Equal(address.Equals(IPAddress.Any), notice.StartsWith("WARNING", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("--clusters missing.properties", "missing.properties")]
    [InlineData("--clusters=missing.properties", "missing.properties")]
    [InlineData("--clusters missing.properties --command-config client.properties", "--clusters replaces")]
    public async Task A_cluster_list_replaces_the_default_broker_and_rejects_other_credentials(string arguments, string expected) =>
        Assert.Contains(expected, (await VerbRun.RunAsync(["console", .. arguments.Split(' ')])).Error, StringComparison.Ordinal);

    private static Dictionary<string, string> Parse(string settings) =>
        settings.Split(' ').Select(setting => setting.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);

    private static NodeConsoleAccess? AccessOf(string interBroker, string client, string settings) =>
        NodeConsoleAccess.Of(ConfigOf(interBroker, client, settings));

    private static BrokerConfig ConfigOf(string interBroker, string client, string settings) =>
        BrokerConfig.Create(
            Parse(
                "process.roles=broker,controller node.id=1 controller.listener.names=CONTROLLER controller.quorum.voters=1@localhost:9093 "
                    + "listeners=INTERNAL://localhost:9091,CLIENT://localhost:9092,CONTROLLER://localhost:9093 inter.broker.listener.name=INTERNAL "
                    + $"listener.security.protocol.map=INTERNAL:{interBroker},CLIENT:{client},CONTROLLER:PLAINTEXT "
                    + $"ssl.keystore.location=node-key ssl.key.password=node "
                    + $"ssl.truststore.location=trust listener.name.client.ssl.truststore.location=client-trust {settings}"
            )
        );
}
