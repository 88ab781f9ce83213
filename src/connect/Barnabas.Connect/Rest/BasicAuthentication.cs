using System.ComponentModel;
using Barnabas.Configuration;
using Barnabas.Connect.Worker;
using Barnabas.Web;

namespace Barnabas.Connect.Rest;

/// <summary>
/// HTTP Basic authentication (RFC 7617) for the REST API, compatible with Kafka Connect's <c>BasicAuthSecurityRestExtension</c>. The <c>KafkaConnect</c> entry
/// of the JAAS file names a credentials file with one <c>name=password</c> line per user. Immutable.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BasicAuthentication
{
    /// <summary>The configuration key that enables authentication.</summary>
    public const string ExtensionsKey = BasicCredentials.ExtensionsKey;

    /// <summary>The configuration key of the JAAS entry, in the format of <c>sasl.jaas.config</c>. The CLI sets it from the JAAS file.</summary>
    public const string LoginKey = BasicCredentials.LoginKey;

    /// <summary>The name of the entry in the JAAS file.</summary>
    public const string LoginContext = BasicCredentials.LoginContext;

    private readonly BasicCredentials _users;

    private BasicAuthentication(BasicCredentials users) => _users = users;

    /// <summary>Creates the authenticator from the worker configuration. Returns null if authentication is disabled.</summary>
    /// <exception cref="ConfigException">An unsupported extension is configured, or the credentials cannot be read.</exception>
    internal static BasicAuthentication? Of(WorkerConfig config) =>
        BasicCredentials.OfExtension(config.Values.GetList(ExtensionsKey), config.Values.FindString(LoginKey)) is { } users ? new(users) : null;

    /// <summary>Whether a request has valid credentials.</summary>
    public bool Admits(HttpRequest request) => _users.Admits(request);
}
