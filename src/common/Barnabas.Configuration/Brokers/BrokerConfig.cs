using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Barnabas.Configuration.Providers;
using Barnabas.Configuration.Security;
using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Brokers;

/// <summary>
/// The immutable configuration of a node. Dynamic updates create a new instance (<see cref="WithDynamic"/>). The order of precedence is: dynamic per-broker
/// config, dynamic cluster default, properties file, built-in default (KIP-226).
/// </summary>
public sealed partial class BrokerConfig
{
    private static readonly Dictionary<string, string> Nothing = new(StringComparer.Ordinal);

    private readonly Dictionary<string, object?> _parsed = new(StringComparer.Ordinal);
    private readonly ConfigVariables _variables;
    private readonly IReadOnlyDictionary<string, string> _dynamicBroker;
    private readonly IReadOnlyDictionary<string, string> _dynamicDefault;

    private BrokerConfig(
        IReadOnlyDictionary<string, string> written,
        IReadOnlyDictionary<string, string> properties,
        ConfigVariables variables,
        (IReadOnlyDictionary<string, string> Written, IReadOnlyDictionary<string, string> Effective) dynamicBroker,
        (IReadOnlyDictionary<string, string> Written, IReadOnlyDictionary<string, string> Effective) dynamicDefault,
        IReadOnlyList<string> notes,
        bool isLegacy
    )
    {
        StaticProperties = properties;
        (DynamicBrokerProperties, _dynamicBroker) = dynamicBroker;
        (DynamicDefaultProperties, _dynamicDefault) = dynamicDefault;
        Notes = notes;
        IsZooKeeperEra = isLegacy;
        _variables = variables;
        UnresolvedProperties = written;
        Resolved = ResolvedValues
            .None.With(written, properties)
            .With(WithVariables(DynamicDefaultProperties), _dynamicDefault)
            .With(WithVariables(DynamicBrokerProperties), _dynamicBroker);
        try
        {
            ReadKeys();
            ReadEndpoints();
            ReadListenerKeys();
            BrokerConfigChecks.Check(this);
        }
        catch (ConfigException error) when (!Resolved.IsEmpty)
        {
            throw Resolved.Redact(error);
        }
    }

    /// <summary>The values that config providers supplied, to keep them out of messages.</summary>
    internal ResolvedValues Resolved { get; }

    /// <summary><see cref="StaticProperties"/> with their variables unresolved.</summary>
    internal IReadOnlyDictionary<string, string> UnresolvedProperties { get; }

    /// <summary>The properties the node was started with, after ZooKeeper-era keys were translated; unknown keys are kept.</summary>
    public IReadOnlyDictionary<string, string> StaticProperties { get; }

    /// <summary>The dynamic per-broker configuration, with variables unresolved.</summary>
    public IReadOnlyDictionary<string, string> DynamicBrokerProperties { get; }

    /// <summary>The dynamic cluster-wide defaults, with variables unresolved.</summary>
    public IReadOnlyDictionary<string, string> DynamicDefaultProperties { get; }

    /// <summary>Log messages that describe how ZooKeeper-era keys were translated.</summary>
    public IReadOnlyList<string> Notes { get; }

    /// <summary>True if the file does not set <c>process.roles</c>.</summary>
    public bool IsZooKeeperEra { get; }

    /// <summary>Creates a configuration from a node's properties, resolving config provider variables (KIP-421).</summary>
    /// <exception cref="ConfigException">A value is invalid or conflicts with another. Uses Kafka's error messages.</exception>
    public static BrokerConfig Create(IReadOnlyDictionary<string, string> properties)
    {
        var notes = new List<string>();
        var translated = LegacyProperties.Translate(properties, notes, out var isLegacy);
        var variables = ConfigVariables.Of(translated);
        return new BrokerConfig(translated, variables.Resolve(translated), variables, (Nothing, Nothing), (Nothing, Nothing), notes, isLegacy);
    }

    /// <summary>
    /// Returns a copy with the dynamic configuration replaced. Variables are resolved only by providers declared in the properties file: dynamic providers
    /// would let any principal that can alter configs read the node's files.
    /// </summary>
    /// <exception cref="ConfigException">A value is invalid or conflicts with another, or a variable cannot be resolved.</exception>
    public BrokerConfig WithDynamic(IReadOnlyDictionary<string, string> forThisBroker, IReadOnlyDictionary<string, string> forAll) =>
        new(UnresolvedProperties, StaticProperties, _variables, ResolveDynamic(forThisBroker), ResolveDynamic(forAll), Notes, IsZooKeeperEra);

    private (IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>) ResolveDynamic(IReadOnlyDictionary<string, string> written) =>
        (written, written.ToDictionary(pair => pair.Key, pair => _variables.Resolve(pair.Value, [])));

    private static Dictionary<string, string> WithVariables(IReadOnlyDictionary<string, string> written) =>
        written.Where(pair => pair.Value.Contains("${", StringComparison.Ordinal)).ToDictionary();

    /// <summary>Gets a key's unparsed text from the highest-precedence source, for display only. Returns false if the key is not set.</summary>
    internal bool TryGetText(string key, [MaybeNullWhen(false)] out string value) =>
        _dynamicBroker.TryGetValue(key, out value) || _dynamicDefault.TryGetValue(key, out value) || StaticProperties.TryGetValue(key, out value);

    /// <summary>Returns the server-side assignor names, converting Kafka's built-in class names to short names.</summary>
    public IReadOnlyList<string> GetAssignors(string key)
    {
        const string package = "org.apache.kafka.coordinator.group.assignor.",
            suffix = "Assignor";
        return
        [
            .. GetList(key)
                .Select(name =>
                    name.StartsWith(package, StringComparison.Ordinal) && name.EndsWith(suffix, StringComparison.Ordinal)
                        ? name[package.Length..^suffix.Length].ToLowerInvariant()
                        : name
                ),
        ];
    }

    /// <summary>True if the key is set explicitly, either statically or dynamically.</summary>
    public bool IsSet(string key) => TryGetText(key, out _);

    /// <summary>
    /// Gets the parsed value of a key in <see cref="ConfigDefinitions.Broker"/> or <see cref="ConfigDefinitions.BrokerExtras"/>, or null if it has no value.
    /// </summary>
    /// <exception cref="ConfigException">The key is unknown.</exception>
    public object? Get(string key) => _parsed.TryGetValue(key, out var value) ? value : throw new ConfigException($"Unknown configuration '{key}'");

    /// <summary>Gets the value of an int or short key.</summary>
    public int GetInt(string key) => Convert.ToInt32(Required(key), CultureInfo.InvariantCulture);

    /// <summary>Gets the value of a long, int or short key.</summary>
    public long GetLong(string key) => Convert.ToInt64(Required(key), CultureInfo.InvariantCulture);

    /// <summary>Gets an interval or timeout, capped at the 24.8 days that every timer accepts. Users write huge values to mean "never".</summary>
    internal TimeSpan GetInterval(string key) =>
        TimeSpan.FromMilliseconds(Math.Min(GetLong(key) * (key.EndsWith(".seconds", StringComparison.Ordinal) ? 1000.0 : 1), int.MaxValue));

    /// <summary>Gets the value of a double key.</summary>
    public double GetDouble(string key) => (double)Required(key);

    /// <summary>Gets the value of a boolean key.</summary>
    public bool GetBoolean(string key) => (bool)Required(key);

    /// <summary>Gets the non-null value of a string, class or password key.</summary>
    public string GetString(string key) => (string)Required(key);

    /// <summary>Gets the value of a string, class or password key, or null if it has none.</summary>
    public string? GetOptionalString(string key) => (string?)Get(key);

    /// <summary>Gets the value of a long, int or short key, or null if it has none.</summary>
    public long? GetOptionalLong(string key) => Get(key) is { } value ? Convert.ToInt64(value, CultureInfo.InvariantCulture) : null;

    /// <summary>Gets the value of a list key, or an empty list if it has none.</summary>
    public IReadOnlyList<string> GetList(string key) => (IReadOnlyList<string>?)Get(key) ?? [];

    /// <summary>Formats a value as in DescribeConfigs. Returns null if the key has no value.</summary>
    public string? GetText(string key) => ConfigValue.ToText(Get(key));

    /// <summary>
    /// Like <see cref="GetText"/>, but safe to show or store: a value from a config provider appears as its variable, and a URL without its credentials.
    /// </summary>
    public string? GetDisplayText(string key) => VariableOf(key) ?? HideUrlCredentials(key, GetText(key));

    /// <summary>Returns the key's effective value with its variables unresolved, or null if no part of the value comes from a config provider.</summary>
    internal string? VariableOf(string key)
    {
        if (Resolved.IsEmpty && InvalidSettings.ContainsKey(key))
            return null;
        var written = DynamicBrokerProperties.GetValueOrDefault(key)
            ?? DynamicDefaultProperties.GetValueOrDefault(key)
            ?? UnresolvedProperties.GetValueOrDefault(key);
        return TryGetText(key, out var resolved) && resolved != written ? HideUrlCredentials(key, written) : null;
    }

    /// <summary>Resolves the variables of values that are proposed for a change at run time.</summary>
    /// <exception cref="ConfigException">A variable has no value.</exception>
    internal ResolvedValues ResolvedWith(IReadOnlyDictionary<string, string> proposed) => Resolved.With(proposed, _variables.Resolve(proposed));

    internal static string? HideUrlCredentials(string key, string? text) =>
        text is not null && (key.EndsWith(".url", StringComparison.Ordinal) || key.EndsWith(".endpoint", StringComparison.Ordinal))
            ? UrlCredentials.Hide(text)
            : text;

    private void ReadKeys()
    {
        foreach (var key in ConfigDefinitions.Broker.Keys.Concat(ConfigDefinitions.BrokerExtras.Keys))
            if (TryGetText(key.Name, out var text))
                _parsed[key.Name] = key.Parse(text);
            else if (key.HasDefault)
                _parsed[key.Name] = key.ParsedDefault;
            else
                throw new ConfigException($"Missing required configuration \"{key.Name}\" which has no default value.");
    }

    private object Required(string key) => Get(key) ?? throw new ConfigException(key, null, "Value must be non-null");
}
