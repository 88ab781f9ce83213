using Barnabas.Broker.Node;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Logs the settings that have no effect: those of the configuration file at startup, and dynamic broker, topic and group settings at startup
/// and when they are set. Runs on the metadata loader's thread.
/// </summary>
internal sealed class IneffectiveSettingsReporter(BrokerConfig config, ILogger logger, bool hasRemoteStorage = false) : IMetadataPublisher
{
    private const int MaxListedResources = 3;

    public static void ReportStatic(BrokerConfig config, ILogger logger)
    {
        foreach (var (name, value) in config.StaticProperties.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (IneffectiveSetting.OfStatic(config, name, value) is { } setting)
                Log(logger, name, "in the configuration file", setting);
        }
    }

    public void OnMetadataUpdate(MetadataDelta delta, MetadataImage image)
    {
        if (delta.Configs is null)
            return;
        // One line per key, however many topics have it.
        var found =
            from change in delta.Configs.Changes
            from pair in change.Value
            let setting = pair.Value is null ? null : Check(change.Key, pair.Key, pair.Value)
            where setting is not null
            group change.Key.Name by (change.Key.Type, pair.Key, Setting: setting);
        foreach (var resources in found.OrderBy(resources => resources.Key.Key, StringComparer.Ordinal))
        {
            var (type, name, setting) = resources.Key;
            Log(logger, UnknownKeys.Describe(name, meant: null), Describe(type, [.. resources.Order(StringComparer.Ordinal)]), setting);
        }
    }

    private IneffectiveSetting? Check(ConfigResource resource, string name, string value)
    {
        if (resource == ConfigResource.ForBroker(config.NodeId))
            return IneffectiveSetting.OfDynamic(config, name, value, isClusterDefault: false);
        if (!config.IsBroker)
            return null;
        return resource.Type switch
        {
            ConfigResourceType.Topic when name == "remote.storage.enable" && !hasRemoteStorage && bool.TryParse(value, out var isEnabled) && isEnabled => new(
                "has no effect on this broker, which has no remote storage. Set barnabas.tiered.storage"
            ),
            ConfigResourceType.Topic => IneffectiveSetting.OfOverride(ConfigDefinitions.Topic, name, value),
            ConfigResourceType.Group => IneffectiveSetting.OfOverride(ConfigDefinitions.Group, name, value),
            _ when resource == ConfigResource.DefaultBroker => IneffectiveSetting.OfDynamic(config, name, value, isClusterDefault: true),
            _ => null,
        };
    }

    private static string Describe(ConfigResourceType type, List<string> names)
    {
        if (type == ConfigResourceType.Broker)
            return "in the dynamic broker configuration";
        var kind = type == ConfigResourceType.Topic ? "topic" : "group";
        var more = names.Count > MaxListedResources ? $" and {names.Count - MaxListedResources} more" : "";
        return $"of {kind}{(names.Count > 1 ? "s" : "")} {string.Join(", ", names.Take(MaxListedResources))}{more}";
    }

    private static void Log(ILogger logger, string name, string origin, IneffectiveSetting setting) =>
        NodeLogMessages.IneffectiveSetting(logger, setting.IsWarning ? LogLevel.Warning : LogLevel.Information, name, origin, setting.Problem);
}
