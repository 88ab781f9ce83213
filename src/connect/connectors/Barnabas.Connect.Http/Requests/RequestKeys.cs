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

    /// <summary>Defines the shared keys with the given default number of retries.</summary>
    public static ConfigDef Define(string maxRetries) =>
        new ConfigDef()
            .DefineTable(typeof(RequestKeys).Assembly, "requests.txt")
            .WithDefault(MaxRetries, maxRetries)
            .WithValidator(RetryOn, StatusRanges.Validator);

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
