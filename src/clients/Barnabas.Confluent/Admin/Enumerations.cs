namespace Confluent.Kafka.Admin;

/// <summary>An operation that an ACL allows or denies.</summary>
public enum AclOperation
{
    /// <summary>Unknown.</summary>
    Unknown = 0,

    /// <summary>In a filter: every operation.</summary>
    Any = 1,

    /// <summary>In an entry: every operation.</summary>
    All = 2,

    /// <summary>Reading.</summary>
    Read = 3,

    /// <summary>Writing.</summary>
    Write = 4,

    /// <summary>Creating.</summary>
    Create = 5,

    /// <summary>Deleting.</summary>
    Delete = 6,

    /// <summary>Altering.</summary>
    Alter = 7,

    /// <summary>Describing.</summary>
    Describe = 8,

    /// <summary>Inter-broker operations.</summary>
    ClusterAction = 9,

    /// <summary>Reading configurations.</summary>
    DescribeConfigs = 10,

    /// <summary>Altering configurations.</summary>
    AlterConfigs = 11,

    /// <summary>Writing as an idempotent producer.</summary>
    IdempotentWrite = 12,
}

/// <summary>Whether an entry allows or denies.</summary>
public enum AclPermissionType
{
    /// <summary>Unknown.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches both Allow and Deny.</summary>
    Any = 1,

    /// <summary>Denies access. Takes precedence over Allow.</summary>
    Deny = 2,

    /// <summary>Allows access.</summary>
    Allow = 3,
}

/// <summary>Specifies how an ACL's resource name is matched.</summary>
public enum ResourcePatternType
{
    /// <summary>Unknown.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches both literal and prefixed patterns with exactly this name.</summary>
    Any = 1,

    /// <summary>In a filter, matches all patterns that apply to a resource with this name.</summary>
    Match = 2,

    /// <summary>Matches the exact name. An asterisk matches all names.</summary>
    Literal = 3,

    /// <summary>Matches all names with this prefix.</summary>
    Prefixed = 4,
}

/// <summary>A kind of resource.</summary>
public enum ResourceType
{
    /// <summary>Unknown.</summary>
    Unknown = 0,

    /// <summary>In a filter: every kind.</summary>
    Any = 1,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A group.</summary>
    Group = 3,

    /// <summary>A broker; in an access control entry, the cluster.</summary>
    Broker = 4,
}

/// <summary>The operation to perform on a config entry.</summary>
public enum AlterConfigOpType
{
    /// <summary>Sets the value.</summary>
    Set = 0,

    /// <summary>Reverts to the default.</summary>
    Delete = 1,

    /// <summary>Appends the value to a list.</summary>
    Append = 2,

    /// <summary>Removes the value from a list.</summary>
    Subtract = 3,
}

/// <summary>Where a configuration value comes from.</summary>
public enum ConfigSource
{
    /// <summary>Unknown.</summary>
    UnknownConfig = 0,

    /// <summary>Set for the topic.</summary>
    DynamicTopicConfig = 1,

    /// <summary>A dynamic per-broker config.</summary>
    DynamicBrokerConfig = 2,

    /// <summary>A dynamic cluster-wide default.</summary>
    DynamicDefaultBrokerConfig = 3,

    /// <summary>Set in the broker's properties file.</summary>
    StaticBrokerConfig = 4,

    /// <summary>The default.</summary>
    DefaultConfig = 5,

    /// <summary>Set for the group.</summary>
    GroupConfig = 8,
}

/// <summary>A kind of SCRAM credential.</summary>
public enum ScramMechanism
{
    /// <summary>Unknown.</summary>
    Unknown = 0,

    /// <summary>SCRAM-SHA-256.</summary>
    ScramSha256 = 1,

    /// <summary>SCRAM-SHA-512.</summary>
    ScramSha512 = 2,
}
