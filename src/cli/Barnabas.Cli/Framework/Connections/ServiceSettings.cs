using Barnabas.Configuration.Providers;
using Barnabas.Connect.Schemas;

namespace Barnabas.Cli.Framework.Connections;

/// <summary>The settings of an HTTP service in a tool's properties file. The file's credentials and trust settings apply only to the file's URL.</summary>
/// <param name="prefix">The prefix of the service's keys.</param>
/// <param name="owns">Whether a key belongs to the service.</param>
internal sealed class ServiceSettings(string prefix, Func<string, bool> owns)
{
    public const string ConnectPrefix = "connect.";

    /// <summary>Kafka Connect, with the keys of the console's list of clusters.</summary>
    public static ServiceSettings Connect { get; } =
        new(ConnectPrefix, key => key is "connect.url" || key.StartsWith("connect.ssl.", StringComparison.Ordinal));

    /// <summary>The schema registry, with the keys of Confluent's clients.</summary>
    public static ServiceSettings Registry { get; } = new("schema.registry.", RegistryReader.IsSetting);

    public string UrlKey => prefix + "url";

    /// <summary>Whether a key belongs to a service instead of the Kafka client.</summary>
    public static bool IsServiceKey(string key) => Connect.Owns(key) || Registry.Owns(key);

    /// <summary>Returns the URL key of a service that has other settings in the file, but no URL. Returns null if there is no such service.</summary>
    public static string? FindMissingUrl(Dictionary<string, string> file) =>
        Array.Find([Connect, Registry], service => file.Keys.Any(service.Owns) && !file.ContainsKey(service.UrlKey))?.UrlKey;

    /// <summary>Returns the settings for an optional URL from the command line.</summary>
    public Dictionary<string, string> Read(string? path, string? url) => Read(path, url is null ? [] : new Dictionary<string, string> { [UrlKey] = url });

    /// <summary>Adds a file's settings to explicit ones, which take precedence, unless those name another server.</summary>
    /// <param name="path">The value of <c>--command-config</c>, or null.</param>
    /// <param name="given">The explicit settings.</param>
    public Dictionary<string, string> Read(string? path, Dictionary<string, string> given)
    {
        var file = ConfigVariables.ResolveIn(ToolClients.LoadProperties(path)).Where(pair => Owns(pair.Key)).ToDictionary();
        var (url, fileUrl) = (given.GetValueOrDefault(UrlKey), file.GetValueOrDefault(UrlKey));
        if (url is not null && fileUrl is not null && ServersOf(url).Except(ServersOf(fileUrl)).Any())
            return given;

        var hasLogin = url?.Contains('@', StringComparison.Ordinal) == true || given.Keys.Any(IsLogin);
        var overridden = given.Keys.Select(WithoutPrefix).ToHashSet();
        var settings = file.Where(pair => !overridden.Contains(WithoutPrefix(pair.Key)) && !(hasLogin && IsLogin(pair.Key))).Concat(given).ToDictionary();
        if (!hasLogin && fileUrl?.Contains('@', StringComparison.Ordinal) == true)
            settings[UrlKey] = fileUrl;
        return settings;
    }

    private static bool IsLogin(string key) => key.Contains(".auth.", StringComparison.Ordinal);

    private static IEnumerable<string> ServersOf(string urls) =>
        urls.Split(',', StringSplitOptions.TrimEntries)
            .Select(text =>
                Uri.TryCreate(text, UriKind.Absolute, out var url)
                    ? url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/')
                    : text
            );

    private bool Owns(string key) => owns(key);

    private string WithoutPrefix(string key) => key.StartsWith(prefix, StringComparison.Ordinal) ? key[prefix.Length..] : key;
}
