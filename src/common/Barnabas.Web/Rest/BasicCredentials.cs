using System.Security.Cryptography;
using System.Text;
using Barnabas.Configuration;
using Barnabas.Configuration.Security;

namespace Barnabas.Web.Rest;

/// <summary>
/// HTTP Basic authentication (RFC 7617) for the REST API, compatible with Kafka Connect's <c>BasicAuthSecurityRestExtension</c>. The <c>KafkaConnect</c> entry
/// of the JAAS file names a credentials file with one <c>name=password</c> line per user. Immutable.
/// </summary>
internal sealed class BasicCredentials
{
    /// <summary>The configuration key that enables authentication.</summary>
    public const string ExtensionsKey = "rest.extension.classes";

    /// <summary>The configuration key of the JAAS entry, in the format of <c>sasl.jaas.config</c>. The CLI sets it from the JAAS file.</summary>
    public const string LoginKey = "barnabas.rest.jaas.config";

    /// <summary>The name of the entry in the JAAS file.</summary>
    public const string LoginContext = "KafkaConnect";

    private const string Extension = "org.apache.kafka.connect.rest.basic.auth.extension.BasicAuthSecurityRestExtension";
    private const string LoginModule = "org.apache.kafka.connect.rest.basic.auth.extension.PropertyFileLoginModule";
    private const string Scheme = "Basic ";

    // The formats of Jetty's realm files and of htpasswd.
    private static readonly string[] HashPrefixes = ["MD5:", "OBF:", "CRYPT:", "{SHA}", "$apr1$", "$2a$", "$2b$", "$2y$"];

    private readonly Dictionary<string, string> _users;

    private BasicCredentials(Dictionary<string, string> users) => _users = users;

    /// <summary>Creates the authenticator from the values of the two keys. Returns null if authentication is disabled.</summary>
    /// <exception cref="ConfigException">An unsupported extension is configured, or the credentials cannot be read.</exception>
    public static BasicCredentials? OfExtension(IReadOnlyList<string> extensions, string? login)
    {
        if (extensions.Count == 0)
            return null;
        if (extensions.FirstOrDefault(name => name != Extension) is { } other)
            throw new ConfigException(ExtensionsKey, other, $"Java classes cannot be loaded; only {Extension} is supported");
        if (login is null)
            throw new ConfigException(
                $"{Extension} requires a {LoginContext} entry in the JAAS file. Specify the file in KAFKA_OPTS with {LoginModules.FileProperty}FILE"
            );
        var entry = JaasConfig.ParseSingle(LoginKey, login);
        if (entry.Module != LoginModule)
            throw new ConfigException(LoginKey, entry.Module, $"Java classes cannot be loaded; only {LoginModule} is supported");
        return Load(entry, ExtensionsKey, line => line);
    }

    /// <summary>Reads the credentials file that a JAAS entry names.</summary>
    /// <param name="entry">The JAAS entry.</param>
    /// <param name="enablingKey">The setting that enabled authentication.</param>
    /// <param name="passwordOf">Extracts the password from a user's value, or returns null to exclude the user.</param>
    public static BasicCredentials Load(JaasEntry entry, string enablingKey, Func<string, string?> passwordOf)
    {
        var file = entry["file"] ?? throw new ConfigException("Property Credentials file must be specified");
        try
        {
            var users = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach (var (name, value) in PropertiesFile.Load(file))
                if (passwordOf(value) is { } password)
                    users[name] = password;
            CheckUsers(file, users, enablingKey);
            return new BasicCredentials(users);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"Error loading Property Credentials file {file}: {error.Message}");
        }
    }

    /// <summary>Whether a request has valid credentials.</summary>
    public bool Admits(HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (request.Header("Authorization") is not { } given || !given.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
            return false;
        var bytes = new byte[given.Length];
        if (!Convert.TryFromBase64String(given[Scheme.Length..].Trim(), bytes, out var length))
            return false;
        var text = Encoding.UTF8.GetString(bytes, 0, length);
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        return colon >= 0
            && _users.TryGetValue(text[..colon], out var password)
            && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(password), Encoding.UTF8.GetBytes(text[(colon + 1)..]));
    }

    // Kafka Connect allows all requests if the file is empty, and accepts a hash as the password. Errors never quote a line, which may be a password.
    private static void CheckUsers(string file, Dictionary<string, string> users, string enablingKey)
    {
        if (users.Count == 0)
            throw new ConfigException(
                $"The credentials file {file} has no users. Add a line NAME=PASSWORD, or remove {enablingKey} to allow anonymous access."
            );
        if (users.ContainsValue(""))
            throw new ConfigException($"The credentials file {file} has a line without a password. Each line must be NAME=PASSWORD.");
        if (users.Values.Any(password => HashPrefixes.Any(prefix => password.StartsWith(prefix, StringComparison.Ordinal))))
            throw new ConfigException($"The credentials file {file} has a hashed or obfuscated password. Barnabas supports only plain text passwords.");
    }
}
