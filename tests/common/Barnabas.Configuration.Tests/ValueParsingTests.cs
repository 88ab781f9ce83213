using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Tests;

/// <summary>Checks every defined key to ensure that hand-typed values are not misinterpreted.</summary>
public sealed class ValueParsingTests
{
    private static readonly string[] Tables = ["broker", "broker-extras", "topic", "group", "client-metrics", "producer", "consumer", "admin"];

    [Fact]
    public void Whitespace_around_a_value_is_ignored()
    {
        foreach (var key in Tables.SelectMany(table => ConfigTable.Load(table).Keys))
        foreach (var value in Samples(key))
            Assert.Equal(Shown(key, key.Parse(value)), Shown(key, key.Parse($" {value} \t")));
    }

    [Fact]
    public void Every_enum_and_boolean_key_rejects_an_unknown_value()
    {
        var keys = Tables.SelectMany(table => ConfigTable.Load(table).Keys).Where(key => Words(key).Count > 0 || key.Type == ConfigType.Boolean).ToList();
        Assert.Contains(keys, key => key.Name == "ssl.client.auth");
        foreach (var key in keys)
            Assert.StartsWith(
                $"Invalid value nonsense for configuration {key.Name}: ",
                Assert.Throws<ConfigException>(() => key.Parse("nonsense")).Message,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public void Listener_overrides_are_parsed_regardless_of_listener_name_case()
    {
        var samples = ConfigDefinitions.Broker.Keys.SelectMany(key => Samples(key).TakeLast(1).Select(value => (Key: key, Value: value))).ToList();
        Assert.True(samples.Count > 300);
        foreach (var name in (string[])["plaintext", "PLAINTEXT", "PlainText"])
        {
            var config = BrokerConfigTests.Create(string.Join('\n', samples.Select(sample => $"listener.name.{name}.{sample.Key.Name}={sample.Value} ")));
            foreach (var (key, value) in samples)
            {
                Assert.True(config.TryGetOfListener("PLAINTEXT", key.Name, out var own), key.Name);
                Assert.Equal(Shown(key, key.Parse(value)), Shown(key, own));
            }
        }
    }

    [Theory]
    [InlineData("ssl.client.auth=REQUIRED", "ssl.client.auth", "String must be one of: required, requested, none")]
    [InlineData(
        "listener.name.plaintext.ssl.client.auth=REQUIRED",
        "listener.name.plaintext.ssl.client.auth",
        "String must be one of: required, requested, none"
    )]
    [InlineData(
        "listener.name.PLAINTEXT.ssl.client.auth=REQUIRED",
        "listener.name.PLAINTEXT.ssl.client.auth",
        "String must be one of: required, requested, none"
    )]
    [InlineData(
        "listener.name.plaintext.PLAIN.connections.max.reauth.ms=REQUIRED",
        "listener.name.plaintext.PLAIN.connections.max.reauth.ms",
        "Not a number of type LONG"
    )]
    [InlineData("listener.name.plaintext.max.connections=REQUIRED", "listener.name.plaintext.max.connections", "Not a number of type INT")]
    [InlineData("allow.everyone.if.no.acl.found=REQUIRED", "allow.everyone.if.no.acl.found", "Expected value to be either true or false")]
    public void An_invalid_value_fails_startup_with_an_error_that_names_the_key(string line, string key, string reason) =>
        Assert.Equal($"Invalid value REQUIRED for configuration {key}: {reason}", Assert.Throws<ConfigException>(() => BrokerConfigTests.Create(line)).Message);

    [Fact]
    public void An_invalid_dynamic_value_is_rejected()
    {
        var config = BrokerConfigTests.Create("listener.name.plaintext.ssl.client.auth=required ");
        Assert.True(config.TryGetOfListener("PLAINTEXT", "ssl.client.auth", out var own));
        Assert.Equal("required", own);
        foreach (
            var name in (string[])["listener.name.plaintext.ssl.client.auth", "listener.name.Plaintext.ssl.client.auth", "leader.replication.throttled.rate"]
        )
            Assert.Throws<ConfigException>(() =>
                config.WithDynamic(new Dictionary<string, string> { [name] = "none at all" }, new Dictionary<string, string>())
            );
        var changed = config.WithDynamic(
            new Dictionary<string, string> { ["listener.name.PLAINTEXT.ssl.client.auth"] = "requested " },
            new Dictionary<string, string>()
        );
        Assert.True(changed.TryGetOfListener("PLAINTEXT", "ssl.client.auth", out own));
        Assert.Equal("requested", own);
    }

    [Fact]
    public void The_lowercase_listener_prefix_wins_if_both_spellings_are_set()
    {
        foreach (
            var lines in (string[])
                [
                    "listener.name.plaintext.max.connections=1\nlistener.name.PLAINTEXT.max.connections=2",
                    "listener.name.PLAINTEXT.max.connections=2\nlistener.name.plaintext.max.connections=1",
                ]
        )
        {
            Assert.True(BrokerConfigTests.Create(lines).TryGetOfListener("PLAINTEXT", "max.connections", out var value));
            Assert.Equal(1, value);
        }
    }

    [Fact]
    public void A_mechanism_key_can_apply_to_one_listener_or_all_listeners()
    {
        var config = BrokerConfigTests.Create("plain.connections.max.reauth.ms= 5\nlistener.name.controller.Plain.connections.max.reauth.ms= 7 ");
        Assert.True(config.TryGetOfMechanism("PLAINTEXT", "PLAIN", "connections.max.reauth.ms", out var common));
        Assert.True(config.TryGetOfMechanism("CONTROLLER", "PLAIN", "connections.max.reauth.ms", out var own));
        Assert.Equal((5L, 7L), (common, own));
        Assert.False(config.TryGetOfMechanism("PLAINTEXT", "SCRAM-SHA-256", "connections.max.reauth.ms", out _));
    }

    private static string Shown(ConfigKey key, object? value) => $"{key.Name}={value?.GetType()} {ConfigValue.ToDisplay(value)}";

    // The key's default, plus non-default values if any can be derived.
    private static IEnumerable<string> Samples(ConfigKey key)
    {
        if (key.Default is { Length: > 0 } standard)
            yield return standard;
        foreach (var word in Words(key))
            yield return word;
        if (key.Type == ConfigType.Boolean)
            yield return "TRUE";
        if ((key.Validator is null && key.Type != ConfigType.Boolean) || (key.Validator is ListValidator && Words(key).Count == 0))
            yield return key.Type is ConfigType.String or ConfigType.Password or ConfigType.Class or ConfigType.List ? "/some path/Ä=b" : "7";
    }

    private static IReadOnlyList<string> Words(ConfigKey key) =>
        key.Validator switch
        {
            OneOfValidator or EitherValueValidator => key.Validator.Describe().Split('[')[1].TrimEnd(']').Split(", "),
            ListValidator when key.Validator.Describe().Length > 0 => key.Validator.Describe().Trim('[', ']').Split(", "),
            _ => [],
        };
}
