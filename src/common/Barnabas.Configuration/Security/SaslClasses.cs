namespace Barnabas.Configuration.Security;

/// <summary>
/// The Java classes of Kafka whose behaviour is built in, by the setting that names them. Any other class stops a node from starting:
/// running without it would authenticate differently from what the operator configured.
/// </summary>
internal static class SaslClasses
{
    public const string ServerHandler = "sasl.server.callback.handler.class";
    public const string LoginHandler = "sasl.login.callback.handler.class";
    public const string Validator = "sasl.oauthbearer.jwt.validator.class";
    public const string PrincipalBuilder = "principal.builder.class";
    public const string UnsecuredValidatorHandler = Package + "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";

    private const string Package = "org.apache.kafka.common.security.";

    // The package "secured" is where Kafka 3 has the OAuth handlers.
    private static readonly Dictionary<string, string[]> BuiltIn = new(StringComparer.Ordinal)
    {
        [ServerHandler] =
        [
            "plain.internals.PlainServerCallbackHandler",
            "scram.internals.ScramServerCallbackHandler",
            "authenticator.SaslServerCallbackHandler",
            "oauthbearer.OAuthBearerValidatorCallbackHandler",
            "oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
            UnsecuredValidatorHandler[Package.Length..],
        ],
        [LoginHandler] =
        [
            "oauthbearer.OAuthBearerLoginCallbackHandler",
            "oauthbearer.secured.OAuthBearerLoginCallbackHandler",
            "oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler",
            "authenticator.AbstractLogin$DefaultLoginCallbackHandler",
        ],
        ["sasl.client.callback.handler.class"] =
        [
            "authenticator.SaslClientCallbackHandler",
            "kerberos.KerberosClientCallbackHandler",
            "oauthbearer.internals.OAuthBearerSaslClientCallbackHandler",
        ],
        ["sasl.login.class"] = ["authenticator.DefaultLogin", "kerberos.KerberosLogin", "oauthbearer.internals.OAuthBearerRefreshingLogin"],
        ["sasl.oauthbearer.jwt.retriever.class"] = ["oauthbearer.DefaultJwtRetriever", "oauthbearer.ClientCredentialsJwtRetriever"],
        [Validator] = ["oauthbearer.DefaultJwtValidator", "oauthbearer.BrokerJwtValidator"],
        [PrincipalBuilder] = ["authenticator.DefaultKafkaPrincipalBuilder"],
    };

    /// <summary>The keys that specify client-side SASL classes.</summary>
    public static IReadOnlyList<string> LoginKeys { get; } =
    [LoginHandler, "sasl.client.callback.handler.class", "sasl.login.class", "sasl.oauthbearer.jwt.retriever.class"];

    /// <summary>Whether a client-side SASL key specifies a built-in class.</summary>
    public static bool IsBuiltInLogin(string key, string? className) => LoginKeys.Contains(key) && BuiltIn[key].Any(name => Package + name == className);

    /// <exception cref="ConfigException">The setting names a class that is not built in.</exception>
    public static void Check(string key, string? className)
    {
        var supported = BuiltIn[key].Select(name => Package + name).ToList();
        if (className is { Length: > 0 } && !supported.Contains(className))
            throw new ConfigException(key, className, $"Java classes cannot be loaded. The supported values are {string.Join(", ", supported)}");
    }
}
