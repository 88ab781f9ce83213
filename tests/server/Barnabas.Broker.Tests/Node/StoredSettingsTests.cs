using Barnabas.Broker.Configuration;
using Barnabas.Broker.Node;
using Barnabas.Broker.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Topics;
using Barnabas.Metadata.Formatting;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Node;

/// <summary>Settings that are invalid or have no effect, in the configuration file and in the metadata log.</summary>
public sealed class StoredSettingsTests
{
    private const string Listeners = "listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093";

    private static readonly BrokerConfig Started = Config("");

    [Theory]
    [InlineData("max.connections.per.ip=0")]
    [InlineData("log.segment.bytes=1000")]
    [InlineData("num.replica.fetchers=many")]
    [InlineData("cordoned.log.dirs=/removed")]
    [InlineData("auto.create.topics.enable=false")]
    public void An_invalid_dynamic_setting_is_skipped_and_the_others_apply(string invalid)
    {
        var key = invalid.Split('=')[0];
        var config = Started.WithStoredDynamic(Map($"{invalid} message.max.bytes=77"), Map("log.retention.ms=-1"));

        Assert.Equal([key], config.InvalidSettings.Keys);
        Assert.Equal((-1, 77, Started.GetText(key)), (config.LogRetentionMs, config.GetInt("message.max.bytes"), config.GetText(key)));
        Assert.Equal(Started.GetText(key), Assert.Single(BrokerConfigDescriber.Describe(config, [key])).Value);
    }

    [Fact]
    public void Interdependent_settings_apply_even_if_another_setting_is_invalid()
    {
        var config = Started.WithStoredDynamic(Map("max.connections.per.ip=0 log.segment.bytes=1"), Map("max.connections.per.ip.overrides=127.0.0.1:5"));

        Assert.Equal(["log.segment.bytes"], config.InvalidSettings.Keys);
        Assert.Equal(0, config.GetInt("max.connections.per.ip"));
    }

    [Fact]
    public void An_invalid_retention_setting_keeps_its_previous_value_or_disables_retention()
    {
        var running = Started.WithStoredDynamic(Map(""), Map("log.retention.ms=5000"));

        Assert.Equal(5000, running.WithStoredDynamic(Map(""), Map("log.retention.ms=0")).LogRetentionMs);
        Assert.Equal(-1, Started.WithStoredDynamic(Map(""), Map("log.retention.ms=0")).LogRetentionMs);
        Assert.False(LogConfigs.For(Started.WithStoredDynamic(Map(""), Map("log.cleanup.policy=compacted")), Map("")).Delete);
    }

    [Fact]
    public void An_invalid_topic_override_affects_only_its_own_key()
    {
        var overrides = Map("segment.bytes=1000 retention.ms=1y cleanup.policy=compact message.format.version=2.8");
        var log = LogConfigs.For(Started, overrides);

        Assert.Equal((1 << 30, -1, true, false), (log.SegmentBytes, log.RetentionMs, log.Compact, log.Delete));
        Assert.Equal("compact", Assert.Single(TopicConfigDescriber.Describe(Started, overrides, ["cleanup.policy"])).Value);
    }

    [Fact]
    public void A_config_change_reaches_the_other_components_if_one_fails()
    {
        var loggers = new RecordingLogger();
        var dynamic = new DynamicBrokerConfig(Started, loggers);
        var seen = 0;
        dynamic.Changed += _ => throw new InvalidOperationException("broken");
        dynamic.Changed += changed => seen = changed.GetInt("message.max.bytes");
        var (delta, image) = Stored((ConfigResource.DefaultBroker, "message.max.bytes=77"));

        dynamic.Apply(image.Configs, delta.Configs!);

        Assert.Equal(77, seen);
        Assert.Contains("broken", Assert.Single(loggers.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_broker_restarts_with_its_valid_settings_and_accepts_further_changes()
    {
        var loggers = new RecordingLogger();
        await using var broker = await Brokers.StartAsync(loggers, Map(Listeners));
        // The controller does not check a value against the broker's other settings.
        await using (var controller = await RawClient.ConnectAsync(broker, 9093))
            Assert.Equal(ErrorCode.None, await SetAsync(controller, "", "log.retention.ms=987654321 log.roll.ms=0"));
        loggers.Warnings.Clear();

        await broker.RestartAsync();

        await using var raw = await RawClient.ConnectAsync(broker);
        var describe = new DescribeConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = 4,
                    ResourceName = "1",
                    ConfigurationKeys = ["log.retention.ms"],
                },
            ],
        };
        Assert.Equal("987654321", (await raw.CallAsync(describe, 4)).Results[0].Configs[0].Value);
        Assert.Contains(loggers.Warnings, line => line.StartsWith("Skipped the invalid dynamic setting log.roll.ms", StringComparison.Ordinal));
        Assert.Equal(ErrorCode.None, await SetAsync(raw, "", "message.max.bytes=77"));
        Assert.Equal(ErrorCode.InvalidRequest, await SetAsync(raw, "", "log.roll.ms=-5"));
    }

    [Theory]
    [InlineData("sasl.kerberos.service.name", true)]
    [InlineData("metric.reporters", false)]
    public async Task A_dedicated_controller_fails_only_if_it_cannot_apply_a_security_setting(string key, bool fails)
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "value=kafka");
        var config = Config(
            "process.roles=controller listeners=CONTROLLER://localhost:9093 config.providers=file "
                + "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider"
        );
        var (time, loggers) = (TimeProvider.System, new RecordingLogger());
        var (transport, disk) = (new MemoryTransport(time), new MemoryDisk(time));
        new StorageFormatter(disk, time, new Random(1), TextWriter.Null).Run(
            new StorageFormatOptions { Config = config, ClusterId = "AAAAAAAAAAEAAAAAAAAAAg" }
        );
        await using (var first = await ControllerNode.StartAsync(config, transport, disk, time, new Random(1), loggers))
        {
            await first.Core.Quorum.CaughtUp;
            var request = SetRequest("1", $"{key}=${{file:{file}:value}}");
            var response = await first.Core.Controller.SendAsync(request);
            Assert.Equal(ErrorCode.None, response.Responses[0].ErrorCode);
        }
        File.Delete(file);

        await using var second = await ControllerNode.StartAsync(config, transport, disk, time, new Random(2), loggers);

        await second.Core.Quorum.CaughtUp;
        if (fails)
            Assert.Contains($"barnabas.unchecked.security.keys={key} ", Assert.IsType<ConfigException>(await second.Failed).Message, StringComparison.Ordinal);
        else
            Assert.False(second.Failed.IsCompleted);
    }

    [Fact]
    public async Task Static_settings_without_effect_are_logged_once_without_their_values()
    {
        var loggers = new RecordingLogger();
        await using var broker = await Brokers.StartAsync(
            loggers,
            Map(
                "remote.log.metadata.manager.impl.prefix=987 num.io.threads=987 "
                    + "remote.log.storage.system.enable=false listener.name.plaintext.max.connections=987 listener.name.plaintext.log.retention.ms=987"
            )
        );

        Assert.Collection(
            loggers.Lines.Where(line => line.Text.StartsWith("The setting ", StringComparison.Ordinal)),
            line => AssertLine(line, LogLevel.Warning, "listener.name.plaintext.log.retention.ms in the configuration file has no effect"),
            line => AssertLine(line, LogLevel.Information, "num.io.threads in the configuration file is not applicable to Barnabas: the number of"),
            line => AssertLine(line, LogLevel.Warning, "remote.log.metadata.manager.impl.prefix in the configuration file is not supported")
        );
    }

    [Fact]
    public void Stored_settings_without_effect_are_logged_once_per_key_without_their_values()
    {
        var loggers = new RecordingLogger();
        var (delta, image) = Stored([
            (ConfigResource.DefaultBroker, "log.retention.mss=987 log.retention.ms=987 super.users=User:987 listener.name.other.max.connections=987"),
            (ConfigResource.ForBroker(2), "remote.fetch.max.wait.ms=987"),
            (ConfigResource.ForTopic("old"), "segment.bytes=987 message.format.version=987 retention.ms=987"),
            .. "abcde".Select(name => (ConfigResource.ForTopic($"{name}"), "remote.storage.enable=true")),
        ]);

        new IneffectiveSettingsReporter(Started, loggers).OnMetadataUpdate(delta, image);

        Assert.Collection(
            loggers.Lines,
            line => AssertLine(line, LogLevel.Warning, "log.retention.mss in the dynamic broker configuration is unknown and has no effect (did you mean"),
            line => AssertLine(line, LogLevel.Warning, "message.format.version of topic old is unknown"),
            line => AssertLine(line, LogLevel.Warning, "remote.storage.enable of topics a, b, c and 2 more has no effect on this broker"),
            line => AssertLine(line, LogLevel.Warning, "segment.bytes of topic old is invalid"),
            line => AssertLine(line, LogLevel.Warning, "super.users in the dynamic broker configuration has no effect")
        );
    }

    [Fact]
    public void The_keys_of_a_configured_plugin_are_not_reported_as_unknown()
    {
        const string keys = "cruise.control.metrics.topic=a inter.broker.protocol.version=3.9";

        Assert.Equal("cruise.control.metrics.topic, inter.broker.protocol.version", UnknownBrokerKeys.Describe(Config(keys)));
        Assert.Equal("inter.broker.protocol.version", UnknownBrokerKeys.Describe(Config($"{keys} metric.reporters=com.example.Reporter")));
    }

    private static void AssertLine((LogLevel Level, string Text) line, LogLevel level, string start)
    {
        Assert.StartsWith($"The setting {start}", line.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("987", line.Text, StringComparison.Ordinal);
        Assert.Equal(level, line.Level);
    }

    private static (MetadataDelta, MetadataImage) Stored(params (ConfigResource Resource, string Settings)[] resources)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        foreach (var (resource, settings) in resources)
        {
            foreach (var (name, value) in Map(settings))
                delta.Replay(
                    new ConfigRecord
                    {
                        ResourceType = (sbyte)resource.Type,
                        ResourceName = resource.Name,
                        Name = name,
                        Value = value,
                    },
                    0
                );
        }
        return (delta, delta.Apply(new MetadataProvenance(0, 0, 0)));
    }

    private static async Task<ErrorCode> SetAsync(RawClient client, string broker, string settings) =>
        (await client.CallAsync(SetRequest(broker, settings), 1)).Responses[0].ErrorCode;

    private static IncrementalAlterConfigsRequest SetRequest(string broker, string settings)
    {
        var resource = new IncrementalAlterConfigsRequest.AlterConfigsResource { ResourceType = (sbyte)ConfigResourceType.Broker, ResourceName = broker };
        foreach (var (name, value) in Map(settings))
            resource.Configs.Add(new() { Name = name, Value = value });
        return new IncrementalAlterConfigsRequest { Resources = [resource] };
    }

    private static BrokerConfig Config(string settings) =>
        BrokerConfig.Create(
            Map(
                $"process.roles=broker,controller node.id=1 {Listeners} controller.listener.names=CONTROLLER controller.quorum.voters=1@localhost:9093 "
                    + $"log.dirs=/data {settings}"
            )
        );

    private static Dictionary<string, string> Map(string settings)
    {
        var map = new Dictionary<string, string>();
        foreach (var pair in settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(setting => setting.Split('=', 2)))
            map[pair[0]] = pair[1];
        return map;
    }
}
