using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;

namespace Barnabas.Server.Jvm;

/// <summary>The JAAS login file that <c>-Djava.security.auth.login.config=FILE</c> names in KAFKA_OPTS, applied to nodes, workers and tools.</summary>
internal static class LoginFile
{
    public const string JaasKey = "sasl.jaas.config";

    private const string ClientContext = "KafkaClient";

    /// <summary>Adds the JAAS file's login to a SASL client's properties, unless they already define one.</summary>
    /// <returns>The properties.</returns>
    /// <exception cref="ConfigException">The file is malformed, or a password is a placeholder.</exception>
    public static Dictionary<string, string> Complete(Dictionary<string, string> properties) => Complete(properties, JvmOptions.Current);

    /// <inheritdoc cref="Complete(Dictionary{string, string})"/>
    public static Dictionary<string, string> Complete(Dictionary<string, string> properties, JvmOptions jvm)
    {
        PasswordPlaceholders.Check(properties, properties);
        if (FindClientLogin(properties, jvm) is { } login)
            properties[JaasKey] = login;
        return properties;
    }

    /// <summary>Returns the JAAS file's login for a client, or null if the file has none, or the client defines its own or does not use SASL.</summary>
    /// <exception cref="ConfigException">The file is malformed.</exception>
    public static string? FindClientLogin(Dictionary<string, string> properties, JvmOptions jvm)
    {
        // As in Java, a client that does not use SASL never opens the file. A variable may resolve to SASL.
        var mayUseSasl = properties.Any(pair =>
            pair.Key.EndsWith("security.protocol", StringComparison.Ordinal) && pair.Value.Trim().ToUpperInvariant() is not ("PLAINTEXT" or "SSL")
        );
        if (!mayUseSasl || properties.ContainsKey(JaasKey) || Read(jvm)?.GetValueOrDefault(ClientContext) is not { Count: > 0 } entries)
            return null;
        var mechanism = ConfigDefinitions.Admin.TextOf(properties, "", "sasl.mechanism") ?? "";
        return LoginModules.ToText(LoginModules.Select(ClientContext, entries, mechanism) ?? entries[0]);
    }

    /// <summary>
    /// Adds the file's logins to a node's properties: for the listeners that the node binds, and for the controller listener that it only connects to.
    /// </summary>
    public static void ApplyToNode(Dictionary<string, string> properties, BrokerConfig config, IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> contexts)
    {
        // All mechanisms, because the outgoing one need not be enabled, and sasl.enabled.mechanisms can change at run time.
        var logins =
            from listener in config.Listeners.Select(endpoint => endpoint.ListenerName).Union(config.ControllerListenerNames.Take(1))
            where config.ListenerSecurityProtocolMap.GetValueOrDefault(listener) is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl
            from mechanism in LoginModules.Mechanisms
            where !config.TryGetOfListener(listener, $"{mechanism.ToLowerInvariant()}.{JaasKey}", out _)
            where IsInUse(config, listener, mechanism) || LoginModules.ServerSection(contexts, listener).Entries.All(LoginModules.IsKnown)
            select (listener, mechanism);
        LoginModules.Apply(properties, logins.ToList(), contexts);
        foreach (var endpoint in config.Listeners.Where(endpoint => endpoint.SecurityProtocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl))
            AddPlainWithoutUsers(properties, config, contexts, endpoint.ListenerName);
    }

    /// <summary>The sections of the file, with system properties expanded, or null if the options name no file.</summary>
    /// <exception cref="HostException">The file does not exist.</exception>
    /// <exception cref="ConfigException">The file is malformed.</exception>
    public static IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>>? Read(JvmOptions jvm)
    {
        if (jvm.PathOf(JvmSecurityProperties.LoginConfig) is not { } path)
            return null;
        return File.Exists(path)
            ? JaasConfig.ParseFile(path, TextInput.ReadFile(path), name => jvm[name] ?? BuiltInProperty(name))
            : throw new HostException($"{path} (No such file or directory), named by {jvm.Find(JvmSecurityProperties.LoginConfig)}");
    }

    // As in Kafka, a section without a PlainLoginModule does not stop the start: PLAIN then has no users.
    private static void AddPlainWithoutUsers(
        Dictionary<string, string> properties,
        BrokerConfig config,
        IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> contexts,
        string listener
    )
    {
        const string Plain = "PLAIN";
        var key = $"{BrokerConfig.ListenerPrefix}{listener.ToLowerInvariant()}.plain.{JaasKey}";
        var (section, entries) = LoginModules.ServerSection(contexts, listener);
        if (
            entries.Count == 0
            || !IsEnabled(config, listener, Plain)
            || properties.ContainsKey(key)
            || config.TryGetOfMechanism(listener, Plain, JaasKey, out _)
        )
            return;
        var empty = new JaasEntry(LoginModules.ModuleOf(Plain), new Dictionary<string, string>());
        properties[key] = LoginModules.ToText(LoginModules.Select(section, [.. entries, empty], Plain)!);
    }

    private static bool IsInUse(BrokerConfig config, string listener, string mechanism) =>
        IsEnabled(config, listener, mechanism)
        || (config.ControllerListenerNames.Contains(listener) && mechanism.Equals(ValueOf(config, listener, "sasl.mechanism.controller.protocol")));

    private static bool IsEnabled(BrokerConfig config, string listener, string mechanism) =>
        config.Listeners.Any(endpoint => endpoint.ListenerName == listener)
        && ValueOf(config, listener, "sasl.enabled.mechanisms") is IReadOnlyList<string> enabled
        && enabled.Contains(mechanism);

    private static object? ValueOf(BrokerConfig config, string listener, string key) =>
        config.TryGetOfListener(listener, key, out var own) ? own : config.Get(key);

    private static string? BuiltInProperty(string name) =>
        name switch
        {
            "user.home" => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
            "user.name" => Environment.UserName,
            "user.dir" => Environment.CurrentDirectory,
            "java.io.tmpdir" => Path.TrimEndingDirectorySeparator(Path.GetTempPath()),
            "file.separator" => Path.DirectorySeparatorChar.ToString(),
            "path.separator" => Path.PathSeparator.ToString(),
            _ => null,
        };
}
