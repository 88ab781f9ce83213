using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Configuration.Security;

/// <summary>Recognizes secrets by the name of their key, and credentials inside URLs, connection strings, JAAS entries, headers and JSON.</summary>
public static partial class SecretText
{
    /// <summary>The replacement for a secret. Kafka prints password values the same way.</summary>
    public const string Mask = "[hidden]";

    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;
    private const int TimeoutMs = 5_000;

    /// <summary>Whether a value contains <see cref="Mask"/>.</summary>
    public static bool IsMasked(string value) => value.Contains(Mask, StringComparison.Ordinal);

    /// <summary>Whether a key's value is certain to be a secret, so that it can be masked wherever it appears.</summary>
    public static bool IsPasswordKey(string key) => PasswordName().IsMatch(key);

    /// <summary>Whether a key's value could be a secret, and must not be displayed.</summary>
    public static bool IsSecretKey(string key) =>
        IsPasswordKey(key) || AlwaysSecretKey().IsMatch(key) || (SecretKey().IsMatch(key) && !DescriptiveSuffix().IsMatch(key));

    /// <summary>Whether a value contains a config provider variable, such as <c>${file:/path:key}</c>.</summary>
    public static bool HasVariable(string value) => Variable().IsMatch(value);

    /// <summary>Finds everything in a value except its variables and the white space around them.</summary>
    public static List<Range> FindLiterals(string value) => [.. Exclude(value, [0..value.Length]).Where(range => !value.AsSpan(range).IsWhiteSpace())];

    /// <summary>Finds the credentials inside a text, in order and without overlaps. Variables are not credentials.</summary>
    /// <param name="text">A configuration value or a message.</param>
    /// <param name="isMessage">Whether white space terminates an unquoted credential, so that the rest of a sentence stays readable.</param>
    public static List<Range> FindCredentials(string text, bool isMessage)
    {
        // A variable's own text, as in ${file:/run/secret:password}, must not look like an assignment.
        var plain = Variable().Replace(text, variable => new string('x', variable.Length));
        var found = UrlCredential().Matches(plain).Select(match => match.Groups["secret"]).Select(group => group.Index..(group.Index + group.Length)).ToList();
        var end = 0;
        foreach (Match name in Assignment().Matches(plain))
        {
            if (name.Index < end)
                continue;
            found.Add(ValueAfter(plain, name, isMessage));
            end = found[^1].End.Value;
        }
        return Exclude(text, found);
    }

    /// <summary>
    /// Finds the credentials inside a setting, and the parts of an HTTP request that could be one. An API can give its key any name, so these are all query
    /// values that are not known to be harmless, and the random tokens in a URL or a body.
    /// </summary>
    public static List<Range> FindPossibleCredentials(string key, string value)
    {
        var plain = Variable().Replace(value, variable => new string('x', variable.Length));
        var isPartOfRequest = key.EndsWith("parameters", StringComparison.Ordinal) || key.EndsWith("body", StringComparison.Ordinal);
        var start =
            isPartOfRequest ? 0
            : HttpScheme().Match(plain) is { Success: true } url ? url.Index
            : plain.Length;
        var values = QueryParameter().Matches(plain, start).Where(pair => !HarmlessParameter().IsMatch(pair.Value)).Select(pair => pair.Groups["value"]);
        var tokens = HostOrToken().Matches(plain, start).Select(match => match.Groups["token"]).Where(token => MixedDigits().IsMatch(token.Value));
        return Exclude(value, [.. FindCredentials(value, isMessage: false), .. values.Concat(tokens).Select(part => part.Index..(part.Index + part.Length))]);
    }

    /// <summary>Replaces the given ranges of a text with <see cref="Mask"/>.</summary>
    public static string Hide(string text, IEnumerable<Range> ranges)
    {
        var (masked, next) = (new StringBuilder(), 0);
        foreach (var range in ranges)
        {
            masked.Append(text, next, range.Start.Value - next).Append(Mask);
            next = range.End.Value;
        }
        return masked.Append(text, next, text.Length - next).ToString();
    }

    private static Range ValueAfter(string text, Match name, bool isMessage)
    {
        var start = name.Index + name.Length;
        if (Quoted().Match(text, start) is { Success: true } quoted)
            return (start + 1)..(start + quoted.Length - 1);
        var before = name.Index;
        while (before > 0 && (char.IsAsciiLetterOrDigit(text[before - 1]) || text[before - 1] is '_' or '-' or '.'))
            before--;
        // The separator in front of the name also terminates the value; the other separators may be part of a password.
        var separator =
            before == 0
                ? ""
                : text[before - 1] switch
                {
                    '?' or '&' => "&",
                    ';' => ";",
                    _ => "",
                };
        var length = text.AsSpan(start).IndexOfAny(separator + (isMessage ? "\r\n\t " : "\r\n"));
        return start..(length < 0 ? text.Length : start + length);
    }

    // Merges the ranges and removes the variables from them.
    private static List<Range> Exclude(string text, List<Range> ranges)
    {
        if (ranges.Count == 0)
            return ranges;
        var isHidden = new bool[text.Length + 1];
        foreach (var range in ranges)
            isHidden.AsSpan(range).Fill(true);
        foreach (var variable in Variable().EnumerateMatches(text))
            isHidden.AsSpan(variable.Index, variable.Length).Clear();
        var merged = new List<Range>();
        for (var start = Array.IndexOf(isHidden, true); start >= 0; start = Array.IndexOf(isHidden, true, merged[^1].End.Value))
            merged.Add(start..Array.IndexOf(isHidden, false, start));
        return merged;
    }

    [GeneratedRegex(@"\$\{[\w.-]+:[^{}]*\}", Options, TimeoutMs)]
    private static partial Regex Variable();

    [GeneratedRegex(
        @"(password|passwd|pwd|passphrase|secret|token|credentials?|jaas\.config|user\.info|(api|access|secret|private|keystore)[._-]?key)$",
        Options
    )]
    private static partial Regex PasswordName();

    [GeneratedRegex(@"webhook|jaas\.config|http.*headers?[._](?!separator$)", Options, TimeoutMs)]
    private static partial Regex AlwaysSecretKey();

    [GeneratedRegex(
        @"passw(or)?d|passphrase|passcode|pwd|secret|token|credential|jaas|keyfile|(api|access|private)[._-]?key|user[._-]?info|authorization|cookie|license"
            + @"|connection[._-]?string|[._-]keys?$|[a-z](?-i:Key)$|(^|[._-])(pass|pw|pin|auth|sas|headers?)$",
        Options,
        TimeoutMs
    )]
    private static partial Regex SecretKey();

    // These keys describe a secret, or the place that it comes from, without containing it.
    [GeneratedRegex(@"[._-](url|uri|endpoint|class|type|location|path|ms|seconds|enabled?|source|provider|separator|name|mode)$", Options, TimeoutMs)]
    private static partial Regex DescriptiveSuffix();

    // Passwords are often not percent-encoded, so one extends to the last @. The lookahead skips host:port/path?user=name@domain.
    // The webhooks of Slack, Discord, Teams and Telegram have their secret in the path.
    [GeneratedRegex(
        @"://[^\s/:?;]*:(?!\d+[/?;,][^@\r\n]*=)(?<secret>((?!://)\S)+|(?!\d)((?!://)[^\r\n])+)@|://(?<secret>[^\s/:?;@]+)@(?![^\s/@]*@)"
            + @"|\bjdbc:oracle:\w+:[^\s/@]+/(?<secret>""[^""]*""|\S+)@"
            + @"|(/services/T\w+/B\w+/|/api/webhooks/\d+/|/IncomingWebhook/|/bot\d+:)(?<secret>[\w-]+)",
        Options,
        TimeoutMs
    )]
    private static partial Regex UrlCredential();

    [GeneratedRegex(
        @"(passw(or)?d\d?|passphrase|pwd|secret|token|credentials?|signature|authorization|cookie"
            + @"|(api|access|private|account|secret|shared|subscription|auth)[._-]?key|(?<=[?&;])(key|sig|pass|auth|code))"
            + @"[""']?[ \t]*[=:][ \t]*((bearer|basic|token) +)?",
        Options,
        TimeoutMs
    )]
    private static partial Regex Assignment();

    [GeneratedRegex("(http|ws)s?://", Options, TimeoutMs)]
    private static partial Regex HttpScheme();

    [GeneratedRegex(@"(?<=^|[?&])[^\s=?&]+=(?<value>[^\s&]+)", Options, TimeoutMs)]
    private static partial Regex QueryParameter();

    // The common options of APIs, and short numbers, dates, Booleans and the placeholders of URL templates.
    [GeneratedRegex(
        @"^((format|units?|lang(uage)?|locale|sort|order|fields|limit|time_?zone)=|[^=]+=(-?\d{1,5}(\.\d+)?|\d{4}-\d\d-[\dTZ:.+-]+|true|false|\$?\{\w+\})$)",
        Options,
        TimeoutMs
    )]
    private static partial Regex HarmlessParameter();

    // The first alternative skips a host, because cloud providers generate such names.
    [GeneratedRegex(@"(?<=://|@)(?>[\w.:-]+)(?![^\s/]*@)|(?<token>[\w-]{16,})", Options, TimeoutMs)]
    private static partial Regex HostOrToken();

    [GeneratedRegex(@"[a-z]\d+[a-z]|\d[a-z]+\d", Options, TimeoutMs)]
    private static partial Regex MixedDigits();

    [GeneratedRegex(@"\G(""(\\.|[^""\\])*""|'(\\.|''|[^'\\])*'|\{(\}\}|[^}])*\})", Options | RegexOptions.Singleline, TimeoutMs)]
    private static partial Regex Quoted();
}
