using Barnabas.Configuration;
using Barnabas.Configuration.Providers;
using Barnabas.Configuration.Security;

namespace Barnabas.Connect.Worker;

/// <summary>Finds worker configuration keys that are not used by the worker, its clients or its converters.</summary>
internal static class UnknownWorkerKeys
{
    // Also accepted: Kafka's Java class loading key, listener settings, and any key with a topic, converter or plugin prefix.
    private static readonly string[] OtherKeys = ["plugin.discovery", "ssl.client.auth", PasswordPlaceholders.UncheckedKeys];
    private static readonly string[] OpenFamilies =
    [
        ConfigVariables.Prefix,
        "key.converter.",
        "value.converter.",
        "header.converter.",
        "offset.storage.",
        "config.storage.",
        "status.storage.",
        "metrics.context.",
        "metric.reporters.",
        "topic.creation.",
        "task.restart.",
    ];

    /// <summary>Formats the unknown keys with suggested corrections. Returns an empty string if all keys are known.</summary>
    /// <param name="names">All configured keys.</param>
    /// <param name="own">The keys that the worker defines.</param>
    public static string Describe(IEnumerable<string> names, IEnumerable<string> own)
    {
        var clients = WorkerConfig
            .Clients.Select(client => new Family(client.Prefix, [.. client.Definition.Keys.Select(key => key.Name)], StringComparison.Ordinal))
            .ToList();
        var tls = ConfigDefinitions
            .Broker.Keys.Select(key => key.Name)
            .Where(name => name.StartsWith("ssl.", StringComparison.Ordinal))
            .ToHashSet(StringComparer.Ordinal);
        // The first match wins. Order matters, because the admin listener's prefix starts with the admin client's.
        List<Family> families =
        [
            new("listeners.https.", tls, StringComparison.OrdinalIgnoreCase),
            new("admin.listeners.https.", tls, StringComparison.OrdinalIgnoreCase),
            .. clients,
        ];
        var known = own.Concat(clients.SelectMany(client => client.Keys)).Concat(OtherKeys).ToHashSet(StringComparer.Ordinal);
        var unknown = new List<string>();
        foreach (var name in names.Order(StringComparer.Ordinal))
        {
            if (known.Contains(name) || OpenFamilies.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
                continue;
            if (families.Find(family => name.StartsWith(family.Prefix, family.Comparison)) is not { } found)
                unknown.Add(UnknownKeys.Describe([name], known));
            else if (!found.Keys.Contains(name[found.Prefix.Length..]))
                unknown.Add(UnknownKeys.Describe([name], [.. found.Keys.Select(key => found.Prefix + key)]));
        }

        return string.Join(", ", unknown);
    }

    private sealed record Family(string Prefix, HashSet<string> Keys, StringComparison Comparison);
}
