using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Configuration;

namespace Barnabas.Client.Tests.Consumer;

public sealed class ConsumerOptionsTests
{
    [Fact]
    public void Parse_maps_Kafka_properties_to_typed_options()
    {
        var options = ConsumerOptions.Parse(
            new Dictionary<string, string>
            {
                ["bootstrap.servers"] = "one:9092,two:9093",
                ["group.id"] = "g",
                ["auto.offset.reset"] = "by_duration:PT1H30M",
                ["isolation.level"] = "read_committed",
                ["fetch.max.wait.ms"] = "250",
                ["partition.assignment.strategy"] = "org.apache.kafka.clients.consumer.StickyAssignor",
                ["no.such.thing"] = "1",
            }
        );
        Assert.Equal(["one:9092", "two:9093"], options.BootstrapServers);
        Assert.Equal(TimeSpan.FromMinutes(90), options.AutoOffsetReset.Duration);
        Assert.Equal(IsolationLevel.ReadCommitted, options.IsolationLevel);
        Assert.Equal(TimeSpan.FromMilliseconds(250), options.FetchMaxWait);
        Assert.Equal(500, options.MaxPollRecords);
        Assert.Equal(["no.such.thing"], options.UnknownNames);
        Assert.Empty(options.UnusedNames);
    }

    [Fact]
    public void Typed_defaults_match_the_config_definition()
    {
        var parsed = ConsumerOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = "one:9092", ["group.id"] = "g" });
        var typed = new ConsumerOptions { BootstrapServers = ["one:9092"], GroupId = "g" };
        Assert.Equal(
            parsed with
            {
                BootstrapServers = typed.BootstrapServers,
                AssignmentStrategies = typed.AssignmentStrategies,
                UnknownNames = typed.UnknownNames,
                UnusedNames = typed.UnusedNames,
                ClientId = typed.ClientId,
            },
            typed
        );
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("-1", null)]
    [InlineData("65536", 65536)]
    public void Socket_buffer_sizes_default_to_the_OS_values(string? text, int? bytes)
    {
        var properties = new Dictionary<string, string> { ["bootstrap.servers"] = "one:9092" };
        if (text is not null)
            properties["receive.buffer.bytes"] = properties["send.buffer.bytes"] = text;
        var options = ConsumerOptions.Parse(properties);
        Assert.Equal((bytes, bytes), (options.ReceiveBufferBytes, options.SendBufferBytes));
        Assert.Empty(options.UnusedNames);
    }

    [Fact]
    public void Java_only_properties_are_reported_as_unused()
    {
        var options = ConsumerOptions.Parse(
            new Dictionary<string, string>
            {
                ["bootstrap.servers"] = "one:9092",
                ["security.protocol"] = "SASL_SSL",
                ["ssl.truststore.location"] = "trusted.p12",
                ["ssl.provider"] = "Conscrypt",
                ["sasl.mechanism"] = "OAUTHBEARER",
                ["sasl.login.callback.handler.class"] = "org.example.TokensFromAFile",
                ["metric.reporters"] = "org.example.Reporter",
            }
        );
        Assert.Equal(["metric.reporters", "sasl.login.callback.handler.class", "ssl.provider"], options.UnusedNames);
    }

    [Theory]
    [InlineData("OAuthBearerLoginCallbackHandler")]
    [InlineData("secured.OAuthBearerLoginCallbackHandler")]
    public void A_built_in_login_callback_handler_is_not_reported_as_unused(string name)
    {
        var options = ConsumerOptions.Parse(
            new Dictionary<string, string>
            {
                ["bootstrap.servers"] = "one:9092",
                ["security.protocol"] = "SASL_SSL",
                ["sasl.mechanism"] = "OAUTHBEARER",
                ["sasl.login.callback.handler.class"] = "org.apache.kafka.common.security.oauthbearer." + name,
            }
        );
        Assert.Empty(options.UnusedNames);
    }

    [Fact]
    public void Invalid_value_is_rejected_with_the_Kafka_error_message()
    {
        var error = Assert.Throws<ConfigException>(() =>
            ConsumerOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = "a:1", ["max.poll.records"] = "0" })
        );
        Assert.Equal("Invalid value 0 for configuration max.poll.records: Value must be at least 1", error.Message);
    }

    [Theory]
    [InlineData("localhost")]
    [InlineData("localhost:9092;localhost:9093")]
    [InlineData("local host:9092")]
    [InlineData("localhost:99999")]
    public void Malformed_bootstrap_address_is_rejected(string text)
    {
        var error = Assert.Throws<ConfigException>(() => BootstrapAddresses.Parse("bootstrap.servers", [text]));
        Assert.Equal($"Invalid url in bootstrap.servers: {text}", error.Message);
    }

    [Theory]
    [InlineData("localhost:9092", "localhost", 9092)]
    [InlineData("PLAINTEXT://example.com:1234", "example.com", 1234)]
    [InlineData("[::1]:9092", "::1", 9092)]
    [InlineData("plaintext://127.0.0.1:32768/", "127.0.0.1", 32768)]
    [InlineData(" Sasl_Ssl://[fe80::1%eth0]:9093/ ,\n", "fe80::1%eth0", 9093)]
    public void All_bootstrap_address_formats_are_parsed(string text, string host, int port)
    {
        var node = Assert.Single(BootstrapAddresses.Parse("bootstrap.servers", [text]));
        Assert.Equal((host, port, -1), (node.Host, node.Port, node.Id));
    }

    [Fact]
    public void Bootstrap_addresses_are_separated_by_commas_or_whitespace() =>
        Assert.Equal([1, 2, 3, 4], BootstrapAddresses.Parse("bootstrap.servers", ["a:1 b:2/, c:3\n\td:4"]).Select(node => node.Port));

    [Fact]
    public void Admin_client_accepts_bootstrap_controllers_or_bootstrap_servers_but_not_both()
    {
        Assert.True(AdminClientOptions.Parse(new Dictionary<string, string> { ["bootstrap.controllers"] = "a:1" }).UseControllers);
        Assert.Throws<ConfigException>(() =>
            AdminClientOptions.Parse(new Dictionary<string, string> { ["bootstrap.controllers"] = "a:1", ["bootstrap.servers"] = "b:1" })
        );
    }
}
