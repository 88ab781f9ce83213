using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using Barnabas.WorkerHost;

namespace Barnabas.Cli.Tests.Server;

public sealed class NodeConfigurationTests
{
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
    private const string Enable = "barnabas.controller.listener.enable";
    private const string Tls = "listeners=SSL://:9092\nsecurity.inter.broker.protocol=SSL\n";

    private const string Sasl =
        "listeners=SASL_PLAINTEXT://:9092\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n"
        + "sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\n";

    private const string StartDefaults =
        "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://:9092,CONTROLLER://:9093\n"
        + "controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@localhost:9093\n"
        + "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL";

    [Theory]
    [InlineData(Sasl)]
    [InlineData(Tls)]
    [InlineData("authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer\n")]
    [InlineData("zookeeper.set.acl=true\n")]
    [InlineData("zookeeper.ssl.client.enable=true\n")]
    public void A_secured_ZooKeeper_era_broker_does_not_use_an_unsecured_controller(string security)
    {
        Assert.False(Create($"{security}broker.id=0\nzookeeper.connect=localhost:2181").GetBoolean(Enable));
        var ensemble = $"{security}broker.id=0\nzookeeper.connect=a:2181,b:2181\n";
        Assert.Contains("would default to PLAINTEXT", ErrorOf(ensemble), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unsecured_ZooKeeper_era_broker_config_is_accepted()
    {
        Assert.True(Create("broker.id=0\nzookeeper.set.acl=false\nzookeeper.connect=localhost:2181").GetBoolean(Enable));
        Assert.Equal(2, Create("broker.id=0\nzookeeper.connect=a:2181,b:2181").QuorumBootstrapServers.Count);
    }

    [Fact]
    public void Defaults_add_no_plaintext_controller_to_a_secured_node()
    {
        const string secured = "listeners=SSL://:9092,CONTROLLER://:9093\ninter.broker.listener.name=SSL\n";
        Assert.False(Create(secured, StartDefaults).GetBoolean(Enable));
        Assert.True(Create($"{secured}listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT", StartDefaults).GetBoolean(Enable));
        var error = ErrorOf($"{secured}controller.quorum.voters=1@a:9093,2@b:9093", StartDefaults);
        Assert.Contains("would default to PLAINTEXT", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ssl.client.auth=required")]
    [InlineData("sasl.enabled.mechanisms=PLAIN")]
    public void Security_settings_with_the_default_plaintext_listener_need_explicit_listeners(string setting)
    {
        Assert.Contains("Set listeners explicitly", ErrorOf(setting, StartDefaults), StringComparison.Ordinal);
        Assert.Single(Create($"{setting}\nlisteners=PLAINTEXT://:9092,CONTROLLER://:9093", StartDefaults).BrokerListeners);
    }

    [Theory]
    [InlineData("", "authoriser.class.name", "kafka.security.authorizer.AclAuthorizer")]
    [InlineData("", "listener", "SASL_SSL://:9092")]
    [InlineData("", "security.protocol", "SASL_SSL")]
    [InlineData("", "enable.fips", "true")]
    [InlineData(Tls, "SSL.Client.Auth", "required")]
    [InlineData(Tls, "listener.name.external.ssl.client.auth", "required")]
    [InlineData(Tls, "listener.name.ssl.ssl.client.aut", "required")]
    [InlineData(Tls, "listeners.name.ssl.ssl.client.auth", "required")]
    [InlineData(Tls, "listener.name.ssl.authorizer.class.name", "kafka.security.authorizer.AclAuthorizer")]
    [InlineData(Tls + "ssl.client.auth=required\n", "ssl.trustore.location", "/ca.p12")]
    [InlineData(Sasl, "listener.name.sasl_plaintext.plain.sasl.jaas.config", Plain + " required user_a=\"${file:/marker:a}\";")]
    [InlineData(Sasl, "listener.name.sasl_plaintext.plain.sasl.jaas.config", Plain + " required user_a=\"${marker}\";")]
    [InlineData("", "delegation.token.secret.key", "${env:marker}")]
    public void An_ineffective_security_key_fails_startup_unless_listed_in_unchecked_security_keys(string rest, string key, string value)
    {
        var text = $"{rest}{key}={value}\n";
        var message = ErrorOf(text);
        Assert.Contains($"barnabas.unchecked.security.keys={key}", message, StringComparison.Ordinal);
        Assert.DoesNotContain("marker", message, StringComparison.Ordinal);
        Assert.Equal(value, Create($"{text}barnabas.unchecked.security.keys={key}").StaticProperties[key]);
    }

    [Theory]
    [InlineData("ssl.client.aut=required")]
    [InlineData("super.user=User:admin")]
    [InlineData("confluent.metadata.server.listeners=http://:8090")]
    [InlineData(Sasl + "security.protocol=SASL_PLAINTEXT")]
    [InlineData(
        "process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://:9093\ncontroller.listener.names=CONTROLLER\n"
            + "controller.quorum.voters=1@localhost:9093\nsecurity.protocol=SASL_PLAINTEXT"
    )]
    [InlineData(Tls + "ssl.client.auth=required\nlistener.name.old.ssl.client.auth=required")]
    [InlineData(Tls + "listener.security.protocol.map=SSL:SSL,OTHER:SSL\nlistener.name.other.ssl.client.auth=required")]
    public void An_unknown_key_that_does_not_weaken_security_only_warns(string text) => Assert.NotEmpty(UnknownBrokerKeys.Describe(Create(text)));

    [Fact]
    public void A_broker_only_node_takes_its_controller_login_from_the_JAAS_file()
    {
        using var file = new TemporaryFile($$"""KafkaServer { {{Plain}} required username="node" password="${node.password}"; };""");
        var config = Create(
            "process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://:9092\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@a:9093\n"
                + "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT\nsasl.mechanism.controller.protocol=PLAIN",
            jvm: Jvm.WithLoginFile(file, "-Dnode.password=a${b:c}\\\"")
        );
        Assert.True(config.TryGetOfMechanism("CONTROLLER", "PLAIN", "sasl.jaas.config", out var login));
        Assert.Equal("a${b:c}\\\"", JaasConfig.ParseSingle("login", (string)login!)["password"]);
    }

    [Fact]
    public void An_unknown_login_module_fails_startup_only_if_its_section_is_used()
    {
        using var file = new TemporaryFile($"KafkaServer {{ {Plain} required user_a=b; com.example.LdapLoginModule required; }};");
        var error = Assert.Throws<ConfigException>(() => Create(Sasl, jvm: Jvm.WithLoginFile(file)));
        Assert.Contains("com.example.LdapLoginModule", error.Message, StringComparison.Ordinal);
        Assert.True(Create(Tls, jvm: Jvm.WithLoginFile(file)).IsBroker);
    }

    [Fact]
    public void The_KafkaClient_JAAS_section_applies_to_connector_clients_that_enable_SASL_and_have_no_login()
    {
        using var file = new TemporaryFile($$"""KafkaClient { {{Plain}} required username="a" password="b"; };""");
        var worker = new Dictionary<string, string> { ["sasl.mechanism"] = "PLAIN", ["producer.sasl.jaas.config"] = "own" };
        worker["security.protocol"] = worker["producer.security.protocol"] = worker["consumer.security.protocol"] = "SASL_SSL";

        var completed = WorkerLogins.Complete(worker, Jvm.WithLoginFile(file));

        Assert.Equal(completed["sasl.jaas.config"], completed["consumer.sasl.jaas.config"]);
        Assert.Equal("own", completed["producer.sasl.jaas.config"]);
        Assert.DoesNotContain("admin.sasl.jaas.config", completed.Keys);
    }

    [Fact]
    public void A_tool_reads_the_JAAS_file_only_if_it_uses_SASL()
    {
        using var file = new TemporaryFile($$"""KafkaClient { {{Plain}} required username="a" password="${undefined}"; };""");
        Assert.Empty(LoginFile.Complete([], Jvm.WithLoginFile(file)));
        Assert.Throws<ConfigException>(() => LoginFile.Complete(new() { ["security.protocol"] = "SASL_SSL" }, Jvm.WithLoginFile(file)));
    }

    [Theory]
    [InlineData("listener.name.sasl_ssl.ssl.client.authentication")]
    [InlineData("listener.name.sasl_ssl.plain.ssl.client.auth")]
    [InlineData("listener.name.external.ssl.client.auth")]
    [InlineData("listeners.name.sasl_ssl.ssl.client.auth")]
    public void A_misplaced_client_auth_key_of_a_SASL_SSL_listener_fails_startup(string key)
    {
        var text = $"{Sasl.Replace("SASL_PLAINTEXT", "SASL_SSL", StringComparison.Ordinal)}broker.id=0\nzookeeper.connect=localhost:2181\n{key}=required\n";
        Assert.Contains($"{key} has no effect", ErrorOf(text), StringComparison.Ordinal);
        Assert.Contains($"{key} has no effect", ErrorOf(text + "ssl.client.auth=required"), StringComparison.Ordinal);
        Assert.Single(Create(text + "listener.name.sasl_ssl.ssl.client.auth=required").BrokerListeners);
    }

    [Fact]
    public void PLAIN_has_no_users_if_the_JAAS_section_has_only_a_SCRAM_module()
    {
        using var file = new TemporaryFile($$"""KafkaServer { {{LoginModules.ModuleOf("SCRAM-SHA-256")}} required username="a" password="b" user_c="d"; };""");
        var config = Create($"{Sasl}broker.id=0\nzookeeper.connect=localhost:2181", jvm: Jvm.WithLoginFile(file));
        var login = config.StaticProperties["listener.name.sasl_plaintext.plain.sasl.jaas.config"];
        Assert.Equal($"{Plain} required username=\"a\" password=\"b\";", login);
    }

    [Fact]
    public void A_private_key_without_line_continuations_is_not_listed_as_unknown_keys()
    {
        var key = Enumerable.Range(0, 120).Select(i => (byte)i).ToArray();
        var lines = Convert.ToBase64String(key, Base64FormattingOptions.InsertLineBreaks).Split("\r\n");
        var config = Create($"broker.id=0\nzookeeper.connect=localhost:2181\nssl.keystore.key=BEGIN\n{string.Join('\n', lines)}");
        foreach (var message in (string[])[UnknownBrokerKeys.Describe(config), UnknownKeys.DescribeOfClient(lines)])
            Assert.Equal("[hidden base64 text] (does a multi-line value lack trailing backslashes?)", message);
    }

    private static string ErrorOf(string text, string defaults = "") => Assert.Throws<ConfigException>(() => Create(text, defaults)).Message;

    private static BrokerConfig Create(string text, string defaults = "", JvmOptions? jvm = null) =>
        NodeConfiguration.Create(PropertiesFile.Parse(text), PropertiesFile.Parse(defaults), jvm ?? Jvm.With(""));
}
