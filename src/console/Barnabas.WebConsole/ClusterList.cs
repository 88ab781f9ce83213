using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.SchemaRegistry;
using Barnabas.Transport.Tls;
using Barnabas.WebConsole.Sessions;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole;

/// <summary>The clusters of a console, read from <c>clusters.N.*</c> and <c>login.*</c> properties. Owns their schema registry clients.</summary>
internal sealed partial class ClusterList : IDisposable
{
    public const int MaxNameLength = 100;

    private const string UserKey = "login.user";
    private const string PasswordKey = "login.password";
    private const string ConnectPrefix = "connect.";
    private const string RegistryPrefix = "schema.registry.";

    private readonly List<ConsoleOptions> _clusters = [];
    private readonly List<string> _ignored = [];

    /// <summary>The options of each cluster, in the order of their numbers.</summary>
    public IReadOnlyList<ConsoleOptions> Clusters => _clusters;

    /// <summary>The client properties that are unknown, or that the console does not use.</summary>
    public IReadOnlyList<string> Ignored => _ignored;

    /// <param name="properties">The properties.</param>
    /// <param name="pages">The directory of the static files.</param>
    /// <param name="completeLogin">Adds the login of the process's JAAS file to client properties.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="ConfigException">A property is unknown, missing or invalid. The message contains no secret.</exception>
    public static ClusterList Parse(
        IReadOnlyDictionary<string, string> properties,
        string pages,
        Action<Dictionary<string, string>> completeLogin,
        TimeProvider time
    )
    {
        if (properties.Keys.FirstOrDefault(key => key is not (UserKey or PasswordKey) && !ClusterKey().IsMatch(key)) is { } unknown)
            throw new ConfigException($"{unknown} is unknown. The settings are clusters.N.*, {UserKey} and {PasswordKey}.");
        var account = ReadAccount(properties);
        var numbers = properties.Keys.Select(key => ClusterKey().Match(key)).Where(match => match.Success).Select(match => match.Groups[1].Value);
        var list = new ClusterList();
        try
        {
            foreach (var number in numbers.Distinct().OrderBy(number => int.Parse(number, CultureInfo.InvariantCulture)))
            {
                var prefix = $"clusters.{number}.";
                var own = Take(properties.ToDictionary(), prefix);
                list._clusters.Add(list.ReadCluster(prefix, own, pages, time) with { Account = account });
                completeLogin(own);
            }
            list.CheckNames();
            return list;
        }
        catch
        {
            list.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var cluster in _clusters)
            cluster.SchemaRegistry?.Dispose();
    }

    private static ConsoleAccount? ReadAccount(IReadOnlyDictionary<string, string> properties) =>
        (properties.GetValueOrDefault(UserKey), properties.GetValueOrDefault(PasswordKey)) switch
        {
            (null, null) => null,
            ({ Length: > 0 } user, { Length: > 0 } password) => new(user, password),
            _ => throw new ConfigException($"Set both {UserKey} and {PasswordKey}, or neither."),
        };

    /// <summary>Removes the properties that have a prefix, and returns them without it.</summary>
    private static Dictionary<string, string> Take(Dictionary<string, string> properties, string prefix)
    {
        var taken = properties.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        taken.ForEach(pair => properties.Remove(pair.Key));
        return taken.ToDictionary(pair => pair.Key[prefix.Length..], pair => pair.Value, StringComparer.Ordinal);
    }

    /// <summary>Reads the settings of a Connect worker, from whose keys the prefix has been removed.</summary>
    internal static (Uri? Url, TlsContext? Tls) ReadConnect(string prefix, Dictionary<string, string> properties, TimeProvider time)
    {
        if (properties.Count == 0)
            return (null, null);
        properties.Remove("url", out var text);
        if (!Uri.TryCreate(text?.Trim().TrimEnd('/') + "/", UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new ConfigException($"{prefix}url must be a URL such as http://connect:8083. Percent-encode special characters in a password.");
        if (properties.Keys.FirstOrDefault(key => !key.StartsWith("ssl.", StringComparison.Ordinal) || !ConfigDefinitions.Admin.Contains(key)) is { } unknown)
            throw new ConfigException($"{prefix}{unknown} is unknown. The settings for Kafka Connect are url and ssl.*.");
        try
        {
            return (url, properties.Count == 0 ? null : new TlsContext(new(properties.GetValueOrDefault), time, NullLogger.Instance));
        }
        catch (TlsException error)
        {
            throw new ConfigException($"{prefix}ssl.*: {error.Message}");
        }
    }

    private static SchemaRegistryClient? CreateRegistryClient(string prefix, Dictionary<string, string> settings)
    {
        if (settings.Count == 0)
            return null;
        var properties = settings.ToDictionary(pair => RegistryPrefix + pair.Key, pair => pair.Value);
        if (properties.Keys.FirstOrDefault(key => !RegistryProperties.IsKnown(key)) is { } unknown)
            throw new ConfigException($"{prefix}{unknown} is not a schema registry property.");
        // A user is waiting for the page.
        properties.TryAdd(RegistryPrefix + "max.retries", "0");
        try
        {
            return new SchemaRegistryClient(RegistryProperties.Parse(properties));
        }
        catch (ArgumentException error)
        {
            throw new ConfigException($"{prefix}{RegistryPrefix}*: {error.Message}");
        }
    }

    private static bool IsUsed(string key) =>
        key.StartsWith("config.providers", StringComparison.Ordinal)
        || (
            !SessionClients.ApplicationKeys.Contains(key)
            && (ConfigDefinitions.Admin.Contains(key) || ConfigDefinitions.Consumer.Contains(key) || ConfigDefinitions.Producer.Contains(key))
        );

    [GeneratedRegex(@"^clusters\.([0-9]{1,4})\..")]
    private static partial Regex ClusterKey();

    /// <summary>Consumes the console's own settings of a cluster. The client properties remain.</summary>
    private ConsoleOptions ReadCluster(string prefix, Dictionary<string, string> properties, string pages, TimeProvider time)
    {
        var isReadOnly = false;
        if (properties.Remove("read.only", out var text) && !bool.TryParse(text, out isReadOnly))
            throw new ConfigException($"{prefix}read.only must be true or false.");
        // Other unknown keys are only reported, which would leave the cluster writable.
        if (properties.Keys.FirstOrDefault(key => key.StartsWith("read", StringComparison.OrdinalIgnoreCase)) is { } misspelled)
            throw new ConfigException($"{prefix}{misspelled} is not a setting of the console. Did you mean {prefix}read.only?");
        if (properties.Remove("name", out var name) && name.Trim().Length is 0 or > MaxNameLength)
            throw new ConfigException($"{prefix}name must have 1 to {MaxNameLength} characters.");
        if (string.IsNullOrWhiteSpace(properties.GetValueOrDefault("bootstrap.servers")))
            throw new ConfigException($"{prefix}bootstrap.servers is missing.");
        var (connect, tls) = ReadConnect(prefix + ConnectPrefix, Take(properties, ConnectPrefix), time);
        var registry = CreateRegistryClient(prefix, Take(properties, RegistryPrefix));
        _ignored.AddRange(properties.Keys.Where(key => !IsUsed(key)).Order(StringComparer.Ordinal).Select(key => prefix + key));
        return new ConsoleOptions
        {
            Pages = pages,
            Properties = properties,
            ClusterName = name?.Trim(),
            IsReadOnly = isReadOnly,
            Connect = connect,
            ConnectTls = tls,
            SchemaRegistry = registry,
        };
    }

    private void CheckNames()
    {
        if (_clusters.Count == 0)
            throw new ConfigException("No cluster is configured. Set clusters.0.bootstrap.servers.");
        if (_clusters.Count > 1 && _clusters.Exists(cluster => cluster.ClusterName is null))
            throw new ConfigException("Each of several clusters needs a name.");
        if (_clusters.GroupBy(cluster => cluster.ClusterName, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } repeated)
            throw new ConfigException($"Two clusters have the name {repeated.Key}.");
    }
}
