using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Web;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Visitors;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes for SCRAM users, ACLs and quotas.</summary>
internal sealed class AccessRoutes(SessionStore sessions)
{
    // The default of kafka-configs.sh.
    private const int Iterations = 4096;

    private static readonly ScramMechanismType[] Mechanisms = [ScramMechanismType.ScramSha256, ScramMechanismType.ScramSha512];

    public static async Task<HttpAnswer?> ListAsync(Asked asked)
    {
        var admin = asked.Clients.Admin;
        var (users, usersFailure) = await TryAsync<UserRow>(async () =>
            (await admin.DescribeUserScramCredentialsAsync([], cancellationToken: asked.Stop))
                .Where(user => user.Value.IsSuccess)
                .Select(user => new UserRow(user.Key, [.. user.Value.Value.Select(one => NameOf(one.Mechanism)).Order(StringComparer.Ordinal)]))
                .OrderBy(user => user.Name, StringComparer.Ordinal)
        );
        var (acls, aclsFailure) = await TryAsync<AclRow>(async () =>
            (await admin.DescribeAclsAsync(AclBindingFilter.Any, cancellationToken: asked.Stop))
                .Select(RowOf)
                .OrderBy(row => row.Principal, StringComparer.Ordinal)
                .ThenBy(row => row.ResourceType, StringComparer.Ordinal)
                .ThenBy(row => row.ResourceName, StringComparer.Ordinal)
        );
        var (quotas, quotasFailure) = await TryAsync<QuotaRow>(async () =>
            (await admin.DescribeClientQuotasAsync([], cancellationToken: asked.Stop)).Select(quota => new QuotaRow(
                quota.Entity,
                quota.Values.ToDictionary(value => value.Key, value => (double?)value.Value)
            ))
        );
        return ApiResults.Json(new Access(users, usersFailure, acls, aclsFailure, quotas, quotasFailure), ConsoleJson.Default.Access);
    }

    // Each list can fail separately: they require different ACLs, and a cluster may have no authorizer.
    private static async Task<(IReadOnlyList<T> Rows, string? Failure)> TryAsync<T>(Func<Task<IEnumerable<T>>> ask)
    {
        try
        {
            return ([.. await ask()], null);
        }
        catch (KafkaException error)
        {
            return ([], error.Message);
        }
    }

    public async Task<HttpAnswer?> PutUserAsync(Asked asked)
    {
        var user = asked.Read(ConsoleJson.Default.NewUser);
        if (string.IsNullOrWhiteSpace(user.Name) || string.IsNullOrEmpty(user.Password))
            throw new FormatException("A user needs a name and a password.");
        await AlterAsync(
            asked,
            user.Name,
            [.. Mechanisms.Select(mechanism => UserScramCredentialAlteration.Set(user.Name, mechanism, Iterations, user.Password))]
        );
        return ApiResults.Done(user.Name);
    }

    public async Task<HttpAnswer?> DeleteUserAsync(Asked asked)
    {
        var user = asked["user"];
        string[] users = [user];
        var known = (await asked.Clients.Admin.DescribeUserScramCredentialsAsync(users, cancellationToken: asked.Stop))[user].Value;
        await AlterAsync(asked, user, [.. known.Select(one => UserScramCredentialAlteration.Delete(user, one.Mechanism))]);
        return ApiResults.Done(user);
    }

    private async Task AlterAsync(Asked asked, string user, IReadOnlyCollection<UserScramCredentialAlteration> changes)
    {
        var isChanged = false;
        try
        {
            // Apache Kafka rejects a request with two changes for the same user.
            foreach (var change in changes)
            {
                // Not canceled when the browser disconnects: the old password must not remain valid for one of the mechanisms.
                _ = (await asked.Clients.Admin.AlterUserScramCredentialsAsync([change], cancellationToken: CancellationToken.None)).Values.Single().Value;
                isChanged = true;
            }
        }
        finally
        {
            if (isChanged)
                await sessions.SignOutUserAsync(user);
        }
    }

    public async Task<HttpAnswer?> AddAclAsync(Asked asked)
    {
        var binding = BindingOf(asked.Read(ConsoleJson.Default.AclRow));
        _ = (await asked.Clients.Admin.CreateAclsAsync([binding], cancellationToken: asked.Stop))[binding].Value;
        sessions.InvalidateViews();
        return ApiResults.Done(binding.Principal);
    }

    public async Task<HttpAnswer?> DeleteAclAsync(Asked asked)
    {
        var binding = BindingOf(asked.Read(ConsoleJson.Default.AclRow));
        var filter = new AclBindingFilter(
            binding.ResourceType,
            binding.ResourceName,
            binding.PatternType,
            binding.Principal,
            binding.Host,
            binding.Operation,
            binding.PermissionType
        );
        _ = (await asked.Clients.Admin.DeleteAclsAsync([filter], cancellationToken: asked.Stop))[filter].Value;
        sessions.InvalidateViews();
        return ApiResults.Done(binding.Principal);
    }

    public static async Task<HttpAnswer?> SetQuotaAsync(Asked asked)
    {
        var quota = asked.Read(ConsoleJson.Default.QuotaRow);
        await asked.Clients.Admin.AlterClientQuotasAsync(quota.Entity, quota.Values, cancellationToken: asked.Stop);
        return ApiResults.Done(string.Join(", ", quota.Entity.Select(one => $"{one.Key} {one.Value}")));
    }

    private static AclRow RowOf(AclBinding binding) =>
        new(
            binding.Principal,
            binding.Host,
            AclNames.Permission(binding.PermissionType),
            AclNames.Operation(binding.Operation),
            AclNames.Type(binding.ResourceType),
            binding.ResourceName,
            AclNames.Pattern(binding.PatternType)
        );

    private static AclBinding BindingOf(AclRow row) =>
        new(
            Known(AclNames.ParseType(row.ResourceType), ResourceType.Unknown, row.ResourceType),
            row.ResourceName,
            Known(AclNames.ParsePattern(row.PatternType), PatternType.Unknown, row.PatternType),
            KafkaPrincipal.TryParse(row.Principal)?.ToString() ?? throw new FormatException($"Invalid principal {row.Principal}. Use the form User:alice"),
            row.Host,
            Known(AclNames.ParseOperation(row.Operation), AclOperation.Unknown, row.Operation),
            row.Permission.ToUpperInvariant() switch
            {
                "ALLOW" => AclPermissionType.Allow,
                "DENY" => AclPermissionType.Deny,
                _ => throw new FormatException($"The permission must be ALLOW or DENY, not {row.Permission}"),
            }
        );

    private static T Known<T>(T value, T unknown, string text)
        where T : struct => value.Equals(unknown) ? throw new FormatException($"Unknown ACL operation, resource type or pattern type: {text}") : value;

    private static string NameOf(ScramMechanismType mechanism) =>
        mechanism switch
        {
            ScramMechanismType.ScramSha256 => "SCRAM-SHA-256",
            ScramMechanismType.ScramSha512 => "SCRAM-SHA-512",
            _ => "SCRAM",
        };
}
