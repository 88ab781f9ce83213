using Barnabas.Configuration;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging;

namespace Barnabas.Web.Rest;

/// <summary>
/// TLS settings of the REST API. If any <c>listeners.https.ssl.*</c> key is set, only those keys apply; otherwise the unprefixed <c>ssl.*</c> keys apply. The
/// same rule holds for <c>admin.listeners.https.ssl.*</c>.
/// </summary>
internal static class RestTls
{
    /// <summary>Creates the TLS context for HTTPS listeners and HTTPS requests to other workers. Returns null if TLS is not configured.</summary>
    /// <exception cref="ConfigException">A store cannot be read, or an https listener has no certificate.</exception>
    public static TlsContext? Of(
        IReadOnlyDictionary<string, string> config,
        string listenersKey,
        IReadOnlyList<RestListener> listeners,
        TimeProvider time,
        ILogger logger
    )
    {
        var own = $"{listenersKey}.https.";
        // The prefix is case-insensitive, because an ignored setting could leave the listener unprotected.
        var all = config
            .OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .GroupBy(pair => pair.Key.StartsWith(own, StringComparison.OrdinalIgnoreCase) ? own + pair.Key[own.Length..] : pair.Key, StringComparer.Ordinal)
            .ToDictionary(group => group.Key, group => group.Last().Value, StringComparer.Ordinal);
        var prefix = all.Keys.Any(name => name.StartsWith(own + "ssl.", StringComparison.Ordinal)) ? own : "";
        var listens = listeners.Any(listener => listener.IsTls);
        if (!listens && !all.Keys.Any(name => name.StartsWith(prefix + "ssl.", StringComparison.Ordinal)))
            return null;
        try
        {
            var settings = new TlsSettings(name => ConfigDefinitions.Broker.TextOf(all, prefix, name));
            var context = new TlsContext(listens ? settings.ForListener(prefix) : settings, time, logger);
            if (listens && !context.HasCertificate)
                throw new ConfigException(
                    $"An https listener needs a certificate: set {own}ssl.keystore.location, or {own}ssl.keystore.type=PEM with "
                        + $"{own}ssl.keystore.certificate.chain and {own}ssl.keystore.key"
                );
            return context;
        }
        catch (TlsException error)
        {
            throw new ConfigException(error.Message);
        }
    }

    /// <summary>Rejects a configuration that requires client certificates in a setting that would have no effect.</summary>
    /// <exception cref="ConfigException">The listeners would accept clients without a certificate.</exception>
    public static void CheckClientAuth(IReadOnlyDictionary<string, string> config, string listenersKey, IReadOnlyList<RestListener> listeners)
    {
        const string Key = "ssl.client.auth";
        var prefix = $"{listenersKey}.https.";
        var all = config;
        var own = all.FirstOrDefault(pair => pair.Key.Equals(prefix + Key, StringComparison.OrdinalIgnoreCase)).Value;
        var listens = listeners.Any(listener => listener.IsTls);
        if (IsRequired(own) && !listens)
            throw new ConfigException($"{prefix}{Key}=required has no effect, because {listenersKey} has no https listener. Add one, or remove the setting.");
        if (
            own is null
            && listens
            && IsRequired(all.GetValueOrDefault(Key))
            && all.Keys.Any(name => name.StartsWith(prefix + "ssl.", StringComparison.OrdinalIgnoreCase))
        )
            throw new ConfigException(
                $"{Key}=required has no effect, because {prefix}ssl.* settings replace all unprefixed ones. Set {prefix}{Key} to required or none."
            );

        static bool IsRequired(string? value) => string.Equals(value?.Trim(), "required", StringComparison.OrdinalIgnoreCase);
    }
}
