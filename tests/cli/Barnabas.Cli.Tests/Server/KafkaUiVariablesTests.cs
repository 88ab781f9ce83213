using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Server;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Configuration;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.Jvm;

namespace Barnabas.Cli.Tests.Server;

public sealed class KafkaUiVariablesTests
{
    private const string Servers = "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=kafka:9092";

    [Theory]
    [InlineData("Console", Servers)]
    [InlineData("Console", "kafka.clusters.0.bootstrapServers=kafka:9092")]
    [InlineData("Console", "SPRING_CONFIG_ADDITIONAL-LOCATION=/ui.yml")]
    [InlineData("Broker", Servers + "\nKAFKA_NODE_ID=1")]
    [InlineData("Console", Servers + "\nKAFKA_NODE_ID=1\nBARNABAS_ROLE=console")]
    public void The_variables_select_the_console_unless_another_role_has_variables(string role, string variables) =>
        Assert.Equal(role, ContainerRoles.Detect(Host(variables), "/data").ToString());

    [Fact]
    public void A_broker_reports_the_variables_and_does_not_apply_them()
    {
        var host = Host(Servers + "\nKAFKA_NODE_ID=1");
        var setup = ContainerSettings.Read(host, JvmOptions.Parse("start", host.Variables.GetValueOrDefault, host.ReadFile));
        Assert.Equal(["node.id"], setup.Properties.Keys);
        Assert.Contains("BARNABAS_ROLE=console", setup.Warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181")]
    [InlineData("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092")]
    [InlineData("ZOOKEEPER_CLIENT_PORT=2181")]
    [InlineData("BARNABAS_ROLE=broker")]
    public void Another_role_starts_no_console_and_reports_the_access_rules(string variable)
    {
        var host = Host($"{Servers}\nKAFKA_CLUSTERS_0_READONLY=true\nAUTH_TYPE=LOGIN_FORM\n{variable}");
        var warning = ContainerStart.Read(host, ContainerRoles.Detect(host, "/data"), "/data").Warning;
        Assert.Matches("AUTH_TYPE.*KAFKA_CLUSTERS_0_READONLY.*BARNABAS_ROLE=console", warning);

        var parser = new ArgumentParser("start");
        var console = new NodeConsoleOptions(parser);
        Assert.NotNull(console.Read(parser.Parse([]), TimeProvider.System, Host(variable)));
        Assert.Null(console.Read(parser.Parse([]), TimeProvider.System, host));
        var error = Assert.Throws<VerbException>(() => console.Read(parser.Parse(["--console-listener", "0.0.0.0:8080"]), TimeProvider.System, host));
        Assert.Contains("BARNABAS_ROLE=console", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Clusters_with_security_and_Connect_and_a_registry_are_translated()
    {
        var setup = KafkaUiVariables.Read(
            Host(
                """
                KAFKA_HOME=/opt/kafka
                SERVER_PORT=9000
                SERVER_SERVLET_CONTEXT_PATH=/ui
                AUTH_TYPE=login_form
                SPRING_SECURITY_USER_NAME=ops
                SPRING_SECURITY_USER_PASSWORD={noop}{secret}
                KAFKA_CLUSTERS_0_NAME=plant
                KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=a:9093,b:9093
                KAFKA_CLUSTERS_0_SSL_TRUSTSTORE_LOCATION=/trust.jks
                KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL=SASL_SSL
                KAFKA_CLUSTERS_0_PROPERTIES_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM=
                KAFKA_CLUSTERS_0_KAFKACONNECT_0_ADDRESS=https://worker:8083
                KAFKA_CLUSTERS_0_KAFKACONNECT_0_USERNAME=eve
                KAFKA_CLUSTERS_0_KAFKACONNECT_0_PASSWORD=p@ss
                KAFKA_CLUSTERS_0_KAFKACONNECT_0_KEYSTORELOCATION=/client.jks
                KAFKA_CLUSTERS_0_SCHEMAREGISTRY=registry:8081
                KAFKA_CLUSTERS_0_SCHEMAREGISTRYAUTH_USERNAME=bob
                KAFKA_CLUSTERS_0_SCHEMAREGISTRYAUTH_PASSWORD=pw
                kafka.clusters.10.name=office
                kafka.clusters.10.bootstrap-servers=c:9092
                KAFKA_CLUSTERS_10_SCHEMAREGISTRY=http://other:8081
                KAFKA_CLUSTERS_10_SCHEMAREGISTRYAUTH_OAUTH_TOKENURL=http://login/token
                KAFKA_CLUSTERS_10_SCHEMAREGISTRYAUTH_OAUTH_CLIENTID=ui
                KAFKA_CLUSTERS_10_SCHEMAREGISTRYAUTH_OAUTH_CLIENTSECRET=shh
                KAFKA_CLUSTERS_10_SCHEMAREGISTRYAUTH_OAUTH_SCOPES=read, write
                JAVA_OPTS=-Xmx1g -Dkafka.clusters[10].readOnly=true
                """
            )
        );

        Assert.Equal(
            PropertiesFile.Parse(
                """
                listener.host=0.0.0.0
                listener.port=9000
                listener.base.path=/ui
                login.user=ops
                login.password={secret}
                clusters.0.name=plant
                clusters.0.bootstrap.servers=a:9093,b:9093
                clusters.0.ssl.truststore.location=/trust.jks
                clusters.0.security.protocol=SASL_SSL
                clusters.0.ssl.endpoint.identification.algorithm=
                clusters.0.connect.url=https://eve:p%40ss@worker:8083
                clusters.0.connect.ssl.truststore.location=/trust.jks
                clusters.0.connect.ssl.keystore.location=/client.jks
                clusters.0.schema.registry.url=http://registry:8081
                clusters.0.schema.registry.basic.auth.user.info=bob:pw
                clusters.10.name=office
                clusters.10.bootstrap.servers=c:9092
                clusters.10.read.only=true
                clusters.10.schema.registry.url=http://other:8081
                clusters.10.schema.registry.bearer.auth.issuer.endpoint.url=http://login/token
                clusters.10.schema.registry.bearer.auth.client.id=ui
                clusters.10.schema.registry.bearer.auth.client.secret=shh
                clusters.10.schema.registry.bearer.auth.scope=read write
                """
            ),
            setup.Properties
        );
        Assert.Empty(setup.Warnings);
    }

    [Theory]
    [InlineData("AUTH_TYPE", "OAUTH2")]
    [InlineData("AUTH_TYPE", "LDAP")]
    [InlineData("auth.type", "marker")]
    [InlineData("AUTH_ENABLED", "true")]
    [InlineData("SPRING_LDAP_URLS", "marker")]
    [InlineData("AUTH_OAUTH2_CLIENT_GITHUB_CLIENTSECRET", "marker")]
    [InlineData("RBAC_ROLES_0_NAME", "marker")]
    [InlineData("KAFKA_CLUSTERS_0_MASKING_0_TYPE", "marker")]
    [InlineData("KAFKA_CLUSTERS_0_PRODUCERPROPERTIES_SASL_JAAS_CONFIG", "marker")]
    [InlineData("SERVER_SSL_CLIENT_AUTH", "marker")]
    [InlineData("SPRING_CONFIG_ADDITIONAL-LOCATION", "marker")]
    [InlineData("SPRING_APPLICATION_JSON", "marker")]
    public void An_access_rule_that_cannot_be_enforced_stops_the_start(string name, string value)
    {
        var message = Assert.Throws<HostException>(() => KafkaUiVariables.Read(Host($"{Servers}\n{name}={value}"))).Message;
        Assert.EndsWith($"remove {name}", message, StringComparison.Ordinal);
        Assert.DoesNotContain("marker", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("AUTH_TYPE=LOGIN_FORM", "requires SPRING_SECURITY_USER_PASSWORD")]
    [InlineData("AUTH_TYPE=LOGIN_FORM\nSPRING_SECURITY_USER_PASSWORD={bcrypt}abc", "cannot be a hash")]
    [InlineData("AUTH_TYPE=LOGIN_FORM\nSPRING_SECURITY_USER_PASSWORD=${SECRET}", "or a placeholder")]
    [InlineData("KAFKA_CLUSTERS_0_READONLY=ture", "must be true or false")]
    [InlineData("KAFKA_CLUSTERS_0_READONLY=false\nKAFKA_CLUSTERS_0_READ_ONLY=true", "have different values")]
    [InlineData("KAFKA_CLUSTERS_0_NAME=a\nKAFKA_CLUSTERS_1_NAME=b", "KAFKA_CLUSTERS_1_BOOTSTRAPSERVERS is missing")]
    [InlineData("SERVER_SSL_ENABLED=true", "requires SERVER_SSL_KEY_STORE")]
    [InlineData("DYNAMIC_CONFIG_ENABLED=true", "/etc/kafkaui/dynamic_config.yaml", "/etc/kafkaui/dynamic_config.yaml")]
    [InlineData("", "/application.yml", "/application.yml")]
    public void An_invalid_setting_or_a_configuration_file_stops_the_start(string variables, string expected, params string[] files) =>
        Assert.Contains(
            expected,
            Assert.Throws<HostException>(() => KafkaUiVariables.Read(Host($"{Servers}\n{variables}", files))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("KAFKA_CLUSTERS_0_ZOOKEEPER")]
    [InlineData("KAFKA_CLUSTERS_0_METRICS_PASSWORD")]
    [InlineData("KAFKA_CLUSTERS_0_KAFKACONNECT_1_ADDRESS")]
    [InlineData("KAFKA_CLUSTERS_0_PROPERTIES_READ_ONLY")]
    [InlineData("SPRING_SECURITY_USER_PASSWORD")]
    public void A_setting_without_an_effect_is_reported_without_its_value(string name)
    {
        var setup = KafkaUiVariables.Read(Host($"{Servers}\n{name}=marker"));
        Assert.StartsWith($"Ignored {name}: ", setup.Warning, StringComparison.Ordinal);
        Assert.DoesNotContain("marker", setup.Warning + string.Concat(setup.Properties.Values), StringComparison.Ordinal);
    }

    private static ContainerHost Host(string variables, params string[] files) => new(PropertiesFile.Parse(variables), [], files.Contains, File.ReadAllText);
}
