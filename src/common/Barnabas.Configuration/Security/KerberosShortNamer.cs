using System.Text.RegularExpressions;

namespace Barnabas.Configuration.Security;

/// <summary>Maps Kerberos principals to user names with <c>sasl.kerberos.principal.to.local.rules</c>. The first matching rule wins. Immutable.</summary>
public sealed class KerberosShortNamer
{
    private readonly string _defaultRealm;
    private readonly string _text;
    private readonly KerberosRule[] _rules;

    /// <summary>Reads rules.</summary>
    /// <param name="defaultRealm">The realm that the DEFAULT rule matches.</param>
    /// <param name="rules">The rules. An empty list is equivalent to DEFAULT.</param>
    /// <exception cref="ConfigException">A rule is malformed.</exception>
    public KerberosShortNamer(string defaultRealm, IReadOnlyList<string> rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        _defaultRealm = defaultRealm;
        _rules = rules.Count == 0 ? [new KerberosRule("DEFAULT")] : [.. rules.Select(rule => new KerberosRule(rule))];
        _text = string.Join(", ", rules);
    }

    /// <summary>The user name of a principal.</summary>
    /// <exception cref="ConfigException">The principal is malformed, or no rule matches.</exception>
    public string ShortName(string principal)
    {
        var name = KerberosName.Parse(principal);
        if (name is { Host: null, Realm: null })
            return name.Service;
        try
        {
            foreach (var rule in _rules)
            {
                if (rule.Apply(name, _defaultRealm) is { } found)
                    return found;
            }
        }
        catch (RegexMatchTimeoutException)
        {
            throw new ConfigException($"Timed out applying the rules to {principal}");
        }
        throw new ConfigException($"No rules apply to {principal}, rules [{_text}]");
    }
}
