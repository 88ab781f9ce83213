using Barnabas.Configuration;
using Barnabas.Connect.Worker;
using static Barnabas.Mirror.Dedicated.MirrorMakerKeys;

namespace Barnabas.Mirror.Dedicated;

/// <summary>Finds the keys of <c>mm2.properties</c> that are unknown, or have no effect with the prefix that they have.</summary>
internal sealed class IgnoredKeys(MirrorMakerConfig config)
{
    private static readonly string[] OpenConnectorPrefixes =
    [
        "transforms.",
        "predicates.",
        "topic.creation.",
        "key.converter.",
        "value.converter.",
        "header.converter.",
        .. ConnectorPrefixes,
    ];

    // Apache Kafka accepts these, but they concern only the JVM.
    private static readonly string[] JavaKeys = ["plugin.discovery", "metric.reporters", "metric.names.formats", "config.action.reload"];

    private static readonly string[] ProcessKeys = [Clusters, InternalRest, Configuration.Security.PasswordPlaceholders.UncheckedKeys];

    private static readonly string[] PatternKeys = ["topics", "groups", ".exclude", ".blacklist"];

    private static readonly string[] PublicRestPrefixes = ["admin.listeners", "rest."];

    private static readonly HashSet<string> ClientKeys =
    [
        .. WorkerConfig.Clients.SelectMany(client => client.Definition.Keys.Select(key => client.Prefix + key.Name)),
    ];

    private static readonly HashSet<string> UnprefixedClientKeys = [.. ClientKeys.Select(key => key[(key.IndexOf('.') + 1)..])];

    /// <summary>Returns one sentence for each such key, without its value.</summary>
    public List<string> Describe() => [.. config.Properties.Keys.Order(StringComparer.Ordinal).Select(Describe).OfType<string>()];

    private static string Unknown(string prefix, string key, IEnumerable<string> known) =>
        $"Ignoring the unknown key {UnknownKeys.Describe(prefix + key, UnknownKeys.Nearest(key, known) is { } near ? prefix + near : null)}.";

    private static string Ineffective(string key, string remedy) => $"The key {key} has no effect. {remedy}";

    private static bool IsWorkerKey(string key) =>
        WorkerConfig.DistributedKeyNames.Contains(key) || HasPrefix(key, ["offset.storage.", "config.storage.", "status.storage."]);

    private static bool IsClientKeyOf(string prefix, string key) =>
        key.StartsWith(prefix, StringComparison.Ordinal) && ClientKeys.Contains(key[prefix.Length..]);

    private string? Describe(string key)
    {
        // Such a pattern is valid, but matches no name.
        if (PatternKeys.Any(name => key.EndsWith(name, StringComparison.Ordinal)) && config.Properties[key].Contains(" #", StringComparison.Ordinal))
            return $"The value of {key} includes the text after #. A comment must be on a separate line.";
        if (config.Pairs.Select(flow => $"{flow}.").FirstOrDefault(prefix => key.StartsWith(prefix, StringComparison.Ordinal)) is { } flowPrefix)
            return OfFlow(flowPrefix, key[flowPrefix.Length..]);
        if (key.Contains("->", StringComparison.Ordinal))
            return Ineffective(key, $"A flow's prefix must name two of the clusters {string.Join(", ", config.Aliases)}.");

        // A cluster is often called source or target, and its prefix may then also begin a top-level key.
        var alias = config.Aliases.Where(alias => key.StartsWith(alias + ".", StringComparison.Ordinal)).MaxBy(alias => alias.Length);
        var topLevel = OfTopLevel(key);
        return alias is null || topLevel is null ? topLevel : OfCluster(alias + ".", key[(alias.Length + 1)..]);
    }

    private string? OfTopLevel(string key)
    {
        if (key == "connector.class")
            return Ineffective(key, "Each flow runs all three connectors.");
        if (HasPrefix(key, RestPrefixes))
            return config.HasInternalRest ? null : Ineffective(key, $"No port is opened unless {InternalRest}=true.");
        if (HasPrefix(key, PublicRestPrefixes))
            return Ineffective(key, "A dedicated MirrorMaker has no public REST API.");
        if (ProcessKeys.Contains(key) || JavaKeys.Contains(key) || Connection.Contains(key) || config.Keys.OfAllFlows.Contains(key))
            return null;
        if (HasPrefix(key, ["key.converter.", "value.converter.", "header.converter.", "config.providers", "listeners.https."]))
            return null;
        if (IsWorkerKey(key))
            return HasPrefix(key, WorkerPrefixes.Concat(TelemetryPrefixes))
                ? null
                : Ineffective(key, $"Prefix it with the target cluster's alias: {ForTargets(key)}.");
        if (ClientKeys.Contains(key))
            return Ineffective(
                key,
                $"Prefix it with a cluster's alias: {(key.StartsWith("consumer.", StringComparison.Ordinal) ? ForSources(key) : ForTargets(key))}."
            );
        if (UnprefixedClientKeys.Contains(key))
            return Ineffective(key, $"Prefix it with a cluster's alias and a client type: {ForClient(key)}.");
        if (IsFlowKey(key))
            return Ineffective(key, $"Prefix it with a flow: {config.Pairs.OrderByDescending(config.IsEnabled).FirstOrDefault()}.{key}.");
        var rest = key[(key.IndexOf('.') + 1)..];
        return Connection.Contains(rest) || ClientKeys.Contains(rest)
            ? Ineffective(key, $"Its prefix is not one of the clusters {string.Join(", ", config.Aliases)}.")
            : Unknown("", key, config.Keys.OfAllFlows.Concat(ProcessKeys).Concat(WorkerConfig.DistributedKeyNames));
    }

    private string? OfCluster(string prefix, string key)
    {
        if (HasPrefix(key, RestPrefixes.Concat(TelemetryPrefixes)))
            return Ineffective(prefix + key, "It applies to the whole process, so it takes no prefix.");
        if (HasPrefix(key, PublicRestPrefixes))
            return Ineffective(prefix + key, "A dedicated MirrorMaker has no public REST API.");
        if (HasPrefix(key, WorkerPrefixes) && config.Properties.TryGetValue(key, out var general) && general != config.Properties[prefix + key])
            return Ineffective(prefix + key, $"The top-level key {key} takes precedence.");
        if (
            IsWorkerKey(key)
            || ConfigDefinitions.Admin.Contains(key)
            || ClientKeys.Contains(key)
            || JavaKeys.Contains(key)
            || key is "cluster.alias" or "alias"
        )
            return null;
        if (HasPrefix(key, ["key.converter.", "value.converter.", "header.converter.", "config.providers"]))
            return null;
        if (UnprefixedClientKeys.Contains(key))
            return $"The key {prefix}{key} does not apply to all of the cluster's clients. Add a client type: {prefix}{ClientTypeOf(key)}{key}.";
        return config.Keys.OfFlow.Contains(key)
            ? Ineffective(prefix + key, "It is a connector setting, which takes a flow's prefix or none.")
            : Unknown(prefix, key, WorkerConfig.DistributedKeyNames.Concat(Connection).Concat(ClientKeys));
    }

    private string? OfFlow(string prefix, string key)
    {
        var flow = config.Pairs.First(flow => $"{flow}." == prefix);
        if (key == "connector.class")
            return Ineffective(prefix + key, "Each flow runs all three connectors.");
        if (Connection.Contains(key))
            return Ineffective(prefix + key, $"Prefix it with a cluster's alias instead: {flow.Source}.{key} or {flow.Target}.{key}.");

        // The mirrored records are sent by the worker's producer. These prefixes reach only the producer of the offset syncs.
        if (IsClientKeyOf("", key) && key.StartsWith("producer.", StringComparison.Ordinal))
        {
            return $"The key {prefix}{key} does not apply to the mirrored records. "
                + $"Use {flow.Target}.{key} or {prefix}producer.override.{key["producer.".Length..]}.";
        }

        if (IsFlowKey(key))
            return null;
        if (IsWorkerKey(key))
            return Ineffective(prefix + key, $"It is a worker setting, which takes the target cluster's prefix: {flow.Target}.{key}.");
        return UnprefixedClientKeys.Contains(key)
            ? Ineffective(prefix + key, $"Prefix it with a cluster's alias and a client type instead: {ForClient(key)}.")
            : Unknown(prefix, key, config.Keys.OfFlow.Concat(ClientKeys));
    }

    private bool IsFlowKey(string key) =>
        config.Keys.OfFlow.Contains(key)
        || JavaKeys.Contains(key)
        || HasPrefix(key, OpenConnectorPrefixes)
        || ((string[])["", "source.", "target."]).Any(side => IsClientKeyOf(side, key))
        || ((string[])["source.cluster.", "target.cluster."]).Any(side =>
            key.StartsWith(side, StringComparison.Ordinal) && ConfigDefinitions.Admin.Contains(key[side.Length..])
        )
        || ClientTypes.Any(client =>
            key.StartsWith(client + "override.", StringComparison.Ordinal) && ClientKeys.Contains(client + key[(client + "override.").Length..])
        );

    private static string ClientTypeOf(string key) => ClientTypes.First(client => ClientKeys.Contains(client + key));

    private string ForClient(string key) => ClientTypeOf(key) is var type && type == "consumer." ? ForSources(type + key) : ForTargets(type + key);

    private string ForSources(string key) => For(flow => flow.Source, key);

    private string ForTargets(string key) => For(flow => flow.Target, key);

    private string For(Func<Flow, string> aliasOf, string key) =>
        string.Join(", ", config.Pairs.Where(config.IsEnabled).Select(aliasOf).Distinct().DefaultIfEmpty("ALIAS").Select(alias => $"{alias}.{key}"));
}
