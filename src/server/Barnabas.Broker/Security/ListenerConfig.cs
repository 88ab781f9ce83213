using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Validation;

namespace Barnabas.Broker.Security;

/// <summary>
/// The broker configuration for one listener. Keys prefixed with <c>listener.name.NAME.</c> take precedence; SASL mechanism keys use
/// <c>listener.name.NAME.MECHANISM.</c>. All returned values are trimmed and validated against the key's definition.
/// </summary>
internal sealed class ListenerConfig(BrokerConfig config, string listenerName)
{
    public string ListenerName => listenerName;

    public BrokerConfig Broker => config;

    /// <summary>Returns the value of a key as a string, or null if unset.</summary>
    public string? Text(string key) => ConfigValue.ToText(Value(key));

    /// <summary>Returns the listener-prefixed value of a key, ignoring the broker-wide value.</summary>
    public string? OwnText(string key) => config.TryGetOfListener(listenerName, key, out var own) ? ConfigValue.ToText(own) : null;

    /// <summary>Returns the value of a key for a SASL mechanism.</summary>
    public string? MechanismText(string mechanism, string key) =>
        config.TryGetOfMechanism(listenerName, mechanism, key, out var own) ? ConfigValue.ToText(own) : null;

    /// <summary>Returns the items of a list setting.</summary>
    public IReadOnlyList<string> List(string key) => (IReadOnlyList<string>?)Value(key) ?? [];

    /// <summary>Whether any of the keys is a TLS or SASL setting of this listener or of all listeners.</summary>
    public bool HasSecurityKey(IEnumerable<string> keys) =>
        keys.Any(key =>
            (key.Contains("ssl.", StringComparison.Ordinal) || key.Contains("sasl.", StringComparison.Ordinal))
            && (
                !key.StartsWith(BrokerConfig.ListenerPrefix, StringComparison.OrdinalIgnoreCase)
                || key.StartsWith($"{BrokerConfig.ListenerPrefix}{listenerName}.", StringComparison.OrdinalIgnoreCase)
            )
        );

    private object? Value(string key) => config.TryGetOfListener(listenerName, key, out var own) ? own : config.Get(key);
}
