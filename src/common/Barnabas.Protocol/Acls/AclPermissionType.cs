namespace Barnabas.Protocol.Acls;

/// <summary>Whether an entry allows or denies, with Kafka's codes.</summary>
public enum AclPermissionType : sbyte
{
    /// <summary>A code this version does not know.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any permission type.</summary>
    Any = 1,

    /// <summary>Denies access. Takes precedence over entries that allow it.</summary>
    Deny = 2,

    /// <summary>Grants access.</summary>
    Allow = 3,
}
