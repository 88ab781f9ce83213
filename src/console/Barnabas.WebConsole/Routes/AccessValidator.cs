using System.Text.RegularExpressions;
using Barnabas.Protocol.Acls;

namespace Barnabas.WebConsole.Routes;

/// <summary>Rejects mistyped users and ACLs with a <see cref="FormatException"/>. Brokers accept them, but such a DENY or new password has no effect.</summary>
internal static partial class AccessValidator
{
    private const string UserType = "User:";

    public static void ValidateName(string name)
    {
        if (name.Length == 0 || name.Trim() != name)
            throw new FormatException($"Invalid name '{name}'. It must not be empty, or start or end with a space.");
        if (PastedCharacter().Match(name) is { Success: true } found)
            throw new FormatException($"Invalid name '{name}'. It contains the invisible character or typographic quote U+{(int)found.Value[0]:X4}.");
    }

    public static void ValidateAcl(AclBinding acl)
    {
        foreach (var part in acl.Principal.Split(':', 2))
            ValidateName(part);
        if (acl.Principal.StartsWith(UserType, StringComparison.OrdinalIgnoreCase) && !acl.Principal.StartsWith(UserType, StringComparison.Ordinal))
            throw new FormatException($"Invalid principal '{acl.Principal}'. The principal type User is case-sensitive.");
        if (SecondPrincipal().IsMatch(acl.Principal))
            throw new FormatException($"Invalid principal '{acl.Principal}'. Add one ACL for each principal.");
        if (acl is { ResourceName: AclBinding.Wildcard, PatternType: PatternType.Prefixed })
            throw new FormatException("The prefix * matches only names that start with an asterisk. Enter a single * to match all names.");
        if (acl is { ResourceType: ResourceType.Topic, ResourceName: not AclBinding.Wildcard } && !TopicName().IsMatch(acl.ResourceName ?? ""))
            throw new FormatException($"No topic can match '{acl.ResourceName}'. Enter one topic name, a prefix followed by *, or * for all topics.");
    }

    [GeneratedRegex(@"^[a-zA-Z0-9._-]+\z")]
    private static partial Regex TopicName();

    [GeneratedRegex("[,; ]User:")]
    private static partial Regex SecondPrincipal();

    [GeneratedRegex(@"[\u00A0\u00AD\u2007\u200B\u2018-\u201F\u202F\u2060\uFEFF]")]
    private static partial Regex PastedCharacter();
}
