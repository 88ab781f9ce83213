using System.Globalization;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Acls;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Protocol.Acls;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>Plans the changes of quotas and ACLs.</summary>
internal static class AccessPlanner
{
    public static string? TextOf(double? rate) => rate?.ToString("R", CultureInfo.InvariantCulture);

    public static void Add(Plan plan, Definitions wanted, ClusterSnapshot cluster)
    {
        foreach (var (entity, quota) in wanted.Quotas)
        {
            var stored = cluster.Quotas.GetValueOrDefault(entity);
            if (quota.Values.Where(pair => pair.Value.Value != Old(pair.Key)).ToList() is not [_, ..] changed)
                continue;
            plan.Changes.Add(
                new SetQuota(entity, changed.ToDictionary(pair => pair.Key, pair => pair.Value.Value), quota.Place)
                {
                    IsCreation = stored is null,
                    Differences = changed.ConvertAll(pair => new Difference(pair.Key, TextOf(Old(pair.Key)), TextOf(pair.Value.Value), pair.Value.Place)),
                }
            );

            double? Old(string key) => stored is not null && stored.TryGetValue(key, out var rate) ? rate : null;
        }

        // The cluster's own ACLs are last, because they can end the caller's permission to add ACLs. A denial precedes the grants that it restricts.
        var missing = wanted
            .Acls.Where(pair => !cluster.Acls.Contains(pair.Key))
            .OrderBy(pair => (pair.Key.ResourceType == ResourceType.Cluster, pair.Key.PermissionType == AclPermissionType.Allow));
        foreach (var (acl, place) in missing)
        {
            if (FindMistake(acl) is { } mistake)
                plan.Errors.Add(new(place, mistake));
            else
                plan.Changes.Add(new CreateAcl(acl, Describe(acl), place) { IsCreation = true });
        }
        ReportKeptAcls(plan, wanted, cluster);
    }

    // Removing a line revokes nothing, and changing deny to allow grants nothing, because the old ACL stays.
    private static void ReportKeptAcls(Plan plan, Definitions wanted, ClusterSnapshot cluster)
    {
        var places = wanted.Acls.DistinctBy(pair => pair.Key.Principal).ToDictionary(pair => pair.Key.Principal, pair => pair.Value);
        var resources = wanted.Acls.DistinctBy(pair => ResourceOf(pair.Key)).ToDictionary(pair => ResourceOf(pair.Key), pair => pair.Value);
        var kept = cluster.Acls.Where(acl => PlaceOf(acl) is not null && !wanted.Acls.ContainsKey(acl));
        foreach (var acl in kept.OrderBy(Describe, StringComparer.Ordinal))
        {
            var message = $"The cluster keeps the ACL '{Describe(acl)}', which the files omit. Remove it with kafka-acls.sh, or add it to the files.";
            if (wanted.Acls.TryGetValue(acl with { PermissionType = AclPermissionType.Allow }, out var grant))
                plan.Errors.Add(new(grant, $"This grant has no effect. {message}"));
            else
                plan.Warnings.Add(new(PlaceOf(acl), message));
        }

        Place? PlaceOf(AclBinding acl) =>
            places.GetValueOrDefault(acl.Principal)
            ?? resources.GetValueOrDefault(ResourceOf(acl))
            ?? (acl.ResourceType == ResourceType.Topic ? wanted.Topics.GetValueOrDefault(acl.ResourceName)?.Place : null);

        static (ResourceType, string, PatternType) ResourceOf(AclBinding acl) => (acl.ResourceType, acl.ResourceName, acl.PatternType);
    }

    private static string Describe(AclBinding acl) =>
        $"{(acl.PermissionType == AclPermissionType.Allow ? "allow" : "deny")} {acl.Principal} {AclTexts.Operation(acl.Operation)} on "
        + $"{AccessSections.KeyOf(acl.ResourceType)} {acl.ResourceName}{(acl.PatternType == PatternType.Prefixed ? " (prefixed)" : "")}"
        + (acl.Host == AclBinding.Wildcard ? "" : $" from {acl.Host}");

    // Brokers accept ACLs that can never match a request.
    private static string? FindMistake(AclBinding acl)
    {
        if (acl is { ResourceName: [_, .., '*'] })
            return "A * matches all names only if it is the whole name. Omit it, and add pattern: prefixed.";
        if (acl.Operation != AclOperation.All && AclOperations.Of(acl.ResourceType) is var operations && !operations.Contains(acl.Operation))
            return $"The operations on a {AccessSections.KeyOf(acl.ResourceType)} are {string.Join(", ", operations.Select(AclTexts.Operation))} and All.";
        try
        {
            AclInputValidator.Validate(
                new(acl.ResourceType, acl.ResourceName, acl.PatternType),
                [new(acl.Principal, acl.Host, acl.Operation, acl.PermissionType)]
            );
            return null;
        }
        catch (OptionException error)
        {
            // The advice about command-line options does not apply to a file.
            var message = error.Message.Replace("--resource-pattern-type prefixed", "pattern: prefixed", StringComparison.Ordinal).Split("; omit that")[0];
            return message.Split(["; repeat ", ": repeat "], StringSplitOptions.None) is [var mistake, _] ? $"{mistake}. Write several as [a, b]." : message;
        }
    }
}
