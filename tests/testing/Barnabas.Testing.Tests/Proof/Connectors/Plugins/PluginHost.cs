using Barnabas.Connect.Plugins;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>The worker process in which test plugins run.</summary>
internal sealed record PluginHost(ConnectTrial Trial, SimulatedWorker Worker, SimulatedProcess Process)
{
    internal PluginCatalog Catalog()
    {
        var plugins = new PluginSet();
        plugins.Connectors.Add(new(nameof(TestSourceConnector), "1", IsSource: true, () => new TestSourceConnector(this), []));
        plugins.Connectors.Add(new(nameof(TestSinkConnector), "1", IsSource: false, () => new TestSinkConnector(this), []));
        plugins.Converters[nameof(SlowConverter)] = () => new SlowConverter(this);
        return new PluginCatalog().With(plugins);
    }

    internal ConnectorModel ModelOf(IReadOnlyDictionary<string, string> configs) => Trial.Connectors.Single(model => model.Name == configs["name"]);

    /// <summary>Fails the seed if a plugin is called before its StartAsync has created the instance.</summary>
    internal PluginInstance Started(PluginInstance? instance)
    {
        if (instance is null)
            Trial.Fail(Invariant.PluginLifecycle, $"a plugin on {Worker} was called before Start");
        return instance;
    }
}
