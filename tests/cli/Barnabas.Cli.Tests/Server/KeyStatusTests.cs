using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Groups;
using Barnabas.Configuration.Topics;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Checks the status column of the broker, topic and group tables against the keys that a node reads.</summary>
public sealed class KeyStatusTests
{
    private static readonly Lazy<KeyReads> Reads = new(() => new KeyReads());

    private static readonly ConfigKey[] BrokerKeys = [.. ConfigDefinitions.Broker.Keys, .. ConfigDefinitions.BrokerExtras.Keys];
    private static readonly ConfigKey[] AllKeys = [.. BrokerKeys, .. ConfigDefinitions.Topic.Keys, .. ConfigDefinitions.Group.Keys];

    private static readonly Dictionary<string, string> Node = new()
    {
        ["process.roles"] = "broker,controller",
        ["node.id"] = "1",
        ["listeners"] = "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
        ["controller.listener.names"] = "CONTROLLER",
        ["controller.quorum.voters"] = "1@localhost:9093",
    };

    [Fact]
    public void Every_implemented_key_is_read() =>
        AssertNone(
            "Implemented, but never read",
            AllKeys.Where(key => IsImplemented(key) && !IsRead(Reads.Value.All, key) && !LimitsGroupSetting(key)).Select(key => key.Name)
        );

    [Fact]
    public void No_unsupported_or_inapplicable_key_is_read()
    {
        // A custom reporter does not run, but it makes the broker offer client telemetry, as in Apache Kafka.
        var ignored = AllKeys.Where(key => !IsImplemented(key) && key.Name != "metric.reporters");
        AssertNone(
            "Read, but not marked as implemented",
            ignored.Where(key => IsRead(Reads.Value.All, key)).Select(key => $"{key.Name} ({string.Join(", ", Reads.Value.All[key.Name].Distinct())})")
        );
    }

    [Fact]
    public void Every_implemented_dynamic_key_is_read_after_startup() =>
        AssertNone(
            "Dynamic, but read only at startup",
            BrokerKeys
                .Where(key => key is { Status: ConfigKeyStatus.Implemented, UpdateMode: not ConfigUpdateMode.ReadOnly } && !IsRead(Reads.Value.Dynamic, key))
                .Select(key => key.Name)
        );

    [Fact]
    public void Key_usage_analysis_does_not_count_validation_or_unused_properties_as_reads()
    {
        // BrokerConfigChecks validates the first; BrokerConfig.LogLocalRetentionMs exposes the second.
        Assert.Empty(Reads.Value.All["early.start.listeners"]);
        Assert.Empty(Reads.Value.All["log.local.retention.ms"]);
        Assert.NotEmpty(Reads.Value.All["socket.listen.backlog.size"]);
        Assert.Empty(Reads.Value.Dynamic["socket.listen.backlog.size"]);
        Assert.Empty(Reads.Value.Dynamic["telemetry.max.bytes"]);
    }

    [Theory]
    [InlineData("barnabas.tiered.storage", "/tiered", true)]
    [InlineData("remote.log.storage.system.enable", "true", true)]
    [InlineData("remote.log.storage.system.enable", "false", false)]
    public void A_compacting_default_causes_a_warning_on_a_broker_with_tiered_storage(string key, string value, bool warns)
    {
        var config = BrokerConfig.Create(new Dictionary<string, string>(LoadShipped("server.properties")) { [key] = value });

        Assert.Equal(warns, IneffectiveSetting.OfStatic(config, "log.cleanup.policy", "compact") is { IsWarning: true });
    }

    [Theory]
    [InlineData("server.properties")]
    [InlineData("kafka-server.properties")]
    [InlineData("broker.properties")]
    [InlineData("controller.properties")]
    [InlineData("kraft/server.properties")]
    [InlineData("kraft/reconfig-server.properties")]
    [InlineData("kraft/broker.properties")]
    [InlineData("kraft/controller.properties")]
    public void The_shipped_configuration_files_cause_no_warnings(string file)
    {
        var config = BrokerConfig.Create(LoadShipped(file));

        Assert.Empty(UnknownBrokerKeys.Describe(config));
        Assert.DoesNotContain(config.StaticProperties, pair => IneffectiveSetting.OfStatic(config, pair.Key, pair.Value) is { IsWarning: true });
    }

    private static Dictionary<string, string> LoadShipped(string file) => new(PropertiesFile.Load(Path.Combine(Repository.Root, "config", file)));

    private static bool IsImplemented(ConfigKey key) => key.Status is ConfigKeyStatus.Implemented or ConfigKeyStatus.ImplementedStatically;

    // TopicConfig reads a broker key as the default of the topic key whose only synonym it is.
    private static bool IsRead(ILookup<string, string> reads, ConfigKey key) =>
        reads.Contains(key.Name)
        || ConfigDefinitions.Topic.Keys.Any(topic => TopicConfigSynonyms.BrokerKeys(topic.Name).SequenceEqual([key.Name]) && reads.Contains(topic.Name));

    // Validation is the whole purpose of the bounds of group settings, so each must reject a value just beyond it.
    private static bool LimitsGroupSetting(ConfigKey key)
    {
        if (
            key.Name.Split('.', 4) is not ["group", var protocol, ("min" or "max") and var bound, var quantity]
            || ConfigDefinitions.Group.Keys.FirstOrDefault(k => k.Name == $"{protocol}.{quantity}" || k.Name == $"{protocol}.num.{quantity}") is not { } own
        )
            return false;
        var limit = (int)own.ParsedDefault!;
        var config = BrokerConfig.Create(new Dictionary<string, string>(Node) { [key.Name] = $"{limit}" });
        var beyond = new Dictionary<string, string> { [own.Name] = $"{limit + (bound == "min" ? -1 : 1)}" };
        return Record.Exception(() => GroupConfig.Validate(config, beyond)) is ConfigException error
            && error.Message.EndsWith(key.Name, StringComparison.Ordinal);
    }

    private static void AssertNone(string problem, IEnumerable<string> keys)
    {
        var found = string.Join('\n', keys.Distinct());
        Assert.True(found.Length == 0, $"{problem} (see the status column in src/common/Barnabas.Configuration/tables):\n{found}");
    }
}
