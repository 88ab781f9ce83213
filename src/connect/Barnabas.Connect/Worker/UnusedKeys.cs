using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Plugins;

namespace Barnabas.Connect.Worker;

/// <summary>Finds the keys of a connector's configuration that neither the worker, the connector nor its converters, transforms and predicates use.</summary>
internal sealed class UnusedKeys(IReadOnlyDictionary<string, string> configs)
{
    private const int MaxNames = 50;
    private const string Version = "plugin.version";

    private static readonly string[] Converters = ["key.converter", "value.converter", "header.converter"];

    private readonly HashSet<string> _known = [];

    // Keys with these prefixes are checked elsewhere, or cannot be checked.
    private readonly List<string> _openPrefixes = ["config.providers"];
    private readonly List<string> _warnings = [];

    /// <summary>Returns one warning for each cause. Runs plugin code.</summary>
    public static List<string> Describe(IReadOnlyDictionary<string, string> configs, ConnectorPlugin plugin, PluginCatalog plugins) =>
        new UnusedKeys(configs).Check(plugin, plugins);

    /// <summary>Returns the converter keys that are unset although the connector has settings for them.</summary>
    public static IEnumerable<string> OmittedConverters(IReadOnlyDictionary<string, string> configs) =>
        Converters.Where(key => !configs.ContainsKey(key) && HasPrefix(configs, key + "."));

    public static string DescribeOmitted(string key) =>
        $"The connector's {key}.* settings are ignored, because it does not set {key}. Add {key} to apply them.";

    private static bool HasPrefix(IReadOnlyDictionary<string, string> configs, string prefix) =>
        configs.Keys.Any(name => name.StartsWith(prefix, StringComparison.Ordinal));

    private List<string> Check(ConnectorPlugin plugin, PluginCatalog plugins)
    {
        var connector = plugin.Create();
        Add("", connector.Config);
        Add("", plugin.IsSource ? ConnectorKeys.Source : ConnectorKeys.Sink);
        if (plugin.IsSource)
            _openPrefixes.Add("topic.creation.");
        foreach (var (prefix, definition) in ClientOverridePolicy.Clients)
            _known.UnionWith(definition.Keys.Select(key => prefix + key.Name));
        _warnings.AddRange(OmittedConverters(configs).Select(DescribeOmitted));
        foreach (var key in Converters)
            AddPlugin(
                key + ".",
                configs.GetValueOrDefault(key),
                name => PluginDefinitions.RejectsUnknownKeys(plugins, name) ? null : PluginDefinitions.OfConverter(plugins, name),
                Version
            );
        AddAliases("transforms", name => PluginDefinitions.OfTransformation(plugins, name), "type", Version, "predicate", "negate");
        AddAliases("predicates", name => PluginDefinitions.OfPredicate(plugins, name), "type", Version);

        var unused = configs
            .Where(pair => !string.IsNullOrEmpty(pair.Value) && !_known.Contains(pair.Key) && !connector.UsesUndefinedKey(pair.Key))
            .Select(pair => pair.Key)
            .Where(name => !_openPrefixes.Exists(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
            .Order(StringComparer.Ordinal)
            .ToList();
        if (unused.Count > 0)
            _warnings.Add(
                $"These settings have no effect: {UnknownKeys.Describe(unused.Take(MaxNames), _known)}{(unused.Count > MaxNames ? " and others" : "")}."
            );
        return _warnings;
    }

    private void Add(string prefix, ConfigDef definition) => _known.UnionWith(definition.Keys.Select(key => prefix + key.Name));

    private void AddPlugin(string prefix, string? className, Func<string, ConfigDef?> definitionOf, params string[] common)
    {
        _known.UnionWith(common.Select(name => prefix + name));
        if (className is not null && definitionOf(className) is { } definition)
            Add(prefix, definition);
        else
            _openPrefixes.Add(prefix);
    }

    private void AddAliases(string key, Func<string, ConfigDef?> definitionOf, params string[] common)
    {
        var aliases = ConfigValue.SplitList(configs.GetValueOrDefault(key, ""));
        foreach (var alias in aliases)
            AddPlugin($"{key}.{alias}.", configs.GetValueOrDefault($"{key}.{alias}.type"), definitionOf, common);
        var defined = configs.Keys.Select(name => name.Split('.')).Where(parts => parts is [_, _, "type"] && parts[0] == key).Select(parts => parts[1]);
        foreach (var alias in defined.Except(aliases).Take(MaxNames))
        {
            _warnings.Add($"The settings {key}.{alias}.* have no effect, because {key} does not list {alias}.");
            _openPrefixes.Add($"{key}.{alias}.");
        }
    }
}
