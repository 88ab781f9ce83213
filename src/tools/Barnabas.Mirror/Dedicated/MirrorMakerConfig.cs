using Barnabas.Configuration;
using Barnabas.Configuration.Providers;
using Barnabas.Configuration.Validation;
using static Barnabas.Mirror.Dedicated.MirrorMakerKeys;

namespace Barnabas.Mirror.Dedicated;

/// <summary>A replication flow between two cluster aliases.</summary>
internal readonly record struct Flow(string Source, string Target)
{
    public override string ToString() => $"{Source}->{Target}";
}

/// <summary>
/// Derives the configurations of workers and connectors from <c>mm2.properties</c>, with Apache Kafka's precedence rules. The derived configurations keep
/// their config provider variables unresolved. Immutable.
/// </summary>
internal sealed class MirrorMakerConfig
{
    private const string ByteArrayConverter = "org.apache.kafka.connect.converters.ByteArrayConverter";

    private readonly ConfigVariables _variables;

    /// <exception cref="ConfigException">The list of clusters or a config provider is missing or not valid.</exception>
    public MirrorMakerConfig(IReadOnlyDictionary<string, string> properties, MirrorMakerKeys keys)
    {
        (Properties, Keys) = (properties, keys);
        _variables = ConfigVariables.Of(properties);
        var clusters = Resolve(properties, Clusters) ?? throw new ConfigException($"Missing required configuration \"{Clusters}\" which has no default value.");
        Aliases = [.. ConfigValue.SplitList(clusters).Where(alias => alias.Length > 0).Distinct()];
        HasInternalRest = Flag(properties, InternalRest) ?? false;
    }

    /// <summary>The file's properties.</summary>
    public IReadOnlyDictionary<string, string> Properties { get; }

    public MirrorMakerKeys Keys { get; }

    /// <summary>The aliases of the clusters.</summary>
    public IReadOnlyList<string> Aliases { get; }

    public bool HasInternalRest { get; }

    /// <summary>All ordered pairs of clusters.</summary>
    public IEnumerable<Flow> Pairs => from source in Aliases from target in Aliases where source != target select new Flow(source, target);

    /// <summary>The flows that need a worker. A flow that is not enabled still writes heartbeats to its target, for the opposite flow to replicate.</summary>
    public IEnumerable<Flow> Flows => Pairs.Where(flow => Flag(Properties, $"{flow}.enabled") == true || EmitsHeartbeats(flow));

    /// <summary>Whether a flow replicates topics and groups.</summary>
    public bool IsEnabled(Flow flow) => Flag(Properties, $"{flow}.enabled") ?? Flag(Properties, "enabled") ?? false;

    public bool EmitsHeartbeats(Flow flow) => Flag(Properties, $"{flow}.{EmitHeartbeats}") ?? Flag(Properties, EmitHeartbeats) ?? true;

    /// <summary>The configuration of a flow's worker, which belongs to the target cluster.</summary>
    public Dictionary<string, string> WorkerProperties(Flow flow)
    {
        var values = ClusterProperties(flow.Target);
        Put(values, Properties.Where(pair => HasPrefix(pair.Key, WorkerPrefixes)));
        values.TryAdd("client.id", flow.ToString());
        values.TryAdd("group.id", flow.Source + "-mm2");
        values.TryAdd("offset.storage.topic", $"mm2-offsets.{flow.Source}.internal");
        values.TryAdd("status.storage.topic", $"mm2-status.{flow.Source}.internal");
        values.TryAdd("config.storage.topic", $"mm2-configs.{flow.Source}.internal");
        foreach (var part in (string[])["key", "value", "header"])
            values.TryAdd(part + ".converter", ByteArrayConverter);
        return values;
    }

    /// <summary>The configuration of one of a flow's connectors.</summary>
    public Dictionary<string, string> ConnectorProperties(Flow flow, string connector)
    {
        var values = Properties.Where(pair => Keys.OfAllFlows.Contains(pair.Key) || HasPrefix(pair.Key, ConnectorPrefixes)).ToDictionary();
        Rename(values);
        foreach (var (side, alias) in ((string, string)[])[("source.", flow.Source), ("target.", flow.Target)])
        {
            foreach (var (key, value) in ClusterProperties(alias))
                values[HasPrefix(key, ["producer", "consumer", "admin"]) ? side + key : $"{side}cluster.{key}"] = value;
            values.TryAdd(side + "cluster.alias", alias);
        }

        values.TryAdd("name", connector);
        Put(values, Rename(Below($"{flow}.").ToDictionary()));
        values.TryAdd("enabled", "false");

        // In Apache Kafka, a connector.class in the file replaces all three classes, which mirrors each record three times.
        values["connector.class"] = Package + connector;
        return values;
    }

    /// <summary>A cluster's settings without its prefix. Its connection settings, or else the top-level ones, are repeated for each client type.</summary>
    public Dictionary<string, string> ClusterProperties(string alias)
    {
        var values = Below(alias + ".").ToDictionary();
        foreach (var key in Connection)
        {
            if ((values.GetValueOrDefault(key) ?? Properties.GetValueOrDefault(key)) is not { } value)
                continue;
            foreach (var prefix in ClientTypes.Append(""))
                values.TryAdd(prefix + key, value);
        }

        return values;
    }

    /// <summary>Returns a trimmed value with its variables resolved, or null if the key is not set.</summary>
    /// <exception cref="ConfigException">A variable has no value.</exception>
    public string? Resolve(IReadOnlyDictionary<string, string> values, string key) =>
        values.TryGetValue(key, out var text) ? _variables.Resolve(text, []).Trim() : null;

    /// <summary>Returns a boolean setting, or null if the key is not set.</summary>
    /// <exception cref="ConfigException">The value is neither true nor false.</exception>
    public bool? Flag(IReadOnlyDictionary<string, string> values, string key) =>
        Resolve(values, key) is not { } text ? null
        : bool.TryParse(text, out var flag) ? flag
        : throw new ConfigException(key, values[key], "Expected value to be either true or false");

    private static Dictionary<string, string> Rename(Dictionary<string, string> values)
    {
        foreach (var (former, current) in FormerNames)
            if (values.Remove(former, out var value))
                values.TryAdd(current, value);
        return values;
    }

    private static void Put(Dictionary<string, string> values, IEnumerable<KeyValuePair<string, string>> overrides)
    {
        foreach (var (key, value) in overrides)
            values[key] = value;
    }

    private IEnumerable<KeyValuePair<string, string>> Below(string prefix) =>
        from pair in Properties
        where pair.Key.Length > prefix.Length && pair.Key.StartsWith(prefix, StringComparison.Ordinal)
        select KeyValuePair.Create(pair.Key[prefix.Length..], pair.Value);
}
