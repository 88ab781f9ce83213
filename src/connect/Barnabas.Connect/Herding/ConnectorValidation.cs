using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Transforms;
using Barnabas.Connect.Worker;

namespace Barnabas.Connect.Herding;

/// <summary>The result of <c>PUT /connector-plugins/NAME/config/validate</c>: the definition and validated value of each key.</summary>
/// <param name="Name">The connector's class.</param>
/// <param name="Groups">The group names.</param>
/// <param name="Keys">The keys with their values.</param>
internal sealed record ValidationResult(string Name, IReadOnlyList<string> Groups, IReadOnlyList<(ConnectKey Key, ValidatedValue Value)> Keys)
{
    /// <summary>The number of validation errors.</summary>
    public int ErrorCount => Keys.Sum(entry => entry.Value.Errors.Count);
}

/// <summary>Validates connector configurations.</summary>
internal static class ConnectorValidation
{
    /// <summary>Validates the connector-specific keys, common keys, converters, transforms and client overrides of a configuration.</summary>
    /// <exception cref="RestException">The connector class is missing or unknown.</exception>
    public static ValidationResult Validate(
        PluginCatalog plugins,
        IReadOnlyDictionary<string, string> configs,
        ClientOverridePolicy overrides,
        bool isExactlyOnce
    )
    {
        if (!configs.TryGetValue("connector.class", out var className))
        {
            // Without the connector's definition, any value could be a password.
            var shown = configs.Select(pair => $"{pair.Key}={(ConnectorKeys.Sink.Find(pair.Key) is null ? ConfigValue.Hidden : pair.Value)}");
            throw new RestException(400, "Connector config {" + string.Join(", ", shown) + "} contains no connector type");
        }

        var plugin = plugins.FindConnector(className)
            ?? throw new RestException(
                400,
                $"Failed to find any class that implements Connector and which name matches {className}, available connectors are: "
                    + $"{string.Join(", ", plugins.Connectors.Select(p => p.ClassName))}. {Hints.JavaConnector}"
            );
        var common = plugin.IsSource ? ConnectorKeys.Source : ConnectorKeys.Sink;
        var connector = plugin.Create();
        var entries = new List<(ConnectKey, ValidatedValue)>();
        Add(entries, common, configs);
        ValidateConvertersAndTransforms(entries, plugins, configs);
        var own = new ConfigDef();
        foreach (var key in connector.Config.Keys.Where(key => common.Find(key.Name) is null))
            own.Define(key);
        Add(entries, own, configs);
        if (plugin.IsSource)
            Add(entries, TopicCreation.KeysOf(configs), configs);
        AddOverrides(entries, overrides, configs);
        foreach (var (name, error) in CrossKeyErrors(plugin, connector, configs))
            AddError(entries, name, error);
        if (connector is Sdk.SourceConnector source)
            foreach (var (name, error) in ExactlyOnceValidation.Check(source, configs, isExactlyOnce))
                AddError(entries, name, error);
        var groups = common.Groups.Concat(own.Groups).Distinct().ToList();
        return new ValidationResult(plugin.ClassName, groups, entries);
    }

    /// <summary>Returns a result with another error.</summary>
    internal static ValidationResult WithError(this ValidationResult result, string key, string error)
    {
        var entries = result.Keys.ToList();
        AddError(entries, key, error);
        return result with { Keys = entries };
    }

    private static void Add(List<(ConnectKey, ValidatedValue)> entries, ConfigDef definition, IReadOnlyDictionary<string, string> configs) =>
        entries.AddRange(definition.Keys.Zip(definition.Validate(configs)));

    // Instantiates the converters and transforms as a task would, and reports their errors under their keys.
    private static void ValidateConvertersAndTransforms(
        List<(ConnectKey Key, ValidatedValue Value)> entries,
        PluginCatalog plugins,
        IReadOnlyDictionary<string, string> configs
    )
    {
        var created = new List<object>();
        try
        {
            foreach (var name in (string[])["key.converter", "value.converter"])
            {
                if (!configs.TryGetValue(name, out var className))
                    continue;
                Try(entries, name, () => Keep(plugins.CreateConverter(name, className)).Configure(SettingsOf(name), name[0] == 'k'));
            }

            const string Header = "header.converter";
            if (configs.TryGetValue(Header, out var headerClass))
                Try(entries, Header, () => Keep(plugins.CreateHeaderConverter(Header, headerClass)).Configure(SettingsOf(Header)));
            Try(entries, "transforms", () => created.AddRange(TransformationChain.Create(configs, plugins).Instances));
        }
        finally
        {
            PluginDisposal.Discard(created);
        }

        IReadOnlyDictionary<string, string> SettingsOf(string name) => TransformationChain.Below(configs, name + ".");

        T Keep<T>(T instance)
            where T : class
        {
            created.Add(instance);
            return instance;
        }
    }

    // Adds each client override to the result, validated against that client's definition.
    private static void AddOverrides(
        List<(ConnectKey Key, ValidatedValue Value)> entries,
        ClientOverridePolicy policy,
        IReadOnlyDictionary<string, string> configs
    )
    {
        foreach (var (prefix, definition) in ClientOverridePolicy.Clients)
        {
            foreach (var (setting, value) in TransformationChain.Below(configs, prefix))
            {
                var name = prefix + setting;
                _ = definition.TryGet(setting, out var key);
                var shown = new ConnectKey(name, key?.Type ?? ConfigType.String)
                {
                    Default = key?.Default,
                    Importance = key?.Importance ?? ConfigImportance.Medium,
                    Documentation = key?.Documentation ?? "",
                };
                entries.Add((shown, new ValidatedValue(name, value, [], policy.Refusal(setting) is { } refusal ? [refusal] : [])));
                Try(entries, name, () => key?.Parse(value));
            }
        }
    }

    private static void Try(List<(ConnectKey Key, ValidatedValue Value)> entries, string name, Action check)
    {
        try
        {
            check();
        }
        catch (ConfigException error)
        {
            AddError(entries, name, error.Message);
        }
    }

    private static IEnumerable<KeyValuePair<string, string>> CrossKeyErrors(
        ConnectorPlugin plugin,
        Sdk.Connector connector,
        IReadOnlyDictionary<string, string> configs
    )
    {
        if (!plugin.IsSource)
        {
            var hasTopics = configs.GetValueOrDefault("topics", "").Trim().Length > 0;
            var hasPattern = configs.GetValueOrDefault("topics.regex", "").Trim().Length > 0;
            if (!hasTopics && !hasPattern)
            {
                yield return new("topics", "Must configure one of topics or topics.regex");
                yield return new("topics.regex", "Must configure one of topics or topics.regex");
            }
            else if (hasTopics && hasPattern)
            {
                yield return new("topics", "topics and topics.regex are mutually exclusive options, but both are set.");
                yield return new("topics.regex", "topics and topics.regex are mutually exclusive options, but both are set.");
            }
        }

        // A source generates only as many tasks as it has work for.
        if (
            !plugin.IsSource
            && int.TryParse(configs.GetValueOrDefault("tasks.max"), CultureInfo.InvariantCulture, out var tasks)
            && tasks > ConnectorLimits.MaxTasks
        )
            yield return new("tasks.max", $"Invalid value {tasks} for configuration tasks.max: Value must be no more than {ConnectorLimits.MaxTasks}");
        if (!plugin.IsSource && DeadLetterProblem(configs) is { } problem)
            yield return new("errors.deadletterqueue.topic.name", problem);
        foreach (var error in connector.ValidateTogether(configs))
            yield return error;
    }

    // A connector that consumes its own dead letter topic would loop indefinitely.
    private static string? DeadLetterProblem(IReadOnlyDictionary<string, string> configs)
    {
        var name = configs.GetValueOrDefault("errors.deadletterqueue.topic.name", "").Trim();
        if (name.Length == 0)
            return null;
        if (ConfigValue.SplitList(configs.GetValueOrDefault("topics", "")).Contains(name))
            return $"The DLQ topic '{name}' may not be included in the list of topics (\"topics={configs["topics"]}\") consumed by the connector "
                + $"(errors.deadletterqueue.topic.name)";
        var pattern = configs.GetValueOrDefault("topics.regex", "").Trim();
        return pattern.Length > 0 && IsMatch(pattern, name)
            ? $"The DLQ topic '{name}' may not be matched by the regex pattern for the topics (\"topics.regex={pattern}\") consumed by the "
                + $"connector (errors.deadletterqueue.topic.name)"
            : null;
    }

    // An invalid pattern is reported under its own key.
    private static bool IsMatch(string pattern, string name)
    {
        try
        {
            return JavaPatternValidator.Whole(pattern).IsMatch(name);
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private static void AddError(List<(ConnectKey Key, ValidatedValue Value)> entries, string name, string error)
    {
        var at = entries.FindIndex(entry => entry.Key.Name == name);
        if (at >= 0)
            entries[at] = (entries[at].Key, entries[at].Value with { Errors = [.. entries[at].Value.Errors, error] });
        else
            entries.Add(
                (new ConnectKey(name, ConfigType.String) { Documentation = "Not a key of this connector." }, new ValidatedValue(name, null, [], [error]))
            );
    }
}
