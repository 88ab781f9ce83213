using Barnabas.Configuration.Brokers;

namespace Barnabas.Broker.Configuration;

/// <summary>Per-listener overrides of broker settings, such as <c>listener.name.plaintext.max.connections</c>.</summary>
internal static class ListenerOverrides
{
    /// <summary>Returns the overrides of an integer key, by listener name.</summary>
    public static Dictionary<string, int> Of(BrokerConfig config, string key)
    {
        var values = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var listener in config.Listeners)
        {
            if (config.TryGetOfListener(listener.ListenerName, key, out var value))
                values[listener.ListenerName] = (int)value!;
        }
        return values;
    }
}
