using Barnabas.Configuration;
using Barnabas.Configuration.Security;
using Barnabas.Transport.Tls;
using Barnabas.Web;
using Barnabas.Web.Rest;
using Microsoft.Extensions.Logging;

namespace Barnabas.Registry.Rest;

/// <summary>The listeners and their security. Accepts both Connect's settings and those of Confluent's registry.</summary>
internal sealed record RestOptions(
    IReadOnlyList<RestListener> Listeners,
    TlsContext? Tls,
    Func<HttpRequest, bool>? Admits,
    ResponseHeaders Headers,
    CorsPolicy? Origins,
    HostPolicy Hosts
)
{
    public const string RealmKey = "authentication.realm";

    private const string ListenersKey = "listeners";
    private const string MethodKey = "authentication.method";
    private const string ClientAuthKey = "ssl.client.auth";

    public static RestOptions Read(RegistrySettings settings, TimeProvider time, ILogger logger)
    {
        var urls = settings.List(ListenersKey) is { Count: > 0 } given ? given : [$"http://localhost:{settings.Number("port", 8081, ushort.MaxValue)}"];
        var listeners = urls.Select(url => RestListener.Parse(ListenersKey, url)).ToList();
        return new RestOptions(
            listeners,
            ReadTls(settings, listeners, time, logger),
            ReadUsers(settings, time, logger),
            ResponseHeaders.Parse(settings.Find(ResponseHeaders.Key) ?? ""),
            CorsPolicy.Of(settings.Find(CorsPolicy.OriginsKey) ?? "", settings.Find(CorsPolicy.MethodsKey) ?? ""),
            HostPolicy.Parse(settings.List(HostPolicy.Key)) with
            {
                AdvertisedHost = settings.Find("host.name"),
            }
        );
    }

    private static TlsContext? ReadTls(RegistrySettings settings, List<RestListener> listeners, TimeProvider time, ILogger logger)
    {
        var tls = settings.TakeAll("", key => IsTlsKey(key.Replace("listeners.https.", "", StringComparison.Ordinal)));
        var older = settings.Choice(ClientAuthKey, "TRUE", "FALSE", "REQUIRED", "REQUESTED", "NONE");
        var clientAuth = settings.Choice("ssl.client.authentication", "REQUIRED", "REQUESTED", "NONE") ?? older;
        if (older is "TRUE" or "REQUIRED" && clientAuth is "REQUESTED" or "NONE")
            throw new ConfigException($"{ClientAuthKey} requires client certificates, but ssl.client.authentication is {clientAuth}. Remove one of them.");
        tls[ClientAuthKey] = clientAuth switch
        {
            "TRUE" or "REQUIRED" => "required",
            "REQUESTED" => "requested",
            _ => "none",
        };

        // An unset variable must not admit every client with a certificate from a public CA.
        foreach (var prefix in (string[])["", "listeners.https."])
        {
            var isRequired = "required".Equals(tls.GetValueOrDefault(prefix + ClientAuthKey)?.Trim(), StringComparison.OrdinalIgnoreCase);
            if (isRequired && settings.IsEmpty($"{prefix}ssl.truststore.location"))
                throw new ConfigException($"Client certificates are required, but {prefix}ssl.truststore.location is empty. Set it or remove it.");
        }
        RestTls.CheckClientAuth(tls, ListenersKey, listeners);
        if (listeners.Exists(listener => listener.IsTls))
            return RestTls.Of(tls, ListenersKey, listeners, time, logger);
        return tls[ClientAuthKey] == "required"
            ? throw new ConfigException($"Client certificates are required, but {ListenersKey} has no https listener. Add one, or remove the setting.")
            : null;

        static bool IsTlsKey(string key) => key.StartsWith("ssl.", StringComparison.Ordinal) && ConfigDefinitions.Broker.Contains(key);
    }

    private static Func<HttpRequest, bool>? ReadUsers(RegistrySettings settings, TimeProvider time, ILogger logger)
    {
        var (login, realm, roles) = (settings.Find(BasicCredentials.LoginKey), settings.Find(RealmKey), settings.List("authentication.roles"));
        var method = settings.Choice(MethodKey, "NONE", "BASIC");
        if (method != "BASIC")
        {
            var users = BasicCredentials.OfExtension(settings.List(BasicCredentials.ExtensionsKey), login);
            if (method is null && (roles.Count > 0 || (users is null && (login ?? realm) is not null)))
                throw new ConfigException($"Users or roles are configured, but {MethodKey} is not set. Set it to BASIC, or to NONE for anonymous access.");
            return users is null ? null : users.Admits;
        }
        if (login is null)
        {
            throw new ConfigException(
                $"{MethodKey}=BASIC requires {RealmKey} to name an entry of the JAAS file. Specify the file in SCHEMA_REGISTRY_OPTS with {LoginModules.FileProperty}FILE"
            );
        }
        var entry = JaasConfig.ParseSingle(BasicCredentials.LoginKey, login);
        if (!entry.Module.EndsWith(".PropertyFileLoginModule", StringComparison.Ordinal))
            throw new ConfigException(BasicCredentials.LoginKey, entry.Module, "Java classes cannot be loaded; only PropertyFileLoginModule is supported");

        // Jetty's files have lines of the form "NAME: PASSWORD,ROLE,ROLE". In Connect's, a comma is part of the password.
        var hasRoles = !entry.Module.StartsWith("org.apache.kafka.", StringComparison.Ordinal);
        var allowsAll = roles.Count == 0 || roles.Contains("*") || roles.Contains("**");
        var reloads =
            "true".Equals(entry["hotReload"], StringComparison.OrdinalIgnoreCase) || (entry["reloadInterval"] ?? entry["refreshInterval"]) is not (null or "0");
        return reloads ? new ReloadingCredentials(Load, time, logger).Admits : Load().Admits;

        BasicCredentials Load() => BasicCredentials.Load(entry, MethodKey, PasswordOf);

        string? PasswordOf(string value)
        {
            var fields = hasRoles ? value.Split(',', StringSplitOptions.TrimEntries) : [value];
            return allowsAll || fields.Skip(1).Intersect(roles).Any() ? fields[0] : null;
        }
    }
}
