using Barnabas.Cli.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Server;
using Barnabas.Server.Container;

namespace Barnabas.Cli.Tests.Server;

public sealed class ContainerSettingsTests
{
    private const string Default = "/var/lib/barnabas";

    [Theory]
    [InlineData("CUSTOM_INIT_SCRIPT")]
    [InlineData("KAFKA_CLIENT_PASSWORDS")]
    [InlineData("KAFKA_INTER_BROKER_PASSWORD_FILE")]
    [InlineData("KAFKA_TLS_CLIENT_AUTH")]
    [InlineData("CONNECT_BOOTSTRAP_SERVERS")]
    [InlineData("ZOOKEEPER_CLIENT_PORT")]
    [InlineData("SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS")]
    public void A_variable_meant_for_another_container_image_fails_startup(string name)
    {
        var message = Assert.Throws<HostException>(() => Read($"{name}=marker")).Message;
        Assert.Contains($"remove {name}", message, StringComparison.Ordinal);
        Assert.DoesNotContain("marker", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("KAFKA_TLS_ENABLED=false", "tls.enabled")]
    [InlineData("KAFKA_BROKER_PASSWORD=secret\nKAFKA_SSL_KEY_PASSWORD=${env:KAFKA_BROKER_PASSWORD}", "ssl.key.password")]
    public void A_variable_meant_for_another_container_image_is_accepted_if_it_is_false_or_a_config_provider_references_it(string variables, string key) =>
        Assert.Contains(key, Read(variables).Keys);

    [Fact]
    public void Kubernetes_service_link_variables_and_unrelated_variables_are_ignored() =>
        Assert.Empty(
            Read(
                """
                KAFKA_PORT=tcp://10.0.0.1:9092
                KAFKA_TLS_PORT_9094_TCP_ADDR=10.0.0.1
                KAFKA_TLS_SERVICE_PORT=9094
                CONNECT_SERVICE_HOST=10.0.0.2
                CONNECT_REST_PORT=tcp://10.0.0.2:8083
                ZOOKEEPER_CLIENT_PORT=tcp://10.0.0.3:2181
                CONNECT_TIMEOUT=5
                SCHEMA_REGISTRY_URL=http://registry
                """
            )
        );

    [Fact]
    public void Secret_files_are_read() =>
        Assert.Equal(
            PropertiesFile.Parse(
                """
                ssl.keystore.location=/etc/kafka/secrets/node.p12
                ssl.keystore.password=text of /etc/kafka/secrets/password
                listener.name.a.plain.sasl.jaas.config=text of /run/secrets/jaas
                sasl.oauthbearer.assertion.file=/assertion
                """
            ),
            Read(
                """
                KAFKA_SSL_KEYSTORE_FILENAME=node.p12
                KAFKA_SSL_KEYSTORE_CREDENTIALS=password
                KAFKA_LISTENER_NAME_A_PLAIN_SASL_JAAS_CONFIG_FILE=/run/secrets/jaas
                KAFKA_SASL_OAUTHBEARER_ASSERTION_FILE=/assertion
                """,
                "/etc/kafka/secrets/password",
                "/run/secrets/jaas"
            )
        );

    [Fact]
    public void Variables_set_the_location_and_the_secret_of_tiered_storage() =>
        Assert.Equal(
            PropertiesFile.Parse("barnabas.tiered.storage=s3://lake/a\nrsm.config.storage.aws.secret.access.key=text of /run/secrets/s3"),
            Read("KAFKA_BARNABAS_TIERED_STORAGE=s3://lake/a\nKAFKA_RSM_CONFIG_STORAGE_AWS_SECRET_ACCESS_KEY_FILE=/run/secrets/s3", "/run/secrets/s3")
        );

    [Fact]
    public void A_missing_secret_file_fails_startup() =>
        Assert.Equal(
            "The file that KAFKA_SSL_KEY_CREDENTIALS names does not exist or cannot be read",
            Assert.Throws<HostException>(() => Read("KAFKA_SSL_KEY_CREDENTIALS=marker")).Message
        );

    [Fact]
    public void A_second_mounted_properties_file_fails_startup_but_referenced_certificates_do_not()
    {
        Assert.Throws<HostException>(() => Read("", "/mnt/shared/config/server.properties", "/etc/kafka/server.properties"));
        Assert.Single(Read("KAFKA_SSL_KEYSTORE_LOCATION=/bitnami/kafka/config/certs/a.jks", "/bitnami/kafka/config/certs"));
    }

    [Theory]
    [InlineData("/var/lib/kafka/data", "/var/lib/kafka/data")]
    [InlineData("/bitnami/kafka", "/bitnami/kafka/data")]
    [InlineData("/etc/kafka/secrets", null)]
    public void A_new_node_uses_the_mounted_volume(string mount, string? directory)
    {
        var properties = new Dictionary<string, string>();
        Assert.Null(ContainerVolumes.Apply(properties, Default, Host("", ["/", Default, mount])));
        Assert.Equal(directory, properties.GetValueOrDefault("log.dirs"));
    }

    [Fact]
    public void Existing_data_in_the_default_directory_still_opens()
    {
        var properties = new Dictionary<string, string>();
        Assert.NotNull(ContainerVolumes.Apply(properties, Default, Host("", [Default, "/var/lib/kafka/data"], $"{Default}/meta.properties")));
        Assert.Empty(properties);
    }

    [Fact]
    public void A_new_node_fails_to_start_if_its_log_directories_are_not_on_a_mounted_volume()
    {
        var host = Host("", ["/", "/data", "/var/lib/kafka/data"]);
        Assert.Throws<HostException>(() => ContainerVolumes.Apply(new() { ["log.dirs"] = "/srv/logs" }, Default, host));
        Assert.Null(ContainerVolumes.Apply(new() { ["log.dirs"] = "/data/logs" }, Default, host));
    }

    [Fact]
    public void A_new_node_uses_the_volume_instead_of_a_temporary_directory()
    {
        var properties = new Dictionary<string, string> { ["log.dirs"] = "/tmp/kafka-logs" };
        Assert.NotNull(ContainerVolumes.Apply(properties, Default, Host("", ["/", "/var/lib/kafka/data"])));
        Assert.Equal("/var/lib/kafka/data", properties["log.dirs"]);
    }

    [Fact]
    public void A_configured_log_dir_on_a_volume_takes_precedence_over_the_default_directory()
    {
        var properties = new Dictionary<string, string> { ["log.dir"] = "/data/logs" };
        ContainerVolumes.Apply(properties, Default, Host("", ["/", "/data"]));
        Assert.Equal("/data/logs", properties["log.dirs"]);
    }

    [Theory]
    [InlineData("KAFKA_", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP")]
    [InlineData("KAFKA_", "KAFKA_CFG_AUTHORIZER_CLASS_NAME")]
    [InlineData("KAFKA_", "KAFKA_CLIENT_USERS")]
    [InlineData("CONNECT_", "CONNECT_REST_EXTENSION_CLASSES")]
    [InlineData("CONNECT_", "CONNECT_CONNECTOR_CLIENT_CONFIG_OVERRIDE_POLICY")]
    public void CheckFileCommand_rejects_security_variables(string prefix, string name)
    {
        var file = PropertiesFile.Parse("listener.security.protocol.map=B:PLAINTEXT");

        var error = Assert.Throws<HostException>(() => ContainerSettings.CheckFileCommand(Host($"{name}=marker", []), prefix, file));

        Assert.EndsWith($"remove {name}", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("marker", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("KAFKA_SUPER_USERS=User:a", "super.users=User:a")]
    [InlineData("KAFKA_SSL_SECRET=a", "ssl.key.password=${env:KAFKA_SSL_SECRET}")]
    [InlineData("KAFKA_HEAP_OPTS=-Xmx1g\nKAFKA_SSL_SERVICE_HOST=a\nCONNECT_SSL_PROTOCOL=a", "")]
    public void CheckFileCommand_accepts_variables_that_do_not_weaken_security(string variables, string file) =>
        Assert.Null(Record.Exception(() => ContainerSettings.CheckFileCommand(Host(variables, []), "KAFKA_", PropertiesFile.Parse(file))));

    private static Dictionary<string, string> Read(string variables, params string[] files) =>
        ContainerSettings.Read(Host(variables, [], files), Jvm.With("")).Properties;

    private static ContainerHost Host(string variables, string[] mounts, params string[] files) =>
        new(PropertiesFile.Parse(variables), mounts, files.Contains, path =>
            files.Contains(path) ? $"text of {path}\n" : throw new FileNotFoundException(path)
        );
}
