using System.Text.RegularExpressions;
using Barnabas.Configuration.JavaText;

namespace Barnabas.Configuration.Security;

/// <summary>Turns the distinguished name of a certificate into a user name by <c>ssl.principal.mapping.rules</c> (KIP-371). Immutable.</summary>
public sealed partial class SslPrincipalMapper
{
    private readonly List<Rule> _rules = [];

    /// <summary>Parses a comma-separated list of <c>RULE:pattern/replacement/[LU]</c> and <c>DEFAULT</c>, in Java's regex syntax.</summary>
    /// <exception cref="ConfigException">A rule is malformed or uses an unsupported construct.</exception>
    public SslPrincipalMapper(string rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        var text = rules.Trim();
        for (var at = 0; at < text.Length; )
        {
            var match = RuleForm().Match(text, at);
            if (match.Length == 0)
                throw new ConfigException($"Invalid rule: `{text[at..]}` in ssl.principal.mapping.rules");
            at += match.Length;
            if (match.Groups["rule"].Success)
                _rules.Add(match.Groups["pattern"].Success ? Parse(match) : Rule.Default);
        }
        if (_rules.Count == 0)
            _rules.Add(Rule.Default);
    }

    /// <summary>The user name; the first rule that matches decides.</summary>
    /// <exception cref="ConfigException">No rule matches.</exception>
    public string Map(string distinguishedName)
    {
        ArgumentNullException.ThrowIfNull(distinguishedName);
        try
        {
            return _rules.Select(rule => rule.Apply(distinguishedName)).FirstOrDefault(name => name is not null)
                ?? throw new ConfigException($"No rules apply to {distinguishedName}, rules [{string.Join(", ", _rules.Select(rule => rule.Text))}]");
        }
        catch (RegexMatchTimeoutException)
        {
            throw new ConfigException($"Matching {distinguishedName} against ssl.principal.mapping.rules timed out");
        }
    }

    private static Rule Parse(Match rule)
    {
        var (text, caseOption) = (rule.Groups["rule"].Value, rule.Groups["case"].Value);
        try
        {
            var pattern = new JavaRegex(rule.Groups["pattern"].Value);
            // Kafka tests the whole name and then calls replaceAll, which also replaces an empty match at the end.
            var replace = pattern.Replacer(EscapeMissingGroups(rule.Groups["to"].Value, pattern.GroupCount), replacesAll: true);
            return new Rule(text, name => pattern.Matches(name) ? JavaCase.Apply(caseOption, replace(name)) : null);
        }
        catch (FormatException e)
        {
            throw new ConfigException($"Invalid rule: `{text}` in ssl.principal.mapping.rules: {e.Message}");
        }
    }

    /// <summary>
    /// Escapes references to capture groups that the pattern lacks, so that they remain literal text, as in Kafka. Also as in Kafka, the positions of later
    /// references are not adjusted after a backslash is inserted.
    /// </summary>
    private static string EscapeMissingGroups(string replacement, int groupCount) =>
        groupCount == 0
            ? replacement
            : GroupReference()
                .Matches(replacement)
                .Where(reference => reference.Value[1] - '0' > groupCount)
                .Aggregate(replacement, (escaped, reference) => escaped.Insert(reference.Index, @"\"));

    [GeneratedRegex(@"\G\s*(?<rule>DEFAULT|RULE:(?<pattern>(\\.|[^\\/])*)/(?<to>(\\.|[^\\/])*)/(?<case>[LU]?))?\s*(,|\z)")]
    private static partial Regex RuleForm();

    [GeneratedRegex(@"\$[1-9]")]
    private static partial Regex GroupReference();

    private sealed record Rule(string Text, Func<string, string?> Apply)
    {
        public static Rule Default { get; } = new("DEFAULT", name => name);
    }
}
