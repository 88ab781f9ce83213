using Barnabas.Configuration;
using Barnabas.Configuration.Providers;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Worker;

/// <summary>
/// Controls which client settings a connector may override with <c>producer.override.*</c>, <c>consumer.override.*</c> and <c>admin.override.*</c>. Selected by
/// <c>connector.client.config.override.policy</c> (KIP-458). Immutable.
/// </summary>
internal sealed class ClientOverridePolicy
{
    /// <summary>The configuration key that selects the policy by short name or Kafka Connect class name.</summary>
    public const string Key = "connector.client.config.override.policy";

    /// <summary>The configuration key that lists the settings allowed by the Allowlist policy.</summary>
    public const string AllowlistKey = "connector.client.config.override.allowlist";

    private const string Package = "org.apache.kafka.connect.connector.policy.";
    private const string ClassSuffix = "ConnectorClientConfigOverridePolicy";
    private static readonly string[] Names = ["All", "Allowlist", "None", "Principal"];
    private static readonly HashSet<string> PrincipalKeys = ["sasl.jaas.config", "sasl.mechanism", "security.protocol"];

    private readonly string _name;
    private readonly HashSet<string> _allowlist;

    private ClientOverridePolicy(string name, IEnumerable<string> allowlist)
    {
        _name = name;
        _allowlist = [.. allowlist];
    }

    /// <summary>The override prefix and configuration definition of each client type.</summary>
    public static IReadOnlyList<(string Prefix, ConfigDefinition Definition)> Clients { get; } =
    [("producer.override.", ConfigDefinitions.Producer), ("consumer.override.", ConfigDefinitions.Consumer), ("admin.override.", ConfigDefinitions.Admin)];

    /// <summary>Whether the worker's configuration explicitly lets connectors choose where the logins of its prefixed settings are sent.</summary>
    public bool AllowsRedirection { get; private init; }

    /// <summary>Creates the policy from the worker configuration.</summary>
    /// <exception cref="ConfigException">There is no such policy.</exception>
    public static ClientOverridePolicy Of(ConfigValues worker)
    {
        var given = worker.GetString(Key);

        // A custom class is not Kafka's policy of the same name.
        var name = given.StartsWith(Package, StringComparison.Ordinal) ? given[Package.Length..] : given;
        if (name.EndsWith(ClassSuffix, StringComparison.Ordinal))
            name = name[..^ClassSuffix.Length];
        return Names.Contains(name)
            ? new ClientOverridePolicy(name, worker.GetList(AllowlistKey)) { AllowsRedirection = worker.IsGiven(Key) && name is "All" or "Allowlist" }
            : throw new ConfigException(Key, given, $"Unknown policy. Expected one of {string.Join(", ", Names)}");
    }

    /// <summary>Returns why a client setting may not be overridden, or null if the override is allowed.</summary>
    public string? Refusal(string setting)
    {
        if (DeclaresProvider(setting))
        {
            return $"A connector may not declare config providers ('{setting}'), because they would bypass the restrictions of the worker's providers. "
                + $"Declare the provider with {ConfigVariables.Key} in the worker configuration.";
        }

        var isAllowed = _name switch
        {
            "All" => true,
            "Allowlist" => _allowlist.Contains(setting),
            "Principal" => PrincipalKeys.Contains(setting),
            _ => false,
        };
        return isAllowed ? null : $"The '{_name}' policy does not allow '{setting}' to be overridden in the connector configuration.";
    }

    /// <summary>Whether a setting is <c>config.providers</c> or <c>config.providers.*</c>, with any prefix.</summary>
    internal static bool DeclaresProvider(string setting) => $".{setting}.".Contains("." + ConfigVariables.Prefix, StringComparison.Ordinal);
}
