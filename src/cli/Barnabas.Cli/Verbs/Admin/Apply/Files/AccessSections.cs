using System.Globalization;
using System.Net;
using Barnabas.Cli.Verbs.Admin.Acls;
using Barnabas.Protocol.Acls;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.Cli.Verbs.Admin.Apply.Files;

/// <summary>Reads ACLs and quotas.</summary>
internal static class AccessSections
{
    private const int MaxAcls = 500_000;

    private static readonly string[] EntityKeys = ["user", "client.id", "ip"];
    private static readonly string[] QuotaKeys =
    [
        "producer_byte_rate",
        "consumer_byte_rate",
        "request_percentage",
        "controller_mutation_rate",
        "connection_creation_rate",
    ];

    private static readonly Dictionary<string, ResourceType> ResourceKeys = Enum.GetValues<ResourceType>()
        .Where(type => type > ResourceType.Any)
        .ToDictionary(KeyOf);

    private static readonly string[] AclKeys = ["principal", "allow", "deny", .. ResourceKeys.Keys, "pattern", "host"];

    public static string KeyOf(ResourceType type) => AclNames.Type(type).ToLowerInvariant().Replace('_', '.');

    /// <summary>Adds every combination of an entry's resources, principals, hosts and operations. A repeated ACL is no conflict.</summary>
    public static void ReadAcls(YamlValue entry, OrderedDictionary<AclBinding, Place> acls)
    {
        entry.Allowing(AclKeys);
        var resources = entry.Members.Where(member => ResourceKeys.ContainsKey(member.Key)).ToList();
        if (resources.Count != 1)
            throw entry.Place.Error($"An entry needs exactly one of the keys {string.Join(", ", ResourceKeys.Keys)}.");
        if (entry["allow"] is null && entry["deny"] is null)
            throw entry.Place.Error("The key allow or deny is missing.");
        var type = ResourceKeys[resources[0].Key];
        var pattern = entry["pattern"]?.OneOf("literal", "prefixed") == "prefixed" ? PatternType.Prefixed : PatternType.Literal;
        var combinations =
            from name in resources[0].Value.OneOrMore.Select(ReadName)
            from principal in entry.Required("principal").OneOrMore.Select(ReadPrincipal)
            from host in entry["host"]?.OneOrMore.Select(host => host.Name) ?? [AclBinding.Wildcard]
            from rule in ((string Key, AclPermissionType Permission)[])[("deny", AclPermissionType.Deny), ("allow", AclPermissionType.Allow)]
            from operation in entry[rule.Key]?.OneOrMore ?? []
            select new AclBinding(type, name, pattern, principal, host, ReadOperation(operation), rule.Permission);
        var count = acls.Count;
        foreach (var acl in combinations)
        {
            if (++count > MaxAcls)
                throw entry.Place.Error($"The directory has more than {MaxAcls} ACLs.");
            acls.TryAdd(acl, entry.Place);
        }

        string ReadName(YamlValue name) => type == ResourceType.Cluster ? name.OneOf(AclBinding.ClusterName) : name.Name;
    }

    public static void ReadQuota(YamlValue entry, OrderedDictionary<QuotaEntity, QuotaDefinition> quotas)
    {
        entry.Allowing([.. EntityKeys, .. QuotaKeys]);
        var ip = entry["ip"]?.Name;
        var entity = new QuotaEntity(entry["user"]?.Name, entry["client.id"]?.Name, ip);
        if (ip is null == (entity is { User: null, ClientId: null }))
            throw entry.Place.Error("An entry needs user, client.id or both, or only ip.");
        if (ip is not (null or QuotaEntity.Default) && !IPAddress.TryParse(ip, out _))
            throw entry.Required("ip").Place.Error($"Expected an IP address or {QuotaEntity.Default}.");
        var values = entry.Members.Where(member => QuotaKeys.Contains(member.Key)).ToDictionary(member => member.Key, member => ReadRate(member.Value));
        if (values.Count == 0)
            throw entry.Place.Error($"An entry needs one of the keys {string.Join(", ", QuotaKeys)}.");
        Definitions.Add(quotas, entity, new QuotaDefinition(entry.Place, values));
    }

    private static string ReadPrincipal(YamlValue principal) =>
        principal.Name.Split(':', 2) is [{ Length: > 0 }, { Length: > 0 }]
            ? principal.Name
            : throw principal.Place.Error("Expected a principal such as User:alice.");

    private static AclOperation ReadOperation(YamlValue value) =>
        AclNames.ParseOperation(value.Text) is > AclOperation.Any and var operation
            ? operation
            : throw value.Place.Error(
                "Expected an operation, or a list such as [Read, Write]. The operations are "
                    + $"{string.Join(", ", Enum.GetValues<AclOperation>().Where(known => known > AclOperation.Any).Select(AclTexts.Operation))}."
            );

    private static Located<double?> ReadRate(YamlValue value) =>
        value.IsDefault ? new(null, value.Place)
        : double.TryParse(TopicSettingParser.TryParse("bytes", value.Text) ?? value.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var rate)
        && double.IsFinite(rate)
        && rate > 0
            ? new(rate, value.Place)
        : throw value.Place.Error("Expected a number above 0, a size such as 10MiB, or default to remove the quota.");
}
