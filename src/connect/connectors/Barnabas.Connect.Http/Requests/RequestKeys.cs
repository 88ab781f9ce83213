using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Http.Requests;

/// <summary>The configuration keys that the source and sink share: authentication, timeouts and retries.</summary>
internal static class RequestKeys
{
    public const string AuthType = "auth.type";
    public const string User = "connection.user";
    public const string Password = "connection.password";
    public const string Token = "bearer.token";
    public const string CaLocation = "ssl.ca.location";
    public const string CertificateLocation = "ssl.certificate.location";
    public const string KeyLocation = "ssl.key.location";
    public const string ProxyHost = "http.proxy.host";
    public const string ProxyPort = "http.proxy.port";
    public const string ProxyUser = "http.proxy.user";
    public const string ProxyPassword = "http.proxy.password";
    public const string ConnectTimeout = "connect.timeout.ms";
    public const string RequestTimeout = "request.timeout.ms";
    public const string MaxRetries = "max.retries";
    public const string Backoff = "retry.backoff.ms";
    public const string BackoffMax = "retry.backoff.max.ms";
    public const string RetryOn = "retry.on.status.codes";
    public const string MaxResponseBytes = "http.response.max.bytes";

    private const string Connection = "Connection";
    private const string Retries = "Retries";

    /// <summary>Defines the shared keys with the given default number of retries.</summary>
    public static ConfigDef Define(string maxRetries) =>
        new ConfigDef()
            .Define(
                new(AuthType, ConfigType.String)
                {
                    Default = "NONE",
                    Validator = ConfigValidators.OneOfIgnoringCase("NONE", "BASIC", "BEARER"),
                    Importance = ConfigImportance.High,
                    Group = Connection,
                    Order = 1,
                    DisplayName = "Authentication",
                    Documentation =
                        "How requests are authenticated: NONE, BASIC with user and password, or BEARER with a token. "
                        + "With NONE a user and password in the URL are sent, as BASIC.",
                }
            )
            .Define(
                new(User, ConfigType.String)
                {
                    Default = null,
                    Group = Connection,
                    Order = 2,
                    DisplayName = "User",
                    Documentation = "The user, for BASIC.",
                }
            )
            .Define(
                new(Password, ConfigType.Password)
                {
                    Default = null,
                    Group = Connection,
                    Order = 3,
                    DisplayName = "Password",
                    Documentation = "The user's password, for BASIC.",
                }
            )
            .Define(
                new(Token, ConfigType.Password)
                {
                    Default = null,
                    Group = Connection,
                    Order = 4,
                    DisplayName = "Token",
                    Documentation = "The token, for BEARER.",
                }
            )
            .Define(
                new(CaLocation, ConfigType.String)
                {
                    Default = null,
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 5,
                    DisplayName = "CA certificates",
                    Documentation = "A PEM file with the CA certificates to trust for https. Defaults to the system's CA certificates.",
                }
            )
            .Define(
                new(CertificateLocation, ConfigType.String)
                {
                    Default = null,
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 6,
                    DisplayName = "Client certificate",
                    Documentation = "A PEM file with the client certificate, sent to servers that request one.",
                }
            )
            .Define(
                new(KeyLocation, ConfigType.String)
                {
                    Default = null,
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 7,
                    DisplayName = "Client key",
                    Documentation = "A PEM file with the client certificate's unencrypted private key. Defaults to the certificate file.",
                }
            )
            .Define(
                new(ProxyHost, ConfigType.String)
                {
                    Default = "",
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 8,
                    DisplayName = "Proxy",
                    Documentation = "The HTTP proxy. Defaults to the environment's proxy (http_proxy, https_proxy, no_proxy).",
                }
            )
            .Define(
                new(ProxyPort, ConfigType.Int)
                {
                    Default = "0",
                    Validator = ConfigValidators.Between("0", "65535"),
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 9,
                    DisplayName = "Proxy port",
                    Documentation = "The proxy's port.",
                }
            )
            .Define(
                new(ProxyUser, ConfigType.String)
                {
                    Default = "",
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 10,
                    DisplayName = "Proxy user",
                    Documentation = "The user for the proxy.",
                }
            )
            .Define(
                new(ProxyPassword, ConfigType.Password)
                {
                    Default = "",
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 11,
                    DisplayName = "Proxy password",
                    Documentation = "The proxy user's password.",
                }
            )
            .Define(
                new(ConnectTimeout, ConfigType.Int)
                {
                    Default = "30000",
                    Validator = ConfigValidators.AtLeast("1"),
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 12,
                    DisplayName = "Connect timeout",
                    Documentation = "The connection timeout, in milliseconds.",
                }
            )
            .Define(
                new(RequestTimeout, ConfigType.Int)
                {
                    Default = "30000",
                    Validator = ConfigValidators.AtLeast("1"),
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 13,
                    DisplayName = "Request timeout",
                    Documentation = "The timeout of a request, including reading its response, in milliseconds.",
                }
            )
            .Define(
                new(MaxResponseBytes, ConfigType.Int)
                {
                    Default = "10485760",
                    Validator = ConfigValidators.AtLeast("1"),
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 14,
                    DisplayName = "Maximum response size",
                    Documentation = "The maximum size of a response body after decompression, in bytes. A larger body is an error.",
                }
            )
            .Define(
                new(MaxRetries, ConfigType.Int)
                {
                    Default = maxRetries,
                    Validator = ConfigValidators.AtLeast("0"),
                    Group = Retries,
                    Order = 1,
                    DisplayName = "Retries",
                    Documentation =
                        "The maximum number of retries for a request that gets no response or a status in retry.on.status.codes. "
                        + "If unset, an outage of the server is retried indefinitely.",
                }
            )
            .Define(
                new(Backoff, ConfigType.Int)
                {
                    Default = "3000",
                    Validator = ConfigValidators.AtLeast("0"),
                    Group = Retries,
                    Order = 2,
                    DisplayName = "Backoff",
                    Documentation =
                        "The initial retry backoff, in milliseconds. It doubles with each retry. A longer Retry-After from the server takes precedence.",
                }
            )
            .Define(
                new(BackoffMax, ConfigType.Int)
                {
                    Default = "60000",
                    Validator = ConfigValidators.AtLeast("0"),
                    Importance = ConfigImportance.Low,
                    Group = Retries,
                    Order = 3,
                    DisplayName = "Maximum backoff",
                    Documentation = "The maximum retry backoff, in milliseconds, unless the server requests a longer one.",
                }
            )
            .Define(
                new(RetryOn, ConfigType.List)
                {
                    Default = "408,429,500-599",
                    Validator = StatusRanges.Validator,
                    Group = Retries,
                    Order = 4,
                    DisplayName = "Retried status codes",
                    Documentation = "The status codes and ranges to retry.",
                }
            );

    /// <summary>Validates combinations of values and returns the errors by key.</summary>
    public static Dictionary<string, string> ValidateTogether(IReadOnlyDictionary<string, string> configs)
    {
        var errors = new Dictionary<string, string>();
        var type = configs.GetValueOrDefault(AuthType, "").Trim().ToUpperInvariant();
        if (type == "BASIC" && configs.GetValueOrDefault(User, "").Length == 0)
            errors[User] = $"{User} must be given for {AuthType}=BASIC";
        if (type == "BEARER" && configs.GetValueOrDefault(Token, "").Length == 0)
            errors[Token] = $"{Token} must be given for {AuthType}=BEARER";
        if (configs.GetValueOrDefault(ProxyHost, "").Length > 0 && configs.GetValueOrDefault(ProxyPort, "0").Trim() is "0" or "")
            errors[ProxyPort] = $"{ProxyPort} must be given with {ProxyHost}";
        return errors;
    }
}
