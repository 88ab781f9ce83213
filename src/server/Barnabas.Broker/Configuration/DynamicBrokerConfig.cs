using Barnabas.Broker.Node;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;
using Barnabas.Metadata.Image;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Configuration;

/// <summary>The broker configuration, including dynamic overrides (KIP-226). Written by the metadata publisher; reads are thread-safe.</summary>
internal sealed class DynamicBrokerConfig
{
    private readonly BrokerConfig _started;
    private readonly ILogger _logger;
    private volatile BrokerConfig _current;

    public DynamicBrokerConfig(BrokerConfig started, ILogger logger)
    {
        _started = started;
        _current = started;
        _logger = logger;
    }

    public BrokerConfig Current => _current;

    /// <summary>Raised after a change, on the metadata publisher's thread.</summary>
    public event Action<BrokerConfig>? Changed;

    /// <summary>Raised after <see cref="Changed"/> with the config keys that were written for this broker, even if their values did not change.</summary>
    public event Action<BrokerConfig, IReadOnlyCollection<string>>? Altered;

    /// <summary>
    /// Raised before a change is accepted, with the resulting configuration and the keys that the request names.
    /// A handler rejects the change with a <see cref="ConfigException"/>.
    /// </summary>
    public event Action<BrokerConfig, IReadOnlyCollection<string>>? Validating;

    /// <summary>Validates the configuration that results from replacing the current dynamic values with the given ones.</summary>
    /// <exception cref="ConfigException">The configuration is invalid. The message matches Kafka's.</exception>
    public void Validate(IReadOnlyDictionary<string, string> proposed, IReadOnlyCollection<string> altered, bool forThisBroker)
    {
        DynamicConfigRules.Check(proposed, forThisBroker);
        PasswordPlaceholders.Check(proposed, _started.StaticProperties);
        var current = _current;
        var next = forThisBroker
            ? current.WithStoredDynamic(proposed, current.DynamicDefaultProperties)
            : current.WithStoredDynamic(current.DynamicBrokerProperties, proposed);
        if (altered.FirstOrDefault(key => proposed.ContainsKey(key) && next.VariableErrors.ContainsKey(key)) is { } unresolved)
            throw new ConfigException(next.VariableErrors[unresolved]);
        // A setting that was already invalid must not block changes of other keys.
        foreach (var (key, error) in next.InvalidSettings)
        {
            if (!current.InvalidSettings.ContainsKey(key) || (altered.Contains(key) && proposed.ContainsKey(key)))
                throw error;
        }
        DynamicThreadPools.Check(current, next);
        Validating?.Invoke(next, altered);
    }

    /// <summary>Applies the stored settings if the delta changes any for this broker. An invalid one is logged and skipped.</summary>
    public void Apply(ConfigsImage configs, ConfigsDelta delta)
    {
        ConfigResource[] resources = [ConfigResource.ForBroker(_started.NodeId), ConfigResource.DefaultBroker];
        List<string> altered = [.. resources.Where(delta.Changes.ContainsKey).SelectMany(resource => delta.Changes[resource].Keys)];
        if (altered.Count == 0)
            return;
        var current = _current.WithStoredDynamic(configs.ConfigsOf(resources[0]), configs.ConfigsOf(resources[1]));
        foreach (var (key, reason) in current.VariableErrors.Except(_current.VariableErrors))
            BrokerLogMessages.DynamicVariableUnresolved(_logger, key, reason);
        foreach (var (key, error) in current.InvalidSettings)
        {
            if (_current.InvalidSettings.GetValueOrDefault(key)?.Message != error.Message)
                NodeLogMessages.DynamicSettingSkipped(_logger, key, IneffectiveSetting.ReasonOf(error));
        }
        _current = current;
        foreach (var handler in Delegate.EnumerateInvocationList(Changed))
            Notify(() => handler(current));
        foreach (var handler in Delegate.EnumerateInvocationList(Altered))
            Notify(() => handler(current, altered));
    }

    private void Notify(Action handler)
    {
        try
        {
            handler();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            NodeLogMessages.ReconfigurationFailed(_logger, error);
        }
    }
}
