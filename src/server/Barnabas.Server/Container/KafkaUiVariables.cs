using System.Text.RegularExpressions;
using Barnabas.Server.Jvm;

namespace Barnabas.Server.Container;

/// <summary>
/// Translates the variables of Provectus's and Kafbat's kafka-ui to the properties of the web console. A setting that restricts access is applied or stops
/// the start, and any other setting without an effect is reported.
/// </summary>
internal static partial class KafkaUiVariables
{
    private const string DynamicConfig = "/etc/kafkaui/dynamic_config.yaml";

    // Spring Boot reads these files automatically, and kafka-ui's working directory is the root.
    private static readonly string[] AutomaticFiles =
    [
        .. from folder in (string[])["/", "/config/"] from type in (string[])["yml", "yaml", "properties"] select $"{folder}application.{type}",
    ];

    /// <summary>Whether a variable identifies a service that was written for kafka-ui.</summary>
    public static bool IsMarker(string name) => MarkerKey().IsMatch(SpringSettings.KeyOf(name));

    /// <summary>Whether the container has such a variable. A broker's built-in console cannot apply their access rules, so it must not start.</summary>
    public static bool AreSet(ContainerHost host) => host.Settings.Any(pair => pair.Value.Length > 0 && IsMarker(pair.Key));

    /// <summary>Consumes and reports the variables in a container of another role. Services that share an env file have them.</summary>
    public static void Ignore(ContainerSetup setup)
    {
        var names = setup.TakeAll(IsMarker).Concat(setup.Host.Settings.Where(pair => SpringSettings.KeyOf(pair.Key) is "AUTHTYPE" or "AUTHENABLED"));
        if (AreSet(setup.Host))
            setup.WarnIgnored(
                names.Select(pair => pair.Key),
                $"this container has another role, and runs no web console. For a console, set {ContainerRoles.Variable}=console"
            );
    }

    /// <exception cref="HostException">A setting is invalid, or restricts access in a way that the console cannot enforce.</exception>
    public static ContainerSetup Read(ContainerHost host)
    {
        var setup = new ContainerSetup(host, JvmOptions.Parse(JvmOptions.KafkaUi, host.Variables.GetValueOrDefault, host.ReadFile));
        var settings = new SpringSettings(setup);
        RejectFiles(setup, settings);
        ReadLogin(setup, settings);
        ReadListener(setup, settings);
        KafkaUiClusters.Apply(setup, settings);
        ContainerSettings.Reject(
            settings.TakeNames(AccessRuleKey()),
            "The console cannot enforce roles, data masking, patterns for secrets, a required audit log or separate credentials for consumers and producers. "
                + "Use the brokers' ACLs, or a read-only cluster"
        );
        setup.WarnIgnored(settings.TakeNames(OtherKey()), "the console has no such setting");
        return setup;
    }

    private static void RejectFiles(ContainerSetup setup, SpringSettings settings)
    {
        var host = setup.Host;
        var files = AutomaticFiles.Where(path => host.Exists(path)).Union(host.Mounts.Where(path => ProfileFile().IsMatch(path))).ToList();
        if (settings.TakeBoolean("DYNAMIC_CONFIG_ENABLED") == true)
        {
            if ((settings.Take("DYNAMIC_CONFIG_PATH") ?? DynamicConfig) is var path && host.Exists(path))
                files.Add(path);
            setup.WarnIgnored(["DYNAMIC_CONFIG_ENABLED"], "clusters cannot be added in the browser");
        }
        ContainerSettings.Reject(
            settings.TakeNames(FileKey()).Concat(files),
            "The console does not read kafka-ui's configuration files, which can contain access rules. Set KAFKA_CLUSTERS_ variables instead"
        );
    }

    private static void ReadLogin(ContainerSetup setup, SpringSettings settings)
    {
        var (typeNames, enabledNames) = (settings.NamesOf("AUTH_TYPE"), settings.NamesOf("AUTH_ENABLED"));
        var (type, isEnabled) = (settings.Take("AUTH_TYPE")?.Trim().ToUpperInvariant(), settings.TakeBoolean("AUTH_ENABLED"));
        if (type is not (null or "DISABLED" or "LOGIN_FORM"))
            ContainerSettings.Reject(typeNames, "AUTH_TYPE must be LOGIN_FORM or DISABLED. For OAuth 2 or LDAP, use a proxy that authenticates users");
        if (isEnabled == true && type != "LOGIN_FORM")
            ContainerSettings.Reject(enabledNames, "AUTH_ENABLED requires AUTH_TYPE=LOGIN_FORM");
        if (type == "LOGIN_FORM")
        {
            var password = settings.Take("SPRING_SECURITY_USER_PASSWORD")
                ?? throw new HostException("AUTH_TYPE=LOGIN_FORM requires SPRING_SECURITY_USER_PASSWORD");
            setup.Properties["login.user"] = settings.Take("SPRING_SECURITY_USER_NAME") ?? "user";
            setup.Properties["login.password"] =
                password.StartsWith("{noop}", StringComparison.Ordinal) ? password["{noop}".Length..]
                : EncodedPassword().IsMatch(password)
                    ? throw new HostException(
                        "SPRING_SECURITY_USER_PASSWORD cannot be a hash or a placeholder. If it is the password itself, put {noop} before it"
                    )
                : password;
        }
        var providers = settings.TakeNames(ProviderKey());
        if (type is null)
            ContainerSettings.Reject(providers, "The console has no OAuth 2 or LDAP sign-in. Use AUTH_TYPE=LOGIN_FORM, or a proxy that authenticates users");
        setup.WarnIgnored(providers, $"AUTH_TYPE is {type}");
        if (type != "LOGIN_FORM")
            setup.WarnIgnored(settings.TakeNames(UserKey()), "as in kafka-ui, the login applies only with AUTH_TYPE=LOGIN_FORM");
    }

    private static void ReadListener(ContainerSetup setup, SpringSettings settings)
    {
        setup.Properties["listener.host"] = settings.Take("SERVER_ADDRESS") ?? "0.0.0.0";
        setup.Properties["listener.port"] = settings.Take("SERVER_PORT") ?? "8080";
        Copy("listener.base.path", settings.Take("SERVER_SERVLET_CONTEXT_PATH") ?? settings.Take("SPRING_WEBFLUX_BASE_PATH"));
        Copy("listener.allowed.hosts", settings.Take("BARNABAS_CONSOLE_ALLOWED_HOSTS"));
        Copy("listener.trusted.proxies", settings.Take("BARNABAS_CONSOLE_TRUSTED_PROXIES"));
        var usesTls = settings.TakeBoolean("SERVER_SSL_ENABLED");
        if (usesTls == false)
            return;
        if (settings.Take("SERVER_SSL_KEY_STORE") is { } store)
        {
            Copy("listener.ssl.keystore.location", store.StartsWith("file:", StringComparison.Ordinal) ? store["file:".Length..] : store);
            Copy("listener.ssl.keystore.type", settings.Take("SERVER_SSL_KEY_STORE_TYPE")?.ToUpperInvariant());
            Copy("listener.ssl.keystore.password", settings.Take("SERVER_SSL_KEY_STORE_PASSWORD"));
            Copy("listener.ssl.key.password", settings.Take("SERVER_SSL_KEY_PASSWORD"));
        }
        else if (usesTls == true)
        {
            throw new HostException("SERVER_SSL_ENABLED requires SERVER_SSL_KEY_STORE");
        }
        ContainerSettings.Reject(settings.TakeNames(TlsKey()), "For HTTPS, the console reads only SERVER_SSL_KEY_STORE, its type and its passwords");

        void Copy(string key, string? value)
        {
            if (value is not null)
                setup.Properties[key] = value;
        }
    }

    [GeneratedRegex("^(KAFKACLUSTERS[0-9]|DYNAMICCONFIGENABLED$|SPRINGCONFIG(ADDITIONAL)?LOCATION$)")]
    private static partial Regex MarkerKey();

    [GeneratedRegex("^SPRING(CONFIG|APPLICATIONJSON$)")]
    private static partial Regex FileKey();

    [GeneratedRegex(@"^(/config)?/application-[^/]+\.(ya?ml|properties)$")]
    private static partial Regex ProfileFile();

    [GeneratedRegex(@"^\$?\{.+\}")]
    private static partial Regex EncodedPassword();

    [GeneratedRegex("^(AUTHOAUTH2|AUTHCOGNITO|OAUTH2LDAP|SPRINGLDAP|SPRINGSECURITY(OAUTH2|SAML2))")]
    private static partial Regex ProviderKey();

    [GeneratedRegex("^SPRINGSECURITYUSER")]
    private static partial Regex UserKey();

    [GeneratedRegex("^SERVERSSL")]
    private static partial Regex TlsKey();

    [GeneratedRegex("^(RBAC|KAFKACONFIGSANITIZERPATTERNS|KAFKACLUSTERS[0-9]+(MASKING|AUDITREQUIRE|(CONSUMER|PRODUCER)PROPERTIES(SASL|SSL|SECURITY)))")]
    private static partial Regex AccessRuleKey();

    // The image itself sets KAFKA_HOME.
    [GeneratedRegex(
        "^(KAFKA(?!(HOME|OPTS)$)|AUTH|SERVER|SPRING|MANAGEMENT|LOGGING|DYNAMICCONFIG|TOPICRECREATE|GITHUBRELEASE|FILTERING|WEBCLIENT|MCP|SWAGGER|HTTPERROR"
            + "|CONFIGRELATED|INTEGRATIONODD|PROXY(ENABLED|HOST|PORT))"
    )]
    private static partial Regex OtherKey();
}
