using System.Globalization;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Protocol.Acls;

namespace Barnabas.Cli.Verbs.Admin.Acls;

/// <summary>The resource pattern of an ACL or ACL filter, formatted as in kafka-acls.</summary>
internal sealed record ResourceFilter(ResourceType Type, string Name, PatternType Pattern)
{
    public static ResourceFilter Cluster { get; } = new(ResourceType.Cluster, AclBinding.ClusterName, PatternType.Literal);

    public string ToText(string kind) => $"{kind}(resourceType={AclNames.Type(Type)}, name={Name}, patternType={AclNames.Pattern(Pattern)})";

    public AclBindingFilter WithAll() => new(Type, Name, Pattern, null, null, AclOperation.Any, AclPermissionType.Any);
}

/// <summary>An access control entry without its resource, formatted as in kafka-acls.</summary>
internal sealed record AclEntry(string Principal, string Host, AclOperation Operation, AclPermissionType Permission)
{
    public AclBinding On(ResourceFilter resource) => new(resource.Type, resource.Name, resource.Pattern, Principal, Host, Operation, Permission);

    public AclBindingFilter FilterOn(ResourceFilter resource) => new(resource.Type, resource.Name, resource.Pattern, Principal, Host, Operation, Permission);

    public override string ToString() =>
        $"(principal={Principal}, host={Host}, operation={AclNames.Operation(Operation)}, permissionType={AclNames.Permission(Permission)})";
}

/// <summary>Parses and formats operation names in command-line form, such as <c>DescribeConfigs</c>.</summary>
internal static class AclTexts
{
    public static string Operation(AclOperation operation) =>
        string.Concat(AclNames.Operation(operation).Split('_').Select(word => word[..1] + word[1..].ToLower(CultureInfo.InvariantCulture)));

    public static AclOperation ParseOperation(string text)
    {
        var operation = AclNames.ParseOperation(text.Trim());
        return operation > AclOperation.Any
            ? operation
            : throw new OptionException(
                $"'{text.Trim()}' is not a valid operation. Valid operations: "
                    + $"{string.Join(", ", Enum.GetValues<AclOperation>().Where(known => known > AclOperation.Any).Select(Operation))}; "
                    + $"repeat --operation to specify several"
            );
    }
}
