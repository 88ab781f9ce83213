namespace Barnabas.Protocol.Acls;

/// <summary>How the resource name of an ACL or filter is matched, with Kafka's codes (KIP-290).</summary>
public enum PatternType : sbyte
{
    /// <summary>A code this version does not know.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches literal and prefixed patterns that have exactly this name.</summary>
    Any = 1,

    /// <summary>In a filter: entries that would apply to a resource of that name.</summary>
    Match = 2,

    /// <summary>A literal name. <c>*</c> matches any name.</summary>
    Literal = 3,

    /// <summary>A name prefix.</summary>
    Prefixed = 4,
}
