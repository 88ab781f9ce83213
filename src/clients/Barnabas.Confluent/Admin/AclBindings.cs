namespace Confluent.Kafka.Admin;

/// <summary>The resources that an ACL applies to.</summary>
public class ResourcePattern
{
    /// <summary>The kind of resource.</summary>
    public ResourceType Type { get; set; }

    /// <summary>The resource name. In a filter, null matches any name.</summary>
    public string Name { get; set; }

    /// <summary>The pattern type, which determines how the name is matched.</summary>
    public ResourcePatternType ResourcePatternType { get; set; }

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(ResourcePattern a, ResourcePattern b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(ResourcePattern a, ResourcePattern b) => !(a == b);

    /// <summary>Creates a copy.</summary>
    public ResourcePattern Clone() =>
        new()
        {
            Type = Type,
            Name = Name,
            ResourcePatternType = ResourcePatternType,
        };

    /// <summary>Creates a filter that matches only this instance.</summary>
    public ResourcePatternFilter ToFilter() =>
        new()
        {
            Type = Type,
            Name = Name,
            ResourcePatternType = ResourcePatternType,
        };

    /// <inheritdoc/>
    public override bool Equals(object obj) =>
        obj is ResourcePattern other && other.Type == Type && other.Name == Name && other.ResourcePatternType == ResourcePatternType;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Type, Name, ResourcePatternType);

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"Type\": \"{Type}\", \"Name\": {Describe.Quoted(Name)}, \"ResourcePatternType\": \"{ResourcePatternType}\"}}";
}

/// <summary>A filter that matches resource patterns.</summary>
public class ResourcePatternFilter
{
    /// <summary>The kind of resource.</summary>
    public ResourceType Type { get; set; }

    /// <summary>The resource name. In a filter, null matches any name.</summary>
    public string Name { get; set; }

    /// <summary>The pattern type, which determines how the name is matched.</summary>
    public ResourcePatternType ResourcePatternType { get; set; }

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(ResourcePatternFilter a, ResourcePatternFilter b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(ResourcePatternFilter a, ResourcePatternFilter b) => !(a == b);

    /// <summary>Creates a copy.</summary>
    public ResourcePatternFilter Clone() =>
        new()
        {
            Type = Type,
            Name = Name,
            ResourcePatternType = ResourcePatternType,
        };

    /// <inheritdoc/>
    public override bool Equals(object obj) =>
        obj is ResourcePatternFilter other && other.Type == Type && other.Name == Name && other.ResourcePatternType == ResourcePatternType;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Type, Name, ResourcePatternType);

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"Type\": \"{Type}\", \"Name\": {Describe.Quoted(Name)}, \"ResourcePatternType\": \"{ResourcePatternType}\"}}";
}

/// <summary>The principal, host, operation and permission of an ACL.</summary>
public class AccessControlEntry
{
    /// <summary>The principal, such as <c>User:alice</c>. In a filter, null matches any principal.</summary>
    public string Principal { get; set; }

    /// <summary>The client host. In a filter, null matches any host.</summary>
    public string Host { get; set; }

    /// <summary>The operation.</summary>
    public AclOperation Operation { get; set; }

    /// <summary>Whether the operation is allowed or denied.</summary>
    public AclPermissionType PermissionType { get; set; }

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(AccessControlEntry a, AccessControlEntry b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(AccessControlEntry a, AccessControlEntry b) => !(a == b);

    /// <summary>Creates a copy.</summary>
    public AccessControlEntry Clone() =>
        new()
        {
            Principal = Principal,
            Host = Host,
            Operation = Operation,
            PermissionType = PermissionType,
        };

    /// <summary>Creates a filter that matches only this instance.</summary>
    public AccessControlEntryFilter ToFilter() =>
        new()
        {
            Principal = Principal,
            Host = Host,
            Operation = Operation,
            PermissionType = PermissionType,
        };

    /// <inheritdoc/>
    public override bool Equals(object obj) =>
        obj is AccessControlEntry other
        && other.Principal == Principal
        && other.Host == Host
        && other.Operation == Operation
        && other.PermissionType == PermissionType;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Principal, Host, Operation, PermissionType);

    /// <summary>Returns a string representation.</summary>
    public override string ToString() =>
        $"{{\"Principal\": {Describe.Quoted(Principal)}, \"Host\": {Describe.Quoted(Host)}, "
        + $"\"Operation\": \"{Operation}\", \"PermissionType\": \"{PermissionType}\"}}";
}

/// <summary>A filter that matches access control entries.</summary>
public class AccessControlEntryFilter
{
    /// <summary>The principal, such as <c>User:alice</c>. In a filter, null matches any principal.</summary>
    public string Principal { get; set; }

    /// <summary>The client host. In a filter, null matches any host.</summary>
    public string Host { get; set; }

    /// <summary>The operation.</summary>
    public AclOperation Operation { get; set; }

    /// <summary>Whether the operation is allowed or denied.</summary>
    public AclPermissionType PermissionType { get; set; }

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(AccessControlEntryFilter a, AccessControlEntryFilter b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(AccessControlEntryFilter a, AccessControlEntryFilter b) => !(a == b);

    /// <summary>Creates a copy.</summary>
    public AccessControlEntryFilter Clone() =>
        new()
        {
            Principal = Principal,
            Host = Host,
            Operation = Operation,
            PermissionType = PermissionType,
        };

    /// <inheritdoc/>
    public override bool Equals(object obj) =>
        obj is AccessControlEntryFilter other
        && other.Principal == Principal
        && other.Host == Host
        && other.Operation == Operation
        && other.PermissionType == PermissionType;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Principal, Host, Operation, PermissionType);

    /// <summary>Returns a string representation.</summary>
    public override string ToString() =>
        $"{{\"Principal\": {Describe.Quoted(Principal)}, \"Host\": {Describe.Quoted(Host)}, "
        + $"\"Operation\": \"{Operation}\", \"PermissionType\": \"{PermissionType}\"}}";
}

/// <summary>An ACL: an access control entry bound to a resource pattern.</summary>
public class AclBinding
{
    /// <summary>The resource pattern.</summary>
    public ResourcePattern Pattern { get; set; }

    /// <summary>The access control entry.</summary>
    public AccessControlEntry Entry { get; set; }

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(AclBinding a, AclBinding b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(AclBinding a, AclBinding b) => !(a == b);

    /// <summary>Creates a copy.</summary>
    public AclBinding Clone() => new() { Pattern = Pattern?.Clone(), Entry = Entry?.Clone() };

    /// <summary>Creates a filter that matches only this instance.</summary>
    public AclBindingFilter ToFilter() => new() { PatternFilter = Pattern.ToFilter(), EntryFilter = Entry.ToFilter() };

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is AclBinding other && other.Pattern == Pattern && other.Entry == Entry;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Pattern, Entry);

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"Pattern\": {Pattern}, \"Entry\": {Entry}}}";
}

/// <summary>A filter that matches ACLs.</summary>
public class AclBindingFilter
{
    /// <summary>The resource pattern filter.</summary>
    public ResourcePatternFilter PatternFilter { get; set; }

    /// <summary>The access control entry filter.</summary>
    public AccessControlEntryFilter EntryFilter { get; set; }

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(AclBindingFilter a, AclBindingFilter b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(AclBindingFilter a, AclBindingFilter b) => !(a == b);

    /// <summary>Creates a copy.</summary>
    public AclBindingFilter Clone() => new() { PatternFilter = PatternFilter?.Clone(), EntryFilter = EntryFilter?.Clone() };

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is AclBindingFilter other && other.PatternFilter == PatternFilter && other.EntryFilter == EntryFilter;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(PatternFilter, EntryFilter);

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"PatternFilter\": {PatternFilter}, \"EntryFilter\": {EntryFilter}}}";
}
