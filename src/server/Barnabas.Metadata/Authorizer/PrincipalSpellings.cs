using System.Text;
using Barnabas.Protocol.Acls;

namespace Barnabas.Metadata.Authorizer;

/// <summary>
/// The names under which ACLs and super.users can refer to a principal. Barnabas 0.1.0 escaped fewer characters of a certificate's subject than Java does, and
/// entries in that spelling must keep matching. Both spellings are RFC 2253 encodings of the same values, so one subject's legacy spelling can never match a
/// different subject.
/// </summary>
/// <param name="Name">The principal, as <c>User:CN=env\=prod</c>.</param>
/// <param name="LegacyName">Its legacy spelling, as <c>User:CN=env=prod</c>; null if it is the same.</param>
/// <param name="LegacyNameGrants">Whether the legacy spelling grants access. It always applies to DENY entries.</param>
internal readonly record struct PrincipalSpellings(string Name, string? LegacyName, bool LegacyNameGrants)
{
    private const string UserPrefix = KafkaPrincipal.UserType + ":";

    private static readonly Dictionary<string, string> KeywordOids = new(StringComparer.Ordinal)
    {
        ["CN"] = "2.5.4.3",
        ["C"] = "2.5.4.6",
        ["L"] = "2.5.4.7",
        ["ST"] = "2.5.4.8",
        ["STREET"] = "2.5.4.9",
        ["O"] = "2.5.4.10",
        ["OU"] = "2.5.4.11",
        ["DC"] = "0.9.2342.19200300.100.1.25",
        ["UID"] = "0.9.2342.19200300.100.1.1",
    };

    /// <param name="principal">The principal's text.</param>
    /// <param name="mapsSubjects">Whether ssl.principal.mapping.rules can turn a part of a subject into a name.</param>
    public static PrincipalSpellings Of(string principal, bool mapsSubjects)
    {
        if (!principal.AsSpan().ContainsAny('\\', '#') || !principal.StartsWith(UserPrefix, StringComparison.Ordinal))
            return new(principal, null, false);
        var name = principal[UserPrefix.Length..];
        var legacy = ToLegacy(name);
        return legacy == name ? new(principal, null, false) : new(principal, UserPrefix + legacy, mapsSubjects || IsSubject(name));
    }

    public bool IsIn(IReadOnlySet<string> superUsers) => superUsers.Contains(Name) || (LegacyNameGrants && superUsers.Contains(LegacyName!));

    public bool IsNamedBy(AclBinding acl) =>
        acl.Principal == Name || (acl.Principal == LegacyName && (LegacyNameGrants || acl.PermissionType == AclPermissionType.Deny));

    private static bool IsSubject(string name) =>
        name.Split('=', 2) is [[_, ..] type, _] && (KeywordOids.ContainsKey(type) || type.All(next => next == '.' || char.IsAsciiDigit(next)));

    private static string ToLegacy(string name)
    {
        var legacy = new StringBuilder();
        var (typeStart, valueStart) = (0, 0);
        for (var i = 0; i < name.Length; i++)
        {
            if (name[i] != '\\' || i + 1 == name.Length)
            {
                // The legacy spelling has an OID instead of a keyword before a hexadecimal value.
                if (name.AsSpan(i).StartsWith("=#", StringComparison.Ordinal) && KeywordOids.TryGetValue(name[typeStart..i], out var oid))
                    legacy.Remove(legacy.Length - (i - typeStart), i - typeStart).Append(oid);
                typeStart = name[i] is ',' or '+' ? i + 1 : typeStart;
                valueStart = name[i] == '=' ? i + 1 : valueStart;
                legacy.Append(name[i]);
            }
            else if (name.AsSpan(i).StartsWith(@"\00", StringComparison.Ordinal))
            {
                legacy.Append('\0');
                i += 2;
            }
            else
            {
                var (isFirst, isLast) = (i == valueStart, i + 2 == name.Length || name[i + 2] is ',' or '+');
                var wasEscaped = name[++i] switch
                {
                    '=' or '\r' => false,
                    '#' => isFirst,
                    ' ' => isFirst || isLast,
                    _ => true,
                };
                legacy.Append(wasEscaped ? @"\" : "").Append(name[i]);
            }
        }
        return legacy.ToString();
    }
}
