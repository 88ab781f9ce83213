using System.Text;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Security;
using Barnabas.Operations;
using Barnabas.Registry.Security;
using Barnabas.Web;
using Barnabas.Web.Rest;
using Microsoft.Extensions.Logging;

namespace Barnabas.RestProxy.Callers;

/// <summary>
/// Selects the Kafka principal of a request. Either every caller sends a Kafka user's password, or all callers share the identity in the proxy's client
/// properties. There is no fallback from one to the other. Thread-safe.
/// </summary>
internal sealed class CallerAccess(Authenticator? users, KafkaClients? shared, LoginCache? logins) : IAsyncDisposable
{
    /// <exception cref="ConfigException">A client property is invalid, or anonymous callers would get the proxy's credentials.</exception>
    public static async Task<CallerAccess> CreateAsync(ProxyOptions options, ClientEnvironment environment, ILogger logger)
    {
        var (users, passwords) = (options.Rest.Authenticator, new PasswordAuthenticator(options.Client, environment));
        if (passwords.IsRequired)
        {
            await CheckPropertiesAsync(options.Client, environment);
            return new(users, null, new LoginCache(passwords, options.MaxCallers, environment, logger));
        }
        if (users is null && !options.SharesCredentials && (HasCredentials(options.Client) || options.Schemas is { HasCredentials: true }))
        {
            throw new ConfigException(
                "The proxy has its own credentials for the cluster or the schema registry, and anyone who can reach it would use them. Remove them so that "
                    + $"callers send their own Kafka passwords, or set authentication.method=BASIC, or set {ProxyOptions.ShareKey}=true."
            );
        }
        return new(users, new KafkaClients(options.Client, environment), null);
    }

    /// <summary>Authenticates a request, and runs it with its principal's clients.</summary>
    /// <exception cref="ProxyException">The credentials are missing or wrong, or cannot be checked now.</exception>
    public async Task<HttpAnswer> RunAsync(HttpRequest request, Func<KafkaClients, Task<HttpAnswer>> handle, CancellationToken stop)
    {
        if (users is not null)
            await users.AuthenticateAsync(request, stop);
        if (logins is null)
            return await handle(shared!);
        return BasicCredentials.ReadHeader(request) is ({ Length: > 0 } user, { Length: > 0 } password)
            ? await logins.RunAsync(user, Encoding.UTF8.GetString(password), request.Remote, handle)
            : throw new ProxyException(ProxyException.Unauthenticated, "Send the name and password of a Kafka user with HTTP Basic authentication.");
    }

    public ValueTask DisposeAsync() => logins?.DisposeAsync() ?? shared!.DisposeAsync();

    private static bool HasCredentials(IReadOnlyDictionary<string, string> client) =>
        client.GetValueOrDefault("security.protocol", "").Trim().ToUpperInvariant() is var protocol
        && (protocol.StartsWith("SASL_", StringComparison.Ordinal) || (protocol == "SSL" && ProxyOptions.HasKeyStore(client, "")));

    // Reports invalid properties at startup instead of to the first caller. The client does not connect.
    private static async Task CheckPropertiesAsync(IReadOnlyDictionary<string, string> client, ClientEnvironment environment)
    {
        var login = new JaasEntry(LoginModules.ModuleOf("PLAIN"), new Dictionary<string, string> { ["username"] = "-", ["password"] = "-" });
        var properties = new Dictionary<string, string>(client) { ["sasl.mechanism"] = "PLAIN", ["sasl.jaas.config"] = LoginModules.ToText(login) };
        Barnabas.Client.Producer.ProducerOptions.Parse(properties);
        await new AdminClient(AdminClientOptions.Parse(properties), environment).DisposeAsync();
    }
}
