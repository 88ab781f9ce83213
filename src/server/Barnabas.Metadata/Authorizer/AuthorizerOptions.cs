using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Metadata.Authorizer;

/// <summary>Options for <see cref="StandardAuthorizer"/>.</summary>
/// <param name="SuperUsers">The principals that bypass ACLs, such as <c>User:admin</c> (super.users).</param>
/// <param name="AllowsWithoutAcls">Whether access to resources without ACLs is allowed (allow.everyone.if.no.acl.found).</param>
public sealed record AuthorizerOptions(IReadOnlySet<string> SuperUsers, bool AllowsWithoutAcls)
{
    private const string ClassName = "authorizer.class.name";
    private const string SuperUsersName = "super.users";
    private const string AllowName = "allow.everyone.if.no.acl.found";

    // The last two are ZooKeeper-era classes with the same semantics.
    private static readonly string[] Names =
    [
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "kafka.security.authorizer.AclAuthorizer",
        "kafka.security.auth.SimpleAclAuthorizer",
    ];

    /// <summary>Whether ssl.principal.mapping.rules of any listener derive names from parts of a certificate's subject.</summary>
    internal bool MapsSubjects { get; init; }

    /// <summary>Reads a node's configuration.</summary>
    /// <returns>Null if authorizer.class.name is empty, which disables authorization.</returns>
    /// <exception cref="ConfigException">The class is not the standard authorizer, or a value is malformed.</exception>
    public static AuthorizerOptions? Read(BrokerConfig config)
    {
        ArgumentNullException.ThrowIfNull(config);
        var name = config.GetString(ClassName);
        if (name.Length == 0)
            return null;
        if (!Names.Contains(name))
            throw new ConfigException(
                ClassName,
                name,
                $"Class {name} could not be found: this broker cannot load Java authorizers and supports only {Names[0]}"
            );
        return new AuthorizerOptions(ParseSuperUsers(config.GetString(SuperUsersName)), config.GetBoolean(AllowName))
        {
            MapsSubjects = config.StaticProperties.Any(property =>
                property.Key.EndsWith("ssl.principal.mapping.rules", StringComparison.Ordinal) && property.Value.Trim() is not ("" or "DEFAULT")
            ),
        };
    }

    private static HashSet<string> ParseSuperUsers(string text)
    {
        var users = new HashSet<string>(StringComparer.Ordinal);
        foreach (var user in text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            users.Add(
                Protocol.Acls.KafkaPrincipal.TryParse(user)?.ToString()
                    ?? throw new ConfigException(SuperUsersName, text, $"expected a string in format principalType:principalName but got {user}")
            );
        }
        return users;
    }
}
