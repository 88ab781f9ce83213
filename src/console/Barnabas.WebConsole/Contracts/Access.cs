namespace Barnabas.WebConsole.Contracts;

/// <summary>The users, ACLs and quotas of a cluster. A list that cannot be loaded is empty and has an error message.</summary>
/// <param name="Users">Users with a SCRAM password.</param>
/// <param name="UsersFailure">The error from loading the users, if any.</param>
/// <param name="Acls">The ACLs.</param>
/// <param name="AclsFailure">The error from loading the ACLs, if any.</param>
/// <param name="Quotas">The client quotas.</param>
/// <param name="QuotasFailure">The error from loading the quotas, if any.</param>
public sealed record Access(
    IReadOnlyList<UserRow> Users,
    string? UsersFailure,
    IReadOnlyList<AclRow> Acls,
    string? AclsFailure,
    IReadOnlyList<QuotaRow> Quotas,
    string? QuotasFailure
)
{
    internal const string OwnLogin = "you are using this login, and it may be the only administrator. Sign in as another administrator to delete it.";

    /// <summary>The Kafka user of this session, or null if it has no password login.</summary>
    public string? LoginName { get; init; }
}

/// <summary>A user.</summary>
/// <param name="Name">The name.</param>
/// <param name="Mechanisms">The SCRAM mechanisms that the user has credentials for.</param>
public sealed record UserRow(string Name, IReadOnlyList<string> Mechanisms);

/// <summary>A request to set a user's SCRAM password.</summary>
/// <param name="Name">The name.</param>
/// <param name="Password">The password.</param>
public sealed record NewUser(string Name, string Password);

/// <summary>An ACL binding, with the same terms as <c>kafka-acls.sh</c>.</summary>
/// <param name="Principal">The principal, such as User:alice.</param>
/// <param name="Host">The client host, or * for any.</param>
/// <param name="Permission">ALLOW or DENY.</param>
/// <param name="Operation">The operation, such as READ.</param>
/// <param name="ResourceType">The resource type, such as TOPIC.</param>
/// <param name="ResourceName">The resource name.</param>
/// <param name="PatternType">LITERAL or PREFIXED.</param>
public sealed record AclRow(string Principal, string Host, string Permission, string Operation, string ResourceType, string ResourceName, string PatternType);

/// <summary>The quotas of a user, client ID or IP address.</summary>
/// <param name="Entity">The entity names by type (user, client-id or ip). A null name is the default entity.</param>
/// <param name="Values">The quota values by name, such as producer_byte_rate. Null removes a quota.</param>
public sealed record QuotaRow(IReadOnlyDictionary<string, string?> Entity, IReadOnlyDictionary<string, double?> Values);
