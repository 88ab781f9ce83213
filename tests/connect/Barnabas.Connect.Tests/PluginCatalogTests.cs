using Barnabas.Connect.File;
using Barnabas.Connect.Jdbc;
using Barnabas.Connect.Plugins;

namespace Barnabas.Connect.Tests;

public sealed class PluginCatalogTests
{
    [Fact]
    public void FindConnector_loads_connector_assemblies_lazily()
    {
        var asked = 0;
        var catalog = new PluginCatalog(
            () => FilePlugins.All,
            () =>
            {
                asked++;
                return JdbcPlugins.All;
            }
        );

        Assert.Equal("org.apache.kafka.connect.file.FileStreamSinkConnector", catalog.FindConnector("FileStreamSink")?.ClassName);
        Assert.Equal(0, asked);
        Assert.Equal("io.confluent.connect.jdbc.JdbcSinkConnector", catalog.FindConnector("JdbcSink")?.ClassName);
        Assert.Null(catalog.FindConnector("NoSuchConnector"));
        Assert.Equal(4, catalog.Connectors.Count);
        Assert.Equal(1, asked);
    }

    [Fact]
    public void Built_in_connectors_take_precedence_over_plugins_and_are_sorted_by_name()
    {
        var plugins = new PluginSet();
        plugins.Connectors.Add(FilePlugins.All[0] with { Version = "of a plug-in" });
        plugins.Connectors.Add(FilePlugins.All[0] with { ClassName = "a.First", Aliases = [] });
        var catalog = new PluginCatalog(() => FilePlugins.All).With(plugins);

        Assert.Equal(["a.First", FilePlugins.All[1].ClassName, FilePlugins.All[0].ClassName], catalog.Connectors.Select(plugin => plugin.ClassName));
        Assert.NotEqual("of a plug-in", catalog.FindConnector(FilePlugins.All[0].ClassName)!.Version);
        Assert.DoesNotContain(catalog.Connectors, plugin => plugin.Version == "of a plug-in");
    }
}
