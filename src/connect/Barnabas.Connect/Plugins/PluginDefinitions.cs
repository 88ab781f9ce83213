using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Converters;

namespace Barnabas.Connect.Plugins;

/// <summary>Reads the configuration keys of converters, transforms and predicates. Each method returns null for an unknown class. Runs plugin code.</summary>
internal static class PluginDefinitions
{
    public static ConfigDef? OfTransformation(PluginCatalog plugins, string name) =>
        Read(() => plugins.CreateTransformation("plugin", name), plugin => plugin.Config);

    public static ConfigDef? OfPredicate(PluginCatalog plugins, string name) => Read(() => plugins.CreatePredicate("plugin", name), plugin => plugin.Config);

    /// <summary>Also returns null for a custom converter, which does not describe its keys.</summary>
    public static ConfigDef? OfConverter(PluginCatalog plugins, string name) =>
        Read(() => plugins.CreateConverter("plugin", name), Describe) ?? Read(() => plugins.CreateHeaderConverter("plugin", name), Describe);

    /// <summary>Whether a converter rejects unknown keys itself. It also accepts keys that its definition lacks.</summary>
    public static bool RejectsUnknownKeys(PluginCatalog plugins, string name) =>
        Read(() => plugins.CreateConverter("plugin", name), converter => (converter as IDescribedConverter)?.Config) is not null;

    private static ConfigDef? Describe(object converter) =>
        converter switch
        {
            JsonConverter => JsonConverter.Definition,
            StringConverter => StringConverter.Definition,
            IDescribedConverter described => described.Config,
            _ => converter.GetType().Assembly == typeof(StringConverter).Assembly ? new ConfigDef() : null,
        };

    private static ConfigDef? Read<T>(Func<T> create, Func<T, ConfigDef?> definitionOf)
        where T : class
    {
        T plugin;
        try
        {
            plugin = create();
        }
        catch (ConfigException)
        {
            return null;
        }
        try
        {
            return definitionOf(plugin);
        }
        finally
        {
            PluginDisposal.Discard([plugin]);
        }
    }
}
