using Barnabas.Configuration;
using Barnabas.Configuration.Providers;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Transforms;

namespace Barnabas.Connect.Worker;

/// <summary>
/// Decides the settings of a connector's Kafka clients. In ascending precedence: defaults, the worker's unprefixed settings, the
/// worker's settings with the client's prefix, and the connector's overrides. The worker's own credentials are left out, and so is
/// the prefixed login if an override would send it elsewhere.
/// The security protocol and the trust store are always inherited, so TLS is never dropped. Immutable.
/// </summary>
internal sealed class ConnectorClientSettings(WorkerConfig worker, ClientOverridePolicy policy)
{
    public const string Producer = "producer.";
    public const string Consumer = "consumer.";
    public const string Admin = "admin.";

    private const string JaasKey = "sasl.jaas.config";
    private const string ProtocolKey = "security.protocol";
    private const string ServersKey = "bootstrap.servers";

    private static readonly string[] DestinationKeys = [ServersKey, "bootstrap.controllers", "sasl.oauthbearer.token.endpoint.url", ProtocolKey];
    private static readonly string[] CertificateKeys = ["ssl.keystore.location", "ssl.keystore.key"];

    /// <summary>The worker's own <c>bootstrap.servers</c>.</summary>
    public string WorkerServers => worker.Values.Originals[ServersKey];

    /// <summary>Whether a setting is part of a client's identity.</summary>
    public static bool IsCredential(string name) =>
        name is not ("sasl.mechanism" or "sasl.kerberos.service.name")
        && (
            name.StartsWith("sasl.", StringComparison.Ordinal)
            || name.StartsWith("ssl.keystore.", StringComparison.Ordinal)
            || name.StartsWith("ssl.key.", StringComparison.Ordinal)
        );

    /// <summary>The settings of one client.</summary>
    /// <param name="prefix"><see cref="Producer"/>, <see cref="Consumer"/> or <see cref="Admin"/>.</param>
    /// <param name="connector">The connector's configuration, resolved.</param>
    /// <param name="preferred">Values that take precedence over the worker's unprefixed settings.</param>
    /// <param name="defaults">Values with the lowest precedence.</param>
    /// <exception cref="ConnectException">The policy does not allow an override.</exception>
    /// <exception cref="ConfigException">A provider of the prefixed settings is not allowed, or a variable in them has no value.</exception>
    public ClientSettings For(
        string prefix,
        IReadOnlyDictionary<string, string> connector,
        Dictionary<string, string>? preferred = null,
        Dictionary<string, string>? defaults = null
    )
    {
        var overrides = TransformationChain.Below(connector, prefix + "override.");

        // The configuration was validated when it was submitted, but the policy may have changed since.
        if (overrides.Keys.Select(policy.Refusal).FirstOrDefault(reason => reason is not null) is { } refusal)
            throw new ConnectException($"Client Config Overrides not allowed: {refusal}");

        var inherited = worker.Client(WorkerConfig.Clients.First(client => client.Prefix == prefix).Definition, "", new Dictionary<string, string>());
        var prefixed = PrefixedSettings(prefix);
        var redirect = DestinationKeys.FirstOrDefault(key =>
            overrides.TryGetValue(key, out var value)
            && Redirects(key, value.Trim(), (prefixed.GetValueOrDefault(key) ?? inherited.GetValueOrDefault(key) ?? "").Trim())
        );

        // A client certificate stays, because its key is never sent.
        if (redirect is not null && !policy.AllowsRedirection)
            prefixed = prefixed.Where(pair => !(IsCredential(pair.Key) && pair.Key.StartsWith("sasl.", StringComparison.Ordinal))).ToDictionary();
        else if (redirect is not null && prefixed.GetValueOrDefault(JaasKey) == inherited.GetValueOrDefault(JaasKey))
            prefixed.Remove(JaasKey);

        var settings = new Dictionary<string, string>(defaults ?? []);
        foreach (var (name, value) in inherited.Where(pair => !IsCredential(pair.Key) && !WorkerConfig.IsWorkerOnly(pair.Key)))
            settings[name] = value;
        foreach (var (name, value) in (preferred ?? []).Concat(prefixed).Concat(overrides))
            settings[name] = value;

        var protocol = settings.GetValueOrDefault(ProtocolKey, "").Trim();
        var lacksLogin = protocol.StartsWith("SASL_", StringComparison.OrdinalIgnoreCase) && !settings.ContainsKey(JaasKey);
        var lacksCertificate =
            protocol.EndsWith("SSL", StringComparison.OrdinalIgnoreCase)
            && CertificateKeys.Any(inherited.ContainsKey)
            && !CertificateKeys.Any(settings.ContainsKey);
        var hint =
            lacksLogin && redirect is not null ? RedirectionHint(prefix, redirect)
            : lacksLogin || lacksCertificate ? Hint(prefix, lacksLogin ? JaasKey : "ssl.keystore.*")
            : null;
        return new ClientSettings(settings, lacksLogin, hint);
    }

    // Whether an override sends a login to another host, or without TLS.
    private static bool Redirects(string key, string value, string configured) =>
        key switch
        {
            ServersKey => value.Split(',', StringSplitOptions.TrimEntries).Except(configured.Split(',', StringSplitOptions.TrimEntries)).Any(),
            ProtocolKey => configured.EndsWith("SSL", StringComparison.OrdinalIgnoreCase) && !value.EndsWith("SSL", StringComparison.OrdinalIgnoreCase),
            _ => value != configured,
        };

    private static string RedirectionHint(string prefix, string key) =>
        $"The connector sets {prefix}override.{key}, so its {prefix.TrimEnd('.')} client gets no login from the worker. Set {prefix}override.{JaasKey} in "
        + $"the connector configuration. To let connectors send {prefix}{JaasKey} to any server, set {ClientOverridePolicy.Key}=All in the worker "
        + "configuration; that login must differ from the worker's own.";

    private static string Hint(string prefix, string setting) =>
        $"The connector's {prefix.TrimEnd('.')} client has no credentials. Set {prefix}{setting} in the worker configuration (each of producer., consumer. "
        + $"and admin. needs its own), or {prefix}override.{setting} in the connector configuration.";

    // Providers declared below the prefix resolve only these settings. If the client received them, it would resolve the
    // connector's overrides a second time, without the restrictions of the worker's providers.
    private Dictionary<string, string> PrefixedSettings(string prefix) =>
        ConfigVariables
            .ResolveInClient(TransformationChain.Below(worker.Values.Originals, prefix))
            .Where(pair => !ClientOverridePolicy.DeclaresProvider(pair.Key))
            .ToDictionary();
}

/// <summary>The settings of one client of a connector. Holds secrets.</summary>
/// <param name="values">The settings.</param>
/// <param name="lacksLogin">Whether the protocol needs a SASL login that the settings do not have.</param>
/// <param name="credentialsHint">How to configure the missing login or certificate; null if nothing is missing.</param>
internal sealed class ClientSettings(Dictionary<string, string> values, bool lacksLogin, string? credentialsHint)
{
    /// <summary>The settings, even if the client could not log in with them.</summary>
    public Dictionary<string, string> Values => values;

    /// <summary>How to configure the missing credentials, or null. A missing certificate is not an error: the listener may not require one.</summary>
    public string? CredentialsHint => credentialsHint;

    /// <summary>Returns the settings for a client that is about to connect.</summary>
    /// <exception cref="ConnectException">It has no SASL login.</exception>
    public Dictionary<string, string> RequireLogin() => lacksLogin ? throw new ConnectException(credentialsHint!) : values;
}
