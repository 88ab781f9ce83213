using System.Text.RegularExpressions;
using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Providers;

/// <summary>
/// Resolves <c>${provider:path:key}</c> variables through <c>config.providers</c> (KIP-297 for Connect, KIP-421 for brokers and clients), so that secrets can
/// be kept out of configuration files. Immutable.
/// </summary>
public sealed partial class ConfigVariables
{
    /// <summary>The key that names the providers.</summary>
    public const string Key = "config.providers";

    /// <summary>The prefix of provider configuration keys.</summary>
    public const string Prefix = Key + ".";

    /// <summary>The JVM system property that lists the provider classes that a client configuration may declare.</summary>
    internal const string AutomaticProvidersProperty = "org.apache.kafka.automatic.config.providers";

    private readonly Dictionary<string, IConfigProvider> _providers = new(StringComparer.Ordinal);

    private ConfigVariables() { }

    /// <summary>
    /// Creates the providers declared by <c>config.providers</c>, <c>config.providers.NAME.class</c> and <c>config.providers.NAME.param.*</c>.
    /// </summary>
    /// <exception cref="ConfigException">A provider's class is not known, or a parameter of it is not valid.</exception>
    public static ConfigVariables Of(IReadOnlyDictionary<string, string> properties)
    {
        ArgumentNullException.ThrowIfNull(properties);
        var variables = new ConfigVariables();
        foreach (var name in ConfigValue.SplitList(properties.GetValueOrDefault(Key, "")))
        {
            var key = $"{Prefix}{name}.class";
            var className = properties.GetValueOrDefault(key)
                ?? throw new ConfigException($"Missing required configuration \"{key}\" which has no default value.");
            var parameters = $"{Prefix}{name}.param.";
            variables._providers[name] = className[(className.LastIndexOf('.') + 1)..] switch
            {
                "FileConfigProvider" => new FileConfigProvider(Paths(properties, parameters)),
                "DirectoryConfigProvider" => new DirectoryConfigProvider(Paths(properties, parameters)),
                "EnvVarConfigProvider" => new EnvVarConfigProvider(
                    parameters + EnvVarConfigProvider.Pattern,
                    properties.GetValueOrDefault(parameters + EnvVarConfigProvider.Pattern)
                ),
                _ => throw new ConfigException(key, className, $"Class {className} could not be found."),
            };
        }

        return variables;
    }

    /// <summary>Resolves variables using the providers declared in the same properties.</summary>
    /// <exception cref="ConfigException">A provider is not valid, or a variable has no value.</exception>
    public static IReadOnlyDictionary<string, string> ResolveIn(IReadOnlyDictionary<string, string> properties)
    {
        ArgumentNullException.ThrowIfNull(properties);
        return properties.ContainsKey(Key) ? Of(properties).Resolve(properties) : properties;
    }

    /// <summary>Returns the values with variables resolved. Variables of undeclared providers are left unchanged.</summary>
    /// <exception cref="ConfigException">A variable has no value.</exception>
    public IReadOnlyDictionary<string, string> Resolve(IReadOnlyDictionary<string, string> configs) =>
        _providers.Count == 0 ? configs : configs.ToDictionary(pair => pair.Key, pair => Variable().Replace(pair.Value, Value), StringComparer.Ordinal);

    /// <summary>Like <see cref="ResolveIn"/>, for a client configuration, whose providers <see cref="AutomaticProvidersProperty"/> restricts.</summary>
    /// <exception cref="ConfigException">A provider is not allowed or not valid, or a variable has no value.</exception>
    internal static IReadOnlyDictionary<string, string> ResolveInClient(IReadOnlyDictionary<string, string> properties) =>
        ResolveInClient(properties, AppContext.GetData(AutomaticProvidersProperty) as string);

    /// <summary>Like <see cref="ResolveIn"/>, with a comma-separated list of the allowed provider classes; null allows all.</summary>
    /// <exception cref="ConfigException">A provider is not allowed or not valid, or a variable has no value.</exception>
    internal static IReadOnlyDictionary<string, string> ResolveInClient(IReadOnlyDictionary<string, string> properties, string? allowedClasses)
    {
        if (allowedClasses is null)
            return ResolveIn(properties);
        var allowed = ConfigValue.SplitList(allowedClasses);
        foreach (var name in ConfigValue.SplitList(properties.GetValueOrDefault(Key, "")))
        {
            if (properties.GetValueOrDefault($"{Prefix}{name}.class") is { } className && !allowed.Contains(className))
                throw new ConfigException($"{className} is not allowed. Update System property '{AutomaticProvidersProperty}' to allow {className}");
        }

        return ResolveIn(properties);
    }

    /// <summary>The variables in a text, whether or not their providers are configured.</summary>
    internal static IEnumerable<string> Find(string text) =>
        text.Contains("${", StringComparison.Ordinal) ? Variable().Matches(text).Select(match => match.Value) : [];

    /// <summary>Replaces the variables in one text.</summary>
    /// <param name="text">The text.</param>
    /// <param name="values">The values of the variables resolved so far. They are reused, and new ones are added.</param>
    /// <exception cref="ConfigException">A variable has no value.</exception>
    internal string Resolve(string text, Dictionary<string, string> values) =>
        _providers.Count == 0
            ? text
            : Variable()
                .Replace(text, match => !_providers.ContainsKey(match.Groups["provider"].Value) ? match.Value
                    : values.TryGetValue(match.Value, out var value) ? value
                    : values[match.Value] = Value(match));

    private static AllowedPaths Paths(IReadOnlyDictionary<string, string> properties, string parameters) =>
        AllowedPaths.Parse(parameters + AllowedPaths.Parameter, properties.GetValueOrDefault(parameters + AllowedPaths.Parameter));

    private string Value(Match match) =>
        _providers.TryGetValue(match.Groups["provider"].Value, out var provider)
            ? provider.Get(match.Groups["path"].Value, match.Groups["key"].Value)
            : match.Value;

    [GeneratedRegex(@"\$\{(?<provider>[^}:]*):((?<path>[^}:]*):)?(?<key>[^}]*)\}")]
    private static partial Regex Variable();
}
