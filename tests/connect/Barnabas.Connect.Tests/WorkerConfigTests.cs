using Barnabas.Configuration;
using Barnabas.Connect.Worker;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for typos and invalid values in the worker configuration.</summary>
public sealed class WorkerConfigTests
{
    [Theory]
    [InlineData("producer.ack", "all", "producer.ack (did you mean producer.acks?)")]
    [InlineData("listener", "http://:8083", "listener (did you mean listeners?)")]
    [InlineData("listeners.https.ssl.client.auht", "required", "listeners.https.ssl.client.auht (did you mean listeners.https.ssl.client.auth?)")]
    [InlineData("something.of.nobody", "1", "something.of.nobody")]
    [InlineData("listeners.HTTPS.ssl.client.auth", "required", "")]
    [InlineData("value.converter.schemas.enable", "false", "")]
    [InlineData("config.storage.retention.bytes", "-1", "")]
    [InlineData("ssl.truststore.location", "/a", "")]
    [InlineData("admin.listeners.https.ssl.client.auth", "required", "")]
    public void An_unknown_key_is_reported_with_a_suggestion(string key, string value, string description) =>
        Assert.Equal(description, Create(key, value, isUnchecked: true).DescribeUnknownKeys());

    [Theory]
    [InlineData("rest.extension.class", "rest.extension.classes")]
    [InlineData("rest.extensions.classes", "rest.extension.classes")]
    [InlineData("listener", "listeners")]
    [InlineData("authentication.method", "rest.extension.classes")]
    [InlineData("rest.servlet.initializor.classes", "rest.extension.classes")]
    [InlineData("listeners.https.ssl.client.authentication", "listeners.https.ssl.client.auth")]
    [InlineData("listeners.https.ssl.client.auht", "listeners.https.ssl.client.auth")]
    [InlineData("listener.https.ssl.client.auth", "listeners.https.ssl.client.auth")]
    [InlineData("connector.client.config.overide.policy", "connector.client.config.override.policy")]
    [InlineData("config.providers.file.allowed.paths", "config.providers.file.param.allowed.paths")]
    [InlineData("config.providers.file.params.allowed.paths", "config.providers.file.param.allowed.paths")]
    [InlineData("config.providers.env.param.allowlist.patern", "config.providers.env.param.allowlist.pattern")]
    public void A_misspelled_security_key_fails_startup(string key, string intended)
    {
        var error = Assert.Throws<ConfigException>(() => Create(key, "x"));

        Assert.Contains($"did you mean {intended}?", error.Message, StringComparison.Ordinal);
        Assert.Contains($"barnabas.unchecked.security.keys={key}", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("listeners.HTTPS.ssl.client.auth", "none")]
    [InlineData("authentication.method", "NONE")]
    [InlineData("config.providers.env.param.allowlist.pattern", "APP_.*")]
    [InlineData("connector.client.config.override.allowlist", "acks")]
    [InlineData("listeners.https.ssl.keystore.type", "PEM")]
    public void A_correct_security_key_is_accepted(string key, string value) => Assert.Equal(value, Create(key, value).Values.Originals[key]);

    [Theory]
    [InlineData("producer.acks", "7", "Invalid value 7 for configuration producer.acks: String must be one of: all, -1, 0, 1")]
    [InlineData(
        "consumer.enable.auto.commit",
        "yes",
        "Invalid value yes for configuration consumer.enable.auto.commit: Expected value to be either true or false"
    )]
    [InlineData("admin.retries", "many", "Invalid value many for configuration admin.retries: Not a number of type INT")]
    public void An_invalid_client_setting_fails_startup(string key, string value, string message) =>
        Assert.Equal(message, Assert.Throws<ConfigException>(() => Create(key, value)).Message);

    private static WorkerConfig Create(string key, string value, bool isUnchecked = false) =>
        WorkerConfig.Standalone(
            new Dictionary<string, string>
            {
                ["bootstrap.servers"] = "localhost:9092",
                ["key.converter"] = "org.apache.kafka.connect.storage.StringConverter",
                ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
                ["offset.storage.file.filename"] = "offsets",
                ["barnabas.unchecked.security.keys"] = isUnchecked ? key : "",
                [key] = value,
            }
        );
}
