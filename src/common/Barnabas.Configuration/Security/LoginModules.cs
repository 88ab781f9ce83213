namespace Barnabas.Configuration.Security;

/// <summary>Maps SASL mechanisms to JAAS login modules.</summary>
public static class LoginModules
{
    /// <summary>The JVM option in KAFKA_OPTS that specifies the JAAS file.</summary>
    public const string FileProperty = "-Djava.security.auth.login.config=";

    private const string Scram = "org.apache.kafka.common.security.scram.ScramLoginModule";
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule";

    // ZooKeeper-era files often have it in Kafka's sections, where it checks nothing.
    private const string ZooKeeperDigest = "org.apache.zookeeper.server.auth.DigestLoginModule";

    private static readonly Dictionary<string, string> ByMechanism = new(StringComparer.Ordinal)
    {
        ["PLAIN"] = Plain,
        ["SCRAM-SHA-256"] = Scram,
        ["SCRAM-SHA-512"] = Scram,
        ["OAUTHBEARER"] = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule",
        ["GSSAPI"] = "com.sun.security.auth.module.Krb5LoginModule",
    };

    internal static IEnumerable<string> Mechanisms => ByMechanism.Keys;

    /// <summary>Whether a login module supports a mechanism.</summary>
    public static bool SpeaksFor(JaasEntry entry, string mechanism)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return ByMechanism.TryGetValue(mechanism, out var module) && entry.Module == module;
    }

    /// <summary>Returns the login module for a mechanism.</summary>
    /// <exception cref="ArgumentException">The mechanism is not supported.</exception>
    public static string ModuleOf(string mechanism)
    {
        ArgumentNullException.ThrowIfNull(mechanism);
        return ByMechanism.GetValueOrDefault(mechanism.ToUpperInvariant())
            ?? throw new ArgumentException($"No login module supports {mechanism}", nameof(mechanism));
    }

    /// <summary>Whether the entry uses a built-in SASL login module. Other modules are never run.</summary>
    public static bool IsKnown(JaasEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return ByMechanism.ContainsValue(entry.Module);
    }

    /// <summary>Returns the JAAS file specified in JVM options, or null.</summary>
    public static string? FileOf(string? options) =>
        options
            ?.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .LastOrDefault(word => word.StartsWith(FileProperty, StringComparison.Ordinal))
            ?[FileProperty.Length..].Trim('"', '\'');

    /// <summary>Formats an entry as a <c>sasl.jaas.config</c> value.</summary>
    public static string ToText(JaasEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var options = entry.Options.Select(option => $" {(IsWord(option.Key) ? option.Key : Quote(option.Key))}={Quote(option.Value)}");
        return $"{entry.Module} required{string.Concat(options)};";
    }

    /// <summary>
    /// Applies a JAAS file to each SASL listener that has no <c>sasl.jaas.config</c>. As in Kafka, <c>name.KafkaServer</c> takes precedence over
    /// <c>KafkaServer</c>.
    /// </summary>
    /// <param name="properties">The node's properties, which are modified in place.</param>
    /// <param name="listeners">Names of its SASL listeners with their mechanisms.</param>
    /// <param name="contexts">The login file.</param>
    public static void Apply(
        IDictionary<string, string> properties,
        IEnumerable<(string Listener, string Mechanism)> listeners,
        IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> contexts
    )
    {
        ArgumentNullException.ThrowIfNull(listeners);
        foreach (var (listener, mechanism) in listeners)
        {
            var name = listener.ToLowerInvariant();
            var key = $"listener.name.{name}.{mechanism.ToLowerInvariant()}.sasl.jaas.config";
            if (properties.ContainsKey(key))
                continue;
            var (section, entries) = ServerSection(contexts, listener);
            if (Select(section, entries, mechanism) is { } found)
                properties[key] = ToText(found);
        }
    }

    /// <summary>The section of a login file that applies to a listener. It has no entries if the file has no such section.</summary>
    internal static (string Name, IReadOnlyList<JaasEntry> Entries) ServerSection(
        IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> contexts,
        string listener
    )
    {
        var own = listener.ToLowerInvariant() + ".KafkaServer";
        return contexts.GetValueOrDefault(own) is { Count: > 0 } entries ? (own, entries) : ("KafkaServer", contexts.GetValueOrDefault("KafkaServer") ?? []);
    }

    /// <summary>Combines the modules of a section into the login of one mechanism, or returns null if no module supports the mechanism.</summary>
    /// <exception cref="ConfigException">The section has a module that Barnabas cannot run. Java would run it, and it might reject the login.</exception>
    internal static JaasEntry? Select(string section, IReadOnlyList<JaasEntry> entries, string mechanism)
    {
        if (entries.FirstOrDefault(entry => !IsKnown(entry) && entry.Module != ZooKeeperDigest) is { } unknown)
            throw new ConfigException($"The JAAS section {section} has the login module {unknown.Module}, a Java class that cannot run here. Remove it");
        var own = entries.Where(entry => SpeaksFor(entry, mechanism)).ToList();
        if (own.Count == 0)
            return null;

        // Kafka looks a PLAIN user up in each module in turn.
        var options = new Dictionary<string, string>(own[0].Options, StringComparer.Ordinal);
        foreach (var (name, value) in own.SelectMany(entry => entry.Options).Where(option => option.Key.StartsWith("user_", StringComparison.Ordinal)))
            options.TryAdd(name, value);

        // The PLAIN and SCRAM modules of a section share their credentials for outgoing connections.
        if (
            own[0].Module is Plain or Scram
            && !options.ContainsKey("username")
            && entries.FirstOrDefault(entry => entry.Module is Plain or Scram && entry["username"] is not null && entry["password"] is not null) is { } shared
        )
            (options["username"], options["password"]) = (shared.Options["username"], shared.Options["password"]);
        return new JaasEntry(own[0].Module, options);
    }

    private static bool IsWord(string text) => text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.');

    // The escaped brace keeps config providers from resolving text that is already a final value.
    private static string Quote(string text) =>
        "\""
        + text.Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal)
            .Replace("\r", "\\r", StringComparison.Ordinal)
            .Replace("${", "$\\{", StringComparison.Ordinal)
        + "\"";
}
