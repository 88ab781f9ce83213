namespace Barnabas.Protocol.Acls;

/// <summary>A type of resource to which ACLs apply, with Kafka's codes.</summary>
public enum ResourceType : sbyte
{
    /// <summary>A code this version does not know.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any resource type.</summary>
    Any = 1,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A group of any protocol.</summary>
    Group = 3,

    /// <summary>The cluster, which is always named <c>kafka-cluster</c>.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,

    /// <summary>A delegation token, by its id.</summary>
    DelegationToken = 6,

    /// <summary>A user, as <c>User:name</c> (KIP-373).</summary>
    User = 7,
}
