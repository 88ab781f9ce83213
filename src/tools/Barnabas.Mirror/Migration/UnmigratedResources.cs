using Barnabas.Operations;
using Barnabas.Operations.Health;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Mirror.Migration;

/// <summary>Reports the source's ACLs, SCRAM users and client quotas that the target lacks. A migration does not copy them.</summary>
internal static class UnmigratedResources
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task<List<Finding>> FindAsync(MigrationCluster source, MigrationCluster target, CancellationToken stop)
    {
        // Apache Kafka never responds to an unauthorized request for all SCRAM users, which stalls the connection.
        if (await source.IsDescribeDeniedAsync(stop))
        {
            return
            [
                new(
                    Severity.Info,
                    "acls",
                    "ACLs, SCRAM users and client quotas are not migrated, and the source's user may not list them.",
                    "Create them on the target with kafka-acls.sh and kafka-configs.sh."
                ),
            ];
        }

        Finding?[] findings =
        [
            await CompareAsync(
                "acls",
                "ACL",
                "Create them with kafka-acls.sh. Until then, access to the copied records depends only on the target's own rules.",
                async cluster => (await cluster.Admin.DescribeAclsAsync(AclBindingFilter.Any, Timeout, stop)).Select(acl => acl.ToString())
            ),
            await CompareAsync("scram-users", "SCRAM user", "Passwords cannot be read from a cluster. Create the users with kafka-configs.sh.", async cluster =>
                (await cluster.Admin.DescribeUserScramCredentialsAsync([], Timeout, stop)).Keys
            ),
            await CompareAsync("quotas", "client quota", "Set them with kafka-configs.sh.", async cluster =>
                (await cluster.Admin.DescribeClientQuotasAsync([], strict: false, Timeout, stop)).Select(quota =>
                    string.Join(',', quota.Entity.Select(part => part.ToString()).Order(StringComparer.Ordinal))
                )
            ),
        ];
        return [.. findings.OfType<Finding>()];

        async Task<Finding?> CompareAsync(string code, string noun, string remedy, Func<MigrationCluster, Task<IEnumerable<string>>> list)
        {
            try
            {
                var missing = (await ListAsync(source, list)).ToHashSet();
                if (missing.Count > 0)
                    missing.ExceptWith(await ListAsync(target, list));
                return missing.Count == 0 ? null : new(Severity.Info, code, $"Not migrated: {Summaries.Count(missing.Count, noun)} of the source.", remedy);
            }
            catch (KafkaException error)
            {
                return new(
                    Severity.Info,
                    code,
                    $"{char.ToUpperInvariant(noun[0])}{noun[1..]}s are not migrated, and listing them failed: {error.Message}",
                    remedy
                );
            }
        }
    }

    private static async Task<IEnumerable<string>> ListAsync(MigrationCluster cluster, Func<MigrationCluster, Task<IEnumerable<string>>> list)
    {
        try
        {
            return await list(cluster);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.SecurityDisabled)
        {
            // A cluster without an authorizer has no ACLs.
            return [];
        }
    }
}
