using Barnabas.Configuration;
using Barnabas.Configuration.Providers;
using Barnabas.Configuration.Security;
using Barnabas.Server.Jvm;
using static Barnabas.Mirror.Dedicated.MirrorMakerKeys;

namespace Barnabas.Mirror.Dedicated;

/// <summary>Applies the JAAS file to a flow's connectors. As in Apache Kafka, it applies to each SASL client that has no login of its own.</summary>
internal static class ConnectorLogins
{
    /// <summary>Returns the connector settings that hold the file's logins. They must not be written to the config topic.</summary>
    /// <exception cref="ConfigException">An enabled flow has no login for a source cluster that needs one.</exception>
    public static Dictionary<string, string> Of(MirrorMakerConfig config, Flow flow, JvmOptions jvm)
    {
        var logins = new Dictionary<string, string>();
        var connector = config.ConnectorProperties(flow, SourceConnector);

        // The worker resolves the connectors' variables, so its declarations decide whether a password is a placeholder.
        var declarations = config.WorkerProperties(flow).Where(pair => pair.Key is ConfigVariables.Key or PasswordPlaceholders.UncheckedKeys).ToList();
        foreach (var side in (string[])["source.", "target."])
        foreach (var type in ClientTypes)
        {
            var client = SettingsOf(connector, side, type).Concat(declarations).ToDictionary();
            if (client.ContainsKey(LoginFile.JaasKey))
                continue;
            if (LoginFile.Complete(client, jvm).TryGetValue(LoginFile.JaasKey, out var login))
                logins[side + type + LoginFile.JaasKey] = login;
            else if (side == "source." && type != "producer." && config.IsEnabled(flow) && NeedsLogin(config, client))
                throw new ConfigException($"Cluster {flow.Source} uses SASL, but has no login. Set {flow.Source}.{LoginFile.JaasKey}.");
        }

        return logins;
    }

    private static Dictionary<string, string> SettingsOf(Dictionary<string, string> connector, string side, string type)
    {
        var client = new Dictionary<string, string>();
        foreach (var prefix in (string[])[side + "cluster.", type, side + type])
        foreach (var key in Connection.Where(key => connector.ContainsKey(prefix + key)))
            client[key] = connector[prefix + key];
        return client;
    }

    // An OAuth client can be configured with sasl.oauthbearer.* alone.
    private static bool NeedsLogin(MirrorMakerConfig config, Dictionary<string, string> client) =>
        config.Resolve(client, "security.protocol")?.StartsWith("SASL_", StringComparison.OrdinalIgnoreCase) == true
        && config.Resolve(client, "sasl.mechanism") != "OAUTHBEARER";
}
