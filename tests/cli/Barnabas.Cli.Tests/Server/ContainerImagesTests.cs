using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Server;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Connect.Worker;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.ZooKeeper;

namespace Barnabas.Cli.Tests.Server;

/// <summary>The settings of services that were written for other Kafka images. Variables are separated by <c>|</c>.</summary>
public sealed class ContainerImagesTests
{
    private const string Data = "/var/lib/barnabas";
    private const string Sasl = "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092|KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT";
    private const string PlainLogin = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

    [Theory]
    [InlineData("", "f00d", "Unspecified")]
    [InlineData("", "zookeeper", "ZooKeeper")]
    [InlineData("ALLOW_ANONYMOUS_LOGIN=yes", "f00d", "ZooKeeper")]
    [InlineData("ZOOKEEPER_CLIENT_PORT=2181|KAFKA_ZOOKEEPER_CONNECT=z", "f00d", "Broker")]
    [InlineData("CONNECT_BOOTSTRAP_SERVERS=k:1|KAFKA_ZOOKEEPER_CONNECT=z", "f00d", "Connect")]
    [InlineData("BOOTSTRAP_SERVERS=k:1|GROUP_ID=1|CONFIG_STORAGE_TOPIC=c", "f00d", "Connect")]
    [InlineData("BOOTSTRAP_SERVERS=k:1|GROUP_ID=1", "f00d", "Unspecified")]
    [InlineData("ZOO_MY_ID=1|BARNABAS_ROLE=broker", "zoo1", "Broker")]
    public void The_role_follows_from_the_variables_and_the_host_name(string variables, string name, string role) =>
        Assert.Equal(role, ContainerRoles.Detect(Host(variables) with { Name = name }, Data).ToString());

    [Theory]
    [InlineData("", "advertised.listeners", "PLAINTEXT://localhost:9092")]
    [InlineData("KAFKA_BROKER_ID=0", "controller.quorum.voters", "0@localhost:9093")]
    [InlineData("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092,", "listeners", "PLAINTEXT://:9092,CONTROLLER://:9093")]
    [InlineData("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:9093|KAFKA_ZOOKEEPER_CONNECT=z", "listeners", "PLAINTEXT://:9093,CONTROLLER://localhost:0")]
    [InlineData("KAFKA_ADVERTISED_HOST_NAME=a|KAFKA_PORT=9094", "advertised.listeners", "PLAINTEXT://a:9094")]
    [InlineData("KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://0.0.0.0:29093", "controller.quorum.voters", "1@localhost:29093")]
    [InlineData("KAFKA_PROCESS_ROLES=broker|KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=c:9093", "controller.quorum.voters", null)]
    [InlineData("KAFKA_PROCESS_ROLES=controller", "listeners", "CONTROLLER://:9093")]
    [InlineData("ALLOW_PLAINTEXT_LISTENER=yes", "advertised.listeners", "PLAINTEXT://kafka:9092")]
    [InlineData("KAFKA_CFG_NUM_PARTITIONS=2|KAFKA_NUM_PARTITIONS=3", "num.partitions", "3")]
    [InlineData("KAFKA_CFG_NODE_ID=0|KAFKA_INITIAL_CONTROLLERS=0@a:9093:MkU3OEVBNTcwNTJENDM2Qk", "controller.quorum.voters", "0@a:9093")]
    [InlineData("HOSTNAME_COMMAND=name", "advertised.listeners", "PLAINTEXT://NAME:9092")]
    [InlineData("PORT_COMMAND=7|KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:_{PORT_COMMAND}", "advertised.listeners", "PLAINTEXT://a:7")]
    [InlineData("KAFKA_METRIC_REPORTERS=io.confluent.metrics.reporter.ConfluentMetricsReporter", "metric.reporters", null)]
    [InlineData("KAFKA_OPTS=-javaagent:/jmx_prometheus_javaagent.jar=7071:/rules.yml", "barnabas.metrics.listener", "0.0.0.0:7071")]
    [InlineData("KAFKA_NODE_ID=1|KAFKA_REST_BOOTSTRAP_SERVERS=a:1", "rest.bootstrap.servers", null)]
    [InlineData(Sasl + "|KAFKA_INTER_BROKER_PASSWORD=p", "barnabas.controller.listener.enable", "false")]
    [InlineData(Sasl + "|KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=M required \\\n  a=b;", PlainLogin, "M required a=b;")]
    [InlineData(
        "KAFKA_LISTENERS=SASL_SSL://:1|KAFKA_SECURITY_INTER_BROKER_PROTOCOL=SASL_SSL|KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN"
            + "|KAFKA_LISTENER_NAME_SASL_SSL_SASL_ENABLED_MECHANISMS=PLAIN",
        "listener.name.sasl_ssl.sasl.enabled.mechanisms",
        "PLAIN"
    )]
    public void Variables_and_defaults_form_a_valid_configuration(string variables, string key, string? value) =>
        Assert.Equal(value, Configure(Host(variables)).StaticProperties.GetValueOrDefault(key));

    [Theory]
    [InlineData(Sasl, "publicly known")]
    [InlineData(Sasl + "|KAFKA_CLIENT_USERS=a|KAFKA_INTER_BROKER_PASSWORD=p", "Set KAFKA_CLIENT_PASSWORDS")]
    [InlineData("KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,SASL_PLAINTEXT://:9094", "Set KAFKA_CLIENT_PASSWORDS")]
    [InlineData(Sasl + "|KAFKA_CLIENT_USERS=a,b|KAFKA_CLIENT_PASSWORDS=p", "same number")]
    [InlineData(Sasl + "|KAFKA_CLIENT_PASSWORDS=p|KAFKA_CFG_AUTHORIZER_CLASS_NAME=a", "KAFKA_INTER_BROKER_PASSWORD")]
    [InlineData("KAFKA_CFG_LISTENERS=SSL://:9092", "kafka.keystore.jks")]
    [InlineData("KAFKA_CLIENT_USERS=a", "No listener uses")]
    [InlineData("KAFKA_CONFLUENT_TIER_ENABLE=true", "tiered storage")]
    [InlineData("KAFKA_CREATE_TOPICS=a:b:c", "name:partitions:replicas")]
    public void A_setting_that_cannot_be_honoured_fails_startup(string variables, string text) =>
        Assert.Contains(text, Assert.Throws<HostException>(() => Configure(Host(variables))).Message, StringComparison.Ordinal);

    [Fact]
    public void Bitnami_users_replace_the_default_account()
    {
        var properties = Configure(Host(Sasl + "|KAFKA_CLIENT_USERS=a,b|KAFKA_CLIENT_PASSWORDS_FILE=/secret", ("/secret", "p,q\n"))).StaticProperties;

        Assert.Contains("user_b=\"q\"", properties[PlainLogin], StringComparison.Ordinal);
        Assert.Contains("SCRAM-SHA-512=[name=\"b\",password=\"q\"]", properties[BrokerConfig.FormatScramCredentials], StringComparison.Ordinal);
        Assert.DoesNotContain(properties.Values, value => value.Contains("bitnami", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("|KAFKA_CLIENT_PASSWORDS=p", false)]
    [InlineData("", true)]
    public void The_JAAS_file_that_Bitnami_generates_is_required_only_without_client_passwords(string variables, bool isRequired)
    {
        var jvm = Jvm.With("-Djava.security.auth.login.config=/opt/bitnami/kafka/config/kafka_jaas.conf");

        Assert.Equal(isRequired, ContainerSettings.Read(Host(Sasl + variables), jvm).Jvm.PathOf("java.security.auth.login.config") is not null);
    }

    [Fact]
    public void The_tools_log_in_to_the_client_listener_as_the_first_Bitnami_user()
    {
        var host = Host(Sasl + "|KAFKA_CLIENT_USERS=a,b|KAFKA_CLIENT_PASSWORDS=p,q|KAFKA_CLIENT_LISTENER_NAME=SASL_PLAINTEXT");
        var client = ContainerSettings.Read(host, Jvm.With("")).ClientProperties;

        Assert.Equal(("SASL_PLAINTEXT", "SCRAM-SHA-512"), (client["security.protocol"], client["sasl.mechanism"]));
        Assert.Contains("username=\"a\" password=\"p\"", client["sasl.jaas.config"], StringComparison.Ordinal);
    }

    [Fact]
    public void Users_that_kafka_configs_recorded_before_startup_are_formatted()
    {
        var file = (ScramUser.PendingFile, "a SCRAM-SHA-256=[password=old]\na SCRAM-SHA-256=[iterations=8192,password=p],SCRAM-SHA-512=[password=q]\n");

        Assert.Equal(
            ["SCRAM-SHA-256=[name=\"a\",password=\"p\",iterations=8192]", "SCRAM-SHA-512=[name=\"a\",password=\"q\"]"],
            Configure(Host("", file)).StaticProperties[BrokerConfig.FormatScramCredentials].Split('\n').Order(StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData("broker.id=1", true)]
    [InlineData("num.partitions=1", false)]
    public void A_stray_broker_id_does_not_prevent_the_ZooKeeper_stand_in(string properties, bool mayBeZooKeeper) =>
        Assert.Equal(mayBeZooKeeper, ContainerRoles.MayBeZooKeeper(PropertiesFile.Parse(properties)));

    [Fact]
    public void Bitnami_certificates_require_client_authentication_by_default()
    {
        const string Stem = "/bitnami/kafka/config/certs/kafka.";
        var config = Configure(Host("KAFKA_CFG_LISTENERS=PLAINTEXT://:1,SSL://:2", (Stem + "keystore.jks", ""), (Stem + "truststore.jks", "")));

        Assert.Equal(("required", Stem + "truststore.jks"), (config.GetString("ssl.client.auth"), config.GetString("ssl.truststore.location")));
    }

    [Theory]
    [InlineData("/mnt/shared/config/server.properties")]
    [InlineData("/etc/kafka/docker/server.properties")]
    public void Variables_override_a_mounted_file(string path)
    {
        var config = Configure(Host("KAFKA_NUM_PARTITIONS=3", (path, "node.id=7\r\nnum.partitions=2\r\n")));

        Assert.Equal((7, 3), (config.NodeId, config.NumPartitions));
    }

    [Fact]
    public void Initial_topics_are_parsed() =>
        Assert.Equal(
            [new("a", 2, 3, null), new("b", 1, 1, "compact"), new InitialTopic("c", -1, -1, null)],
            ContainerSettings.Read(Host("KAFKA_CREATE_TOPICS=a:2:3, b:1:1:compact,c,"), Jvm.With("")).Topics
        );

    [Theory]
    [InlineData("KAFKA_ZOOKEEPER_CONNECT=z|KAFKA_ADVERTISED_HOST_NAME=k|ALLOW_PLAINTEXT_LISTENER=yes", "a")]
    [InlineData("KAFKA_ZOOKEEPER_CONNECT=z|KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://k:1|KAFKA_LISTENERS=PLAINTEXT://:1", "a")]
    [InlineData("KAFKA_ZOOKEEPER_CONNECT=z|KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://k:1", null)]
    [InlineData("KAFKA_CFG_ZOOKEEPER_CONNECT=z", null)]
    [InlineData("KAFKA_CFG_PROCESS_ROLES=broker", null)]
    [InlineData("KAFKA_PROCESS_ROLES=broker", null)]
    [InlineData("KAFKA_PROCESS_ROLES=broker|BARNABAS_CREATE_TOPICS=b:1:1", "b")]
    public void KAFKA_CREATE_TOPICS_is_ignored_with_a_warning_in_a_service_for_another_image(string variables, string? created)
    {
        var setup = ContainerSettings.Read(Host(variables + "|KAFKA_CREATE_TOPICS=a:1:1"), Jvm.With(""));

        Assert.Equal(created, setup.Topics.SingleOrDefault()?.Name);
        Assert.Equal(created != "a", setup.Warnings.Exists(warning => warning.StartsWith("Ignored KAFKA_CREATE_TOPICS", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("ZOOKEEPER_SERVER_ID=2|ZOOKEEPER_SERVERS=a:2888:3888;b:2888:3888")]
    [InlineData("ZOO_MY_ID=2|ZOO_SERVERS=server.1=a:2888:3888;2181 server.2=b:2888:3888;2181")]
    [InlineData("ZOO_SERVER_ID=2|ZOO_SERVERS=b:2888:3888::2,a:2888:3888::1")]
    public void Each_ensemble_notation_gives_the_same_quorum(string variables)
    {
        var setup = ZooKeeperVariables.Read(Host(variables) with { Mounts = ["/bitnami"] }, Jvm.With(""), Data);
        var controller = ZooKeeperFile.Translate("test", setup.Properties);

        Assert.Equal(("3002", "3001@a:2888,3002@b:2888"), (controller["node.id"], controller["controller.quorum.voters"]));
        Assert.Equal("/bitnami/zookeeper/data", setup.Properties["dataDir"]);
    }

    [Theory]
    [InlineData("ZOO_ENABLE_AUTH=yes", 1)]
    [InlineData("ZOO_ENABLE_AUTH=no", 0)]
    [InlineData("ZOOKEEPER_AUTH_PROVIDER_1=a", 1)]
    public void ZooKeeper_security_variables_are_detected(string variables, int count) =>
        Assert.Equal(count, ZooKeeperSecurity.FindSettings(ZooKeeperVariables.Read(Host(variables), Jvm.With(""), Data).Properties, Jvm.With("")).Count);

    [Fact]
    public void A_worker_uses_the_REST_port_and_drops_only_monitoring_interceptors() =>
        Assert.Equal(
            PropertiesFile.Parse("listeners=http://:28083\nproducer.interceptor.classes=Own"),
            ConnectVariables.Read(Host("CONNECT_REST_PORT=28083|CONNECT_PRODUCER_INTERCEPTOR_CLASSES=io.confluent.monitoring.A,Own"), Jvm.With("")).Properties
        );

    [Theory]
    [InlineData("BOOTSTRAP_SERVERS=k:1|CONNECT_BOOTSTRAP_SERVERS=other:1", "bootstrap.servers", "k:1")]
    [InlineData("KAFKA_PORT_9092_TCP=tcp://kafka:9092", "bootstrap.servers", "kafka:9092")]
    [InlineData("BOOTSTRAP_SERVERS=k:1", "group.id", "1")]
    [InlineData("BOOTSTRAP_SERVERS=k:1", "offset.flush.interval.ms", null)]
    [InlineData("BOOTSTRAP_SERVERS=k:1|REST_PORT=8084", "listeners", "http://:8084")]
    [InlineData("BOOTSTRAP_SERVERS=k:1|KEY_CONVERTER=StringConverter", "key.converter", "StringConverter")]
    [InlineData("BOOTSTRAP_SERVERS=k:1|CONNECT_VALUE_CONVERTER=StringConverter", "value.converter", "StringConverter")]
    public void The_variables_of_Debeziums_image_configure_a_complete_worker(string variables, string key, string? expected)
    {
        var setup = ConnectVariables.Read(Host($"CONFIG_STORAGE_TOPIC=c|OFFSET_STORAGE_TOPIC=o|{variables}"), Jvm.With(""));

        Assert.Equal(expected, WorkerConfig.Distributed(setup.Properties).Values.Originals.GetValueOrDefault(key));
    }

    [Fact]
    public void A_node_does_not_start_empty_next_to_existing_data()
    {
        var wurstmeister = Host("", ("/kafka/kafka-logs-a/meta.properties", "")) with { Mounts = ["/kafka"], ListDirectories = _ => ["/kafka/kafka-logs-a"] };

        Assert.Throws<HostException>(() => ContainerVolumes.Apply([], Data, wurstmeister));
        Assert.Throws<HostException>(() => ContainerVolumes.Apply(new() { ["log.dirs"] = "/data" }, Data, Host("", (Data + "/meta.properties", ""))));
    }

    [Fact]
    public void ZooKeeper_era_lines_override_the_shipped_file()
    {
        var file = ShippedProperties.Load("server.properties");
        Assert.True(ShippedProperties.IsUnchanged(file));
        (file["broker.id"], file["zookeeper.connect"]) = ("0", "a,b,c");

        Assert.Equal(0, BrokerConfig.Create(file).NodeId);
        Assert.True(BrokerConfig.Create(ShippedProperties.AsZooKeeperEra(file)!) is { NodeId: 0, IsController: false, QuorumBootstrapServers.Count: 3 });
    }

    private static BrokerConfig Configure(ContainerHost host)
    {
        var (setup, defaults) = (ContainerSettings.Read(host, Jvm.With("")), StartVerb.Defaults("localhost:9092", Data));
        ContainerListeners.Apply(setup, defaults, "localhost", 9092);
        return NodeConfiguration.Create(setup.Properties, defaults, setup.Jvm);
    }

    private static ContainerHost Host(string variables, params (string Path, string Text)[] files)
    {
        var pairs = variables.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(entry => entry.Split('=', 2));
        var texts = files.ToDictionary();
        return new(pairs.ToDictionary(pair => pair[0], pair => pair[1]), [], texts.ContainsKey, path => texts[path])
        {
            Name = "kafka",
            RunCommand = (_, command) => command.ToUpperInvariant(),
        };
    }
}
