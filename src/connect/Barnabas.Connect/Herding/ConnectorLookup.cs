using Barnabas.Connect.Plugins;
using Barnabas.Connect.Stores;

namespace Barnabas.Connect.Herding;

internal static class ConnectorLookup
{
    /// <summary>The plugin that a connector's configuration names; null if it is not installed. Runs no plugin code.</summary>
    public static ConnectorPlugin? ConnectorOf(this PluginCatalog plugins, IReadOnlyDictionary<string, string> configs) =>
        configs.TryGetValue("connector.class", out var name) ? plugins.FindConnector(name) : null;

    /// <exception cref="RestException">The connector does not exist (404).</exception>
    public static ConnectorConfig Find(this ClusterConfigState state, string name, string? messagePrefix = null) =>
        state.Connectors.GetValueOrDefault(name)
        ?? throw (messagePrefix is null ? RestException.NoConnector(name) : new RestException(404, messagePrefix + name));
}
