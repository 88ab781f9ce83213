using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;

namespace Barnabas.Metadata.Tests;

public sealed class TieredTopicValidationTests
{
    [Fact]
    public void A_dedicated_controller_without_remote_storage_names_itself_as_the_cause()
    {
        var node = BrokerConfig.Create(
            new Dictionary<string, string>
            {
                ["process.roles"] = "controller",
                ["node.id"] = "7",
                ["controller.quorum.voters"] = "7@localhost:9093",
                ["listeners"] = "CONTROLLER://localhost:9093",
                ["controller.listener.names"] = "CONTROLLER",
            }
        );
        var configs = new Dictionary<string, string> { ["remote.storage.enable"] = "true" };

        var error = Assert.Throws<ConfigException>(() =>
            ResourceConfigValidation.Validate(new(ConfigResourceType.Topic, "readings"), configs, new Dictionary<string, string>(), node)
        );

        Assert.Contains("Tiered Storage functionality is disabled in the broker's controller", error.Message, StringComparison.Ordinal);
        Assert.Contains("Set barnabas.tiered.storage on every controller and broker; node 7 lacks it", error.Message, StringComparison.Ordinal);
    }
}
