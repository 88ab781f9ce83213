using Barnabas.Broker.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Node;

public sealed class DynamicBrokerConfigTests
{
    [Theory]
    [InlineData(ConfigResourceType.Topic, "orders", false)]
    [InlineData(ConfigResourceType.Broker, "2", false)]
    [InlineData(ConfigResourceType.Broker, "1", true)]
    [InlineData(ConfigResourceType.Broker, "", true)]
    public void Apply_reconfigures_the_broker_only_for_its_own_settings(ConfigResourceType type, string name, bool isReconfigured)
    {
        var started = BrokerConfig.Create(
            new Dictionary<string, string>
            {
                ["process.roles"] = "broker",
                ["node.id"] = "1",
                ["controller.listener.names"] = "CONTROLLER",
                ["controller.quorum.voters"] = "9@localhost:9093",
            }
        );
        var (config, isNotified) = (new DynamicBrokerConfig(started, NullLogger.Instance), false);
        config.Changed += _ => isNotified = true;
        var delta = new MetadataDelta(MetadataImage.Empty);
        delta.Replay(
            new ConfigRecord
            {
                ResourceType = (sbyte)type,
                ResourceName = name,
                Name = "min.insync.replicas",
                Value = "2",
            },
            0
        );

        config.Apply(delta.Apply(new MetadataProvenance(0, 0, 0)).Configs, delta.Configs!);

        Assert.Equal((isReconfigured, isReconfigured ? 2 : 1), (isNotified, config.Current.GetInt("min.insync.replicas")));
    }
}
