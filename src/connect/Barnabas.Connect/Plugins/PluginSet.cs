using Barnabas.Connect.Converters;
using Barnabas.Connect.Predicates;
using Barnabas.Connect.Transforms;

namespace Barnabas.Connect.Plugins;

/// <summary>The classes found in <c>plugin.path</c>, by class name.</summary>
internal sealed class PluginSet
{
    public List<ConnectorPlugin> Connectors { get; } = [];

    public Dictionary<string, Func<IConverter>> Converters { get; } = [];

    public Dictionary<string, Func<IHeaderConverter>> HeaderConverters { get; } = [];

    public Dictionary<string, Func<ITransformation>> Transformations { get; } = [];

    public Dictionary<string, Func<IPredicate>> Predicates { get; } = [];

    public List<IConnectorExtension> Extensions { get; } = [];

    public int Count => Connectors.Count + Converters.Count + HeaderConverters.Count + Transformations.Count + Predicates.Count + Extensions.Count;
}
