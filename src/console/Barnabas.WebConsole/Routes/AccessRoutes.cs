using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Web;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes for SCRAM users, ACLs and quotas.</summary>
internal sealed class AccessRoutes(SessionStore sessions)
{
    // The default of kafka-configs.sh.
    private const int Iterations = 4096;

    private static readonly ScramMechanismType[] Mechanisms = [ScramMechanismType.ScramSha256, ScramMechanismType.ScramSha512];

    public static async Task<HttpAnswer?> ListAsync(RouteContext context)
    {
        var admin = context.Clients.Admin;
        var (users, usersFailure) = await TryAsync<UserRow>(async () =>
            (await admin.DescribeUserScramCredentialsAsync([], cancellationToken: context.Stop))
                .Where(user => user.Value.IsSuccess)
                .Select(user => new UserRow(user.Key, [.. user.Value.Value.Select(one => NameOf(one.Mechanism)).Order(StringComparer.Ordinal)]))
                .OrderBy(user => user.Name, StringComparer.Ordinal)
        );
        var (acls, aclsFailure) = await TryAsync<AclRow>(async () =>
            (await admin.DescribeAclsAsync(AclBindingFilter.Any, cancellationToken: context.Stop))
                .Select(RowOf)
                .OrderBy(row => row.Principal, StringComparer.Ordinal)
                .ThenBy(row => row.ResourceType, StringComparer.Ordinal)
                .ThenBy(row => row.ResourceName, StringComparer.Ordinal)
        );
        var (quotas, quotasFailure) = await TryAsync<QuotaRow>(async () =>
            (await admin.DescribeClientQuotasAsync([], cancellationToken: context.Stop)).Select(quota => new QuotaRow(
                quota.Entity,
                quota.Values.ToDictionary(value => value.Key, value => (double?)value.Value)
            ))
        );
        return ApiResults.Json(
            new Access(users, usersFailure, acls, aclsFailure, quotas, quotasFailure) { LoginName = context.Clients.LoginName },
            ConsoleJson.Default.Access
        );
    }

    // Each list can fail separately: they require different ACLs, and a cluster may have no authorizer.
    private static async Task<(IReadOnlyList<T> Rows, string? Failure)> TryAsync<T>(Func<Task<IEnumerable<T>>> query)
    {
        try
        {
            return ([.. await query()], null);
        }
        catch (KafkaException error)
        {
            return ([], error.Message);
        }
    }

    public async Task<HttpAnswer?> PutUserAsync(RouteContext context)
    {
        var user = context.Read(ConsoleJson.Default.NewUser);
        if (string.IsNullOrWhiteSpace(user.Name) || string.IsNullOrEmpty(user.Password))
            throw new FormatException("A user needs a name and a password.");
        AccessValidator.ValidateName(user.Name);
        await AlterAsync(
            context,
            user.Name,
            [.. Mechanisms.Select(mechanism => UserScramCredentialAlteration.Set(user.Name, mechanism, Iterations, user.Password))]
        );
        return ApiResults.Done(user.Name);
    }

    public async Task<HttpAnswer?> DeleteUserAsync(RouteContext context)
    {
        var user = context["user"];
        // The user who deletes a login is an administrator, so this keeps at least one.
        if (user == context.Clients.LoginName)
            throw new FormatException($"{user}: {Wording.Of(Access.OwnLogin, context.IsKorean)}");
        string[] users = [user];
        var known = (await context.Clients.Admin.DescribeUserScramCredentialsAsync(users, cancellationToken: context.Stop))[user].Value;
        await AlterAsync(context, user, [.. known.Select(one => UserScramCredentialAlteration.Delete(user, one.Mechanism))]);
        return ApiResults.Done(user);
    }

    private async Task AlterAsync(RouteContext context, string user, IReadOnlyCollection<UserScramCredentialAlteration> changes)
    {
        var isChanged = false;
        try
        {
            // Apache Kafka rejects a request with two changes for the same user.
            foreach (var change in changes)
            {
                // Not canceled when the browser disconnects: the old password must not remain valid for one of the mechanisms.
                _ = (await context.Clients.Admin.AlterUserScramCredentialsAsync([change], cancellationToken: CancellationToken.None)).Values.Single().Value;
                isChanged = true;
            }
        }
        finally
        {
            if (isChanged)
                await sessions.SignOutUserAsync(user);
        }
    }

    public async Task<HttpAnswer?> AddAclAsync(RouteContext context)
    {
        var binding = BindingOf(context.Read(ConsoleJson.Default.AclRow));
        AccessValidator.ValidateAcl(binding);
        _ = (await context.Clients.Admin.CreateAclsAsync([binding], cancellationToken: context.Stop))[binding].Value;
        sessions.InvalidateViews();
        return ApiResults.Done(binding.Principal);
    }

    public async Task<HttpAnswer?> DeleteAclAsync(RouteContext context)
    {
        var binding = BindingOf(context.Read(ConsoleJson.Default.AclRow));
        if (binding is { ResourceType: ResourceType.Any } or { PatternType: PatternType.Any or PatternType.Match } or { Operation: AclOperation.Any })
            throw new FormatException("The request must identify one ACL. ANY and MATCH are not allowed.");
        var filter = new AclBindingFilter(
            binding.ResourceType,
            binding.ResourceName,
            binding.PatternType,
            binding.Principal,
            binding.Host,
            binding.Operation,
            binding.PermissionType
        );
        _ = (await context.Clients.Admin.DeleteAclsAsync([filter], cancellationToken: context.Stop))[filter].Value;
        sessions.InvalidateViews();
        return ApiResults.Done(binding.Principal);
    }

    public static async Task<HttpAnswer?> SetQuotaAsync(RouteContext context)
    {
        var quota = context.Read(ConsoleJson.Default.QuotaRow);
        await context.Clients.Admin.AlterClientQuotasAsync(quota.Entity, quota.Values, cancellationToken: context.Stop);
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
