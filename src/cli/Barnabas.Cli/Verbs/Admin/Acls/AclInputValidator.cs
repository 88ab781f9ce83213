using System.Net;
using System.Text.RegularExpressions;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Protocol.Acls;

namespace Barnabas.Cli.Verbs.Admin.Acls;

/// <summary>
/// Rejects mistyped ACLs that could never match a request, because such a DENY entry would silently fail to block access. Existing entries can still be
/// removed.
/// </summary>
internal static partial class AclInputValidator
{
    private const string UserType = "User:";

    /// <exception cref="OptionException">An entry could never match.</exception>
    public static void Validate(ResourceFilter resource, IEnumerable<AclEntry> entries)
    {
        if (resource.Type == ResourceType.Topic && resource.Name != AclBinding.Wildcard && !TopicName().IsMatch(resource.Name))
            throw new OptionException(
                $"Invalid topic name '{resource.Name}'{LookalikeCharacters.Explain(resource.Name)}; repeat --topic to specify several topics"
            );
        if (resource is { Name: AclBinding.Wildcard, Pattern: PatternType.Prefixed })
            throw new OptionException(
                "'*' with --resource-pattern-type prefixed matches only names that start with an asterisk; omit that option to match all names"
            );
        foreach (var (principal, host, _, _) in entries)
        {
            if (principal.StartsWith(UserType + " ", StringComparison.Ordinal))
                throw new OptionException($"Invalid principal '{principal}': there is a space before the name");
            if (LookalikeCharacters.HasQuoteOrBlank(principal))
                throw new OptionException($"Invalid principal {principal}{LookalikeCharacters.Explain(principal)}");
            if (principal.StartsWith(UserType, StringComparison.OrdinalIgnoreCase) && !principal.StartsWith(UserType, StringComparison.Ordinal))
                throw new OptionException($"Invalid principal {principal}: the principal type User is case-sensitive");
            if (SecondPrincipal().IsMatch(principal))
                throw new OptionException($"Invalid principal {principal}: repeat the option for each principal");
            if (host.Length == 0 || host.AsSpan().IndexOfAny(',', ';', ' ') >= 0)
                throw new OptionException($"Invalid host '{host}': repeat the option for each host");
            if (char.IsAsciiDigit(host[0]) && !host.Contains('/', StringComparison.Ordinal) && !IPAddress.TryParse(host, out _))
                throw new OptionException($"Invalid host '{host}': specify a single IP address, a subnet such as 10.0.0.0/8, or * for all hosts");
        }
    }

    [GeneratedRegex("^[a-zA-Z0-9._-]+$")]
    private static partial Regex TopicName();

    [GeneratedRegex("[,;] *User:")]
    private static partial Regex SecondPrincipal();
}
