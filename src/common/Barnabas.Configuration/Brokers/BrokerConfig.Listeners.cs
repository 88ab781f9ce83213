using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Configuration.Brokers;

/// <content>
/// Per-listener overrides: <c>listener.name.NAME.KEY</c>, and <c>listener.name.NAME.MECHANISM.KEY</c> for one SASL
/// mechanism. Each is parsed with the definition of KEY. Listener and mechanism names are case-insensitive.
/// </content>
public sealed partial class BrokerConfig
{
    internal const string ListenerPrefix = "listener.name.";

    /// <summary>Gets the parsed value of a per-listener override.</summary>
    /// <returns>False if the listener does not override the key.</returns>
    public bool TryGetOfListener(string listener, string key, out object? value) => _parsed.TryGetValue(PrefixedName(listener, key), out value);

    /// <summary>Gets the parsed value for a SASL mechanism on a listener, falling back to <c>MECHANISM.KEY</c>, which applies to all listeners.</summary>
    /// <returns>False if neither is set.</returns>
    /// <exception cref="ConfigException">The value for all listeners is not valid.</exception>
    public bool TryGetOfMechanism(string listener, string mechanism, string key, out object? value)
    {
        var name = $"{mechanism.ToLowerInvariant()}.{key}";
        if (_parsed.TryGetValue(PrefixedName(listener, name), out value))
            return true;
        if (!TryGetText(name, out var text))
            return false;
        value = (ConfigDefinitions.Broker.Get(key) with { Name = name }).Parse(text);
        return true;
    }

    /// <summary>Finds the definition of a listener-prefixed key, which may also have a mechanism prefix.</summary>
    /// <param name="rest">The part after the listener name, such as <c>ssl.client.auth</c> or <c>plain.sasl.jaas.config</c>.</param>
    /// <param name="key">The key.</param>
    /// <param name="mechanism">The mechanism prefix including its dot, or empty.</param>
    internal static bool TryFindListenerKey(string rest, [MaybeNullWhen(false)] out ConfigKey key, out string mechanism)
    {
        mechanism = "";
        if (ConfigDefinitions.Broker.TryGet(rest, out key))
            return true;
        mechanism = rest[..(rest.IndexOf('.', StringComparison.Ordinal) + 1)];
        return ConfigDefinitions.Broker.TryGet(rest[mechanism.Length..], out key);
    }

    /// <summary>
    /// Finds the key definition for a property name, which may have a listener prefix. Returns null if the key is unknown or the node has no such listener.
    /// </summary>
    internal ConfigKey? FindKey(string name)
    {
        if (ConfigDefinitions.Broker.TryGet(name, out var key) || ConfigDefinitions.BrokerExtras.TryGet(name, out key))
            return key;
        if (!name.StartsWith(ListenerPrefix, StringComparison.OrdinalIgnoreCase) || ListenerOf(name) is not { } listener)
            return null;
        return TryFindListenerKey(name[(ListenerPrefix.Length + listener.Length + 1)..], out key, out _) ? key : null;
    }

    /// <summary>Returns the listener that a <c>listener.name.</c> key refers to, or null if the node has no such listener.</summary>
    internal string? ListenerOf(string name)
    {
        string? longest = null;
        foreach (var listener in Listeners.Select(listener => listener.ListenerName).Concat(ControllerListenerNames))
        {
            if (name.AsSpan(ListenerPrefix.Length).StartsWith(listener + ".", StringComparison.OrdinalIgnoreCase) && !(listener.Length <= longest?.Length))
                longest = listener;
        }

        return longest;
    }

    private static string PrefixedName(string listener, string key) => $"{ListenerPrefix}{listener.ToLowerInvariant()}.{key}";

    private void ReadListenerKeys()
    {
        foreach (var values in (IReadOnlyDictionary<string, string>[])[StaticProperties, _dynamicDefault, _dynamicBroker])
        {
            // Uppercase sorts first, so the lowercase spelling, which Kafka uses, wins if both are set.
            foreach (var name in values.Keys.Where(name => name.StartsWith(ListenerPrefix, StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal))
            {
                if (
                    ListenerOf(name) is { } listener
                    && TryFindListenerKey(name[(ListenerPrefix.Length + listener.Length + 1)..], out var key, out var mechanism)
                )
                    _parsed[PrefixedName(listener, mechanism.ToLowerInvariant() + key.Name)] = (key with { Name = name }).Parse(values[name]);
            }
        }
    }
}
