namespace Barnabas.Client.Admin;

/// <summary>Specifies how a quota filter matches entity names. Values match the wire protocol.</summary>
public enum ClientQuotaMatchKind : sbyte
{
    /// <summary>Matches an exact name.</summary>
    Exact = 0,

    /// <summary>Matches the default entity.</summary>
    Default = 1,

    /// <summary>Matches any name and the default entity.</summary>
    Any = 2,
}

/// <summary>The quota filter component for one entity type.</summary>
/// <param name="EntityType">user, client-id or ip.</param>
/// <param name="Kind">How names match.</param>
/// <param name="Name">The name of an exact match, else null.</param>
public readonly record struct ClientQuotaMatch(string EntityType, ClientQuotaMatchKind Kind, string? Name = null);

/// <summary>The quotas of one entity.</summary>
/// <param name="Entity">Names by entity type; a null name is the default of the type.</param>
/// <param name="Values">The quota values by key, such as producer_byte_rate.</param>
public sealed record ClientQuota(IReadOnlyDictionary<string, string?> Entity, IReadOnlyDictionary<string, double> Values);
