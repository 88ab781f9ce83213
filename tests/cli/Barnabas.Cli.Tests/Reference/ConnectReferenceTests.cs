using System.Reflection;
using System.Xml.Linq;
using Barnabas.Connect.Config;
using Barnabas.Connect.Mirror;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Worker;
using static Barnabas.Cli.Tests.Reference.ReferencePage;

namespace Barnabas.Cli.Tests.Reference;

public sealed class ConnectReferenceTests
{
    private readonly PluginCatalog _plugins = WorkerHost.ConnectRunner.Plugins;

    [Fact]
    public void Worker_page_matches_the_key_definitions()
    {
        var common = ReadWorkerKeys("Common");
        var page = new ReferencePage("worker-configuration");
        page.AddBlock("## All workers");
        AddKeys(page, common);
        page.AddBlock("## Standalone mode");
        AddKeys(page, ReadWorkerKeys("StandaloneKeys").ExceptBy(common.Select(key => key.Name), key => key.Name));
        page.AddBlock("## Distributed mode");
        AddKeys(page, ReadWorkerKeys("DistributedKeys").ExceptBy(common.Select(key => key.Name), key => key.Name));
        page.Verify();
    }

    [Fact]
    public void Mirror_page_matches_the_key_definitions()
    {
        var connectors = MirrorPlugins.All.ToDictionary(plugin => plugin.SimpleName, plugin => plugin.Create().Config);
        var common = connectors.Values.First().Keys.Where(key => connectors.Values.All(keys => keys.Find(key.Name) is not null)).ToList();
        var page = new ReferencePage("mirror");
        page.AddBlock("## All three connectors");
        AddKeys(page, common);
        foreach (var (name, definition) in connectors)
        {
            page.AddBlock($"## {name}");
            AddKeys(page, definition.Keys.ExceptBy(common.Select(key => key.Name), key => key.Name));
        }
        page.Verify();
    }

    [Fact]
    public void Change_data_capture_page_matches_the_key_definitions()
    {
        var (postgreSql, mySql) = (KeysOf("PostgresConnector"), KeysOf("MySqlConnector"));
        var common = postgreSql.Where(key => mySql.Exists(other => other.Name == key.Name && other.Documentation == key.Documentation)).ToList();
        var page = new ReferencePage("cdc");
        foreach (var (title, keys) in new[] { ("All databases", common), ("PostgreSQL", postgreSql), ("MySQL and MariaDB", mySql) })
        {
            page.AddBlock($"## {title}");
            AddKeys(page, keys == common ? keys : keys.ExceptBy(common.Select(key => key.Name), key => key.Name));
        }
        page.Verify();

        List<ConnectKey> KeysOf(string connector) => [.. _plugins.Connectors.Single(plugin => plugin.SimpleName == connector).Create().Config.Keys];
    }

    [Fact]
    public void Sql_page_matches_the_key_definitions()
    {
        var page = new ReferencePage("sql");
        page.AddBlock("## Connector settings");
        AddKeys(page, _plugins.Connectors.Single(plugin => plugin.SimpleName == "SqlSourceConnector").Create().Config.Keys);
        page.Verify();
    }

    [Fact]
    public void Transforms_page_matches_the_plugin_catalog()
    {
        var page = new ReferencePage("transforms");
        page.AddBlock("## Transforms");
        foreach (var variants in _plugins.TransformationNames.GroupBy(name => name.Split('$')[0]))
        {
            var transform = _plugins.CreateTransformation("type", variants.First());
            AddPlugin(page, [.. variants], transform.GetType(), transform.Config.Keys);
        }
        page.AddBlock("## Predicates");
        foreach (var name in _plugins.PredicateNames)
        {
            var predicate = _plugins.CreatePredicate("type", name);
            AddPlugin(page, [name], predicate.GetType(), predicate.Config.Keys);
        }
        page.Verify();
    }

    [Fact]
    public void Converters_page_matches_the_plugin_catalog()
    {
        var page = new ReferencePage("converters");
        var byUse = _plugins
            .ConverterNames.Union(_plugins.HeaderConverterNames)
            .GroupBy(name => (Records: _plugins.ConverterNames.Contains(name), Headers: _plugins.HeaderConverterNames.Contains(name)));
        foreach (var use in byUse)
        {
            page.AddBlock(
                use.Key switch
                {
                    (true, true) => "## For keys, values and headers",
                    (true, false) => "## For keys and values only",
                    _ => "## For headers only",
                }
            );
            var converters = (
                from name in use
                let type = use.Key.Records ? _plugins.CreateConverter("class", name).GetType() : _plugins.CreateHeaderConverter("class", name).GetType()
                select (Name: name, Type: type, Keys: ((ConfigDef?)type.GetProperty("Definition")?.GetValue(null))?.Keys ?? [])
            ).ToList();
            var common = converters[0].Keys.Where(key => converters.TrueForAll(other => other.Keys.Any(own => RowOf(own).SequenceEqual(RowOf(key))))).ToList();
            if (common.Count > 0)
            {
                page.AddBlock("All converters of this section have these keys:");
                AddKeys(page, common);
            }
            foreach (var (name, type, keys) in converters)
                AddPlugin(page, [name], type, [.. keys.ExceptBy(common.Select(key => key.Name), key => key.Name)]);
        }
        page.Verify();
    }

    private static IReadOnlyList<ConnectKey> ReadWorkerKeys(string fieldName) =>
        Assert.IsType<ConfigDef>(typeof(WorkerConfig).GetField(fieldName, BindingFlags.NonPublic | BindingFlags.Static)?.GetValue(null)).Keys;

    private static void AddPlugin(ReferencePage page, string[] classNames, Type type, IReadOnlyList<ConnectKey> keys)
    {
        page.AddBlock($"### {classNames[0].Split('$')[0].Split('.')[^1]}\n{ReadSummary(type)}");
        page.AddBlock($"Class: {string.Join(" or ", classNames.Select(Code))}");
        var byUse = keys.ToLookup(key => key.Documentation == "Only the default is supported.");
        if (byUse[false].Any())
            AddKeys(page, byUse[false]);
        if (byUse[true].Any())
            page.AddBlock($"These keys support only their defaults:\n{string.Join(",\n", byUse[true].Select(key => Code($"{key.Name}={key.Default}")))}.");
    }

    private static void AddKeys(ReferencePage page, IEnumerable<ConnectKey> keys) =>
        page.AddTable(["key", "description", "type", "default", "valid values"], keys.Select(RowOf));

    private static string[] RowOf(ConnectKey key) =>
        [
            Code(key.Name),
            Escape(key.Documentation),
            key.Type.ToString().ToLowerInvariant(),
            key.IsRequired ? "(required)" : Code(key.Default),
            Code(key.Validator?.Describe()),
        ];

    /// <summary>Converts the summary in a type's XML documentation to Markdown.</summary>
    private static string ReadSummary(Type type)
    {
        var nodes = XDocument
            .Load(Path.ChangeExtension(type.Assembly.Location, ".xml"))
            .Descendants("member")
            .Single(member => member.Attribute("name")?.Value == $"T:{type.Namespace}.{type.Name}")
            .Elements("summary")
            .Nodes();
        var text = string.Concat(
            nodes.Select(node =>
                node is XElement element ? Code(element.Attribute("cref")?.Value.Split('.')[^1] ?? element.Value) : Escape(((XText)node).Value)
            )
        );
        return string.Join(' ', text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
    }
}
