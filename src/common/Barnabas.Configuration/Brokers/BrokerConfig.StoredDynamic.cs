using Barnabas.Configuration.Topics;

namespace Barnabas.Configuration.Brokers;

/// <content>
/// Dynamic settings from the metadata log. They can be invalid for this node: a controller does not know the node's file, and another version
/// may have other limits.
/// </content>
public sealed partial class BrokerConfig
{
    /// <summary>The dynamic keys whose variables <see cref="WithStoredDynamic"/> could not resolve, with the errors.</summary>
    internal IReadOnlyDictionary<string, string> VariableErrors { get; private set; } = Nothing;

    /// <summary>The dynamic keys that <see cref="WithStoredDynamic"/> skipped because they are invalid, with the errors.</summary>
    internal IReadOnlyDictionary<string, ConfigException> InvalidSettings { get; private set; } = new Dictionary<string, ConfigException>();

    /// <summary>
    /// Like <see cref="WithDynamic"/>, but an invalid value or an unresolvable variable affects only its own key. The affected key keeps its current dynamic
    /// value, or is skipped if there is no such value. An invalid retention setting disables that kind of retention.
    /// </summary>
    internal BrokerConfig WithStoredDynamic(IReadOnlyDictionary<string, string> forThisBroker, IReadOnlyDictionary<string, string> forAll)
    {
        var variableErrors = new Dictionary<string, string>(StringComparer.Ordinal);
        var invalid = new Dictionary<string, ConfigException>(StringComparer.Ordinal);
        var (own, shared) = (Resolve(forThisBroker, _dynamicBroker), Resolve(forAll, _dynamicDefault));
        if (TryBuild(out var config) is not null)
        {
            // Starts from the static configuration, which is valid, and adds every setting that keeps it valid.
            List<(Dictionary<string, string> Level, string Key, string Value)> pending =
            [
                .. own.Select(pair => (own, pair.Key, pair.Value)),
                .. shared.Select(pair => (shared, pair.Key, pair.Value)),
            ];
            (config, var rejected) = AddValid(pending);
            foreach (var (level, key, error) in rejected)
            {
                invalid[key] = error;
                var previous = (level == own ? _dynamicBroker : _dynamicDefault).GetValueOrDefault(key);
                foreach (var substitute in ((string?[])[previous, ValueThatKeepsRecords(key)]).OfType<string>())
                {
                    level[key] = substitute;
                    if (TryBuild(out var substituted) is null)
                    {
                        config = substituted;
                        break;
                    }
                    level.Remove(key);
                }
            }
        }
        (config.VariableErrors, config.InvalidSettings) = (variableErrors, invalid);
        return config;

        Dictionary<string, string> Resolve(IReadOnlyDictionary<string, string> written, IReadOnlyDictionary<string, string> previous)
        {
            var resolved = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach (var (key, text) in written)
            {
                // Kafka's controller stores read-only keys from requests sent directly to it, and its brokers skip them.
                if (DynamicConfigRules.IsReadOnly(key))
                {
                    invalid[key] = new ConfigException($"Cannot update these configs dynamically: [{key}]");
                    continue;
                }
                try
                {
                    resolved[key] = _variables.Resolve(text, []);
                }
                catch (ConfigException error)
                {
                    variableErrors[key] = error.Message;
                    if (previous.TryGetValue(key, out var value))
                        resolved[key] = value;
                }
            }
            return resolved;
        }

        (BrokerConfig, List<(Dictionary<string, string>, string, ConfigException)>) AddValid(
            List<(Dictionary<string, string> Level, string Key, string Value)> pending
        )
        {
            own.Clear();
            shared.Clear();
            TryBuild(out var valid);
            // Several passes, because one setting can require another that follows it.
            while (true)
            {
                List<(Dictionary<string, string>, string, ConfigException)> rejected = [];
                foreach (var setting in pending.Where(setting => !setting.Level.ContainsKey(setting.Key)))
                {
                    setting.Level[setting.Key] = setting.Value;
                    if (TryBuild(out var next) is not { } error)
                    {
                        valid = next;
                        continue;
                    }
                    setting.Level.Remove(setting.Key);
                    rejected.Add((setting.Level, setting.Key, error));
                }
                if (pending.RemoveAll(setting => setting.Level.ContainsKey(setting.Key)) == 0)
                    return (valid, rejected);
            }
        }

        ConfigException? TryBuild(out BrokerConfig built)
        {
            try
            {
                built = new(
                    UnresolvedProperties,
                    StaticProperties,
                    _variables,
                    (forThisBroker, own.ToDictionary()),
                    (forAll, shared.ToDictionary()),
                    Notes,
                    IsZooKeeperEra
                );
                return null;
            }
            catch (ConfigException error)
            {
                built = this;
                return error;
            }
        }
    }

    private static string? ValueThatKeepsRecords(string brokerKey) =>
        TopicConfig.ValuesThatKeepRecords.FirstOrDefault(pair => TopicConfigSynonyms.BrokerKeys(pair.Key).Contains(brokerKey)).Value;
}
