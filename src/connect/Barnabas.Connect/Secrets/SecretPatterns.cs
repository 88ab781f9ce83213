using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Security;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Secrets;

/// <summary>Recognizes secrets in a configuration, and the forms in which error messages quote them.</summary>
internal static partial class SecretPatterns
{
    /// <summary>
    /// The minimum length of a value that is masked. Shorter values, such as <c>1</c> or <c>all</c>, are masked only in password settings: they occur in most
    /// messages.
    /// </summary>
    public const int MinLength = 4;

    private const int MinPartLength = 6;
    private const int MaxParts = 1000;
    private const int MaxSearchedLength = 4096;
    private const int MaxNameLength = 32;
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    /// <summary>Whether a setting holds a secret, judged by its type or, for settings without a definition, by its name.</summary>
    public static bool IsPassword(string name, ConfigDef? definition) => definition?.Find(name)?.Type == ConfigType.Password || SecretText.IsPasswordKey(name);

    /// <summary>The values of password settings, and credentials inside other values.</summary>
    /// <remarks>The other parts of a JAAS entry are user names and paths, which error messages need.</remarks>
    public static IEnumerable<Secret> Passwords(IReadOnlyDictionary<string, string> configs, ConfigDef? definition) =>
        from pair in configs
        from text in IsPassword(pair.Key, definition) ? EmbeddedCredentials(pair.Value).Append(pair.Value) : EmbeddedCredentials(pair.Value)
        from secret in pair.Key.EndsWith("jaas.config", StringComparison.Ordinal) && text == pair.Value
            ? [new Secret(text.Trim(), ConfigValue.Hidden)]
            : QuotedForms(text, ConfigValue.Hidden, isStrict: false)
        select secret;

    /// <summary>Passwords and tokens inside a URL, a connection string or a JAAS entry.</summary>
    public static IEnumerable<string> EmbeddedCredentials(string value) =>
        value.AsSpan().IndexOfAny("=:") < 0
            ? []
            : NamedCredentials(value)
                .Select(credential => credential.Text)
                .Union(
                    value.Length > MaxSearchedLength
                        ? []
                        : SecretText.FindCredentials(value, isMessage: true).Select(range => value[range]).Where(text => !IsOrdinaryValue(text))
                )
                .Where(text => text.Length >= MinLength);

    /// <summary>The credentials that stored offsets refer to by name. The pattern is part of that format, so it must not change.</summary>
    public static IEnumerable<(string Name, string Text)> NamedCredentials(string value) =>
        from match in Credential().Matches(value).Take(MaxParts)
        let secret = match.Groups["secret"]
        where secret.Length >= MinLength
        select (match.Value.EndsWith('@') ? "userinfo" : LastName().Match(value, secret.Index).Value, secret.Value);

    /// <summary>The query parameters of a URL. Any of them can be a credential, such as <c>appid</c>.</summary>
    public static IEnumerable<(string Name, string Text)> QueryParameters(string value) =>
        QueryParameter().Matches(value).Take(MaxParts).Select(match => (match.Groups["name"].Value, match.Groups["value"].Value));

    /// <summary>Whether a range of a text is a credential of a URL, a connection string or a JAAS entry.</summary>
    public static bool IsCredentialAt(string text, int start, int length) =>
        Credential()
            .Matches(text)
            .Select(match => match.Groups["secret"])
            .Any(secret => secret.Index == start && (secret.Length == length || (secret.Length > length && text[start + length] == '@')));

    /// <summary>Whether a setting holds a user name, judged by its name.</summary>
    public static bool IsUser(string name) =>
        name.EndsWith("user", StringComparison.OrdinalIgnoreCase) || name.EndsWith("username", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a text could be a number, a date or a name such as that of a table.</summary>
    public static bool IsOrdinaryValue(string text) => text.Length <= MaxNameLength && (!text.Any(char.IsLetter) || Identifier().IsMatch(text));

    /// <summary>The configuration's logins as HTTP Basic authentication encodes them. A server may quote the header in an error response.</summary>
    public static IEnumerable<Secret> BasicCredentials(IReadOnlyDictionary<string, string> configs, ConfigDef? definition)
    {
        var users = configs.Where(pair => IsUser(pair.Key) || pair.Key.EndsWith("client.id", StringComparison.Ordinal)).Select(pair => pair.Value.Trim());
        var passwords = configs.Where(pair => IsPassword(pair.Key, definition)).Select(pair => pair.Value.Trim()).Where(text => text.Length > 0).ToList();
        var logins = users
            .Append("")
            .SelectMany(user =>
                passwords.SelectMany(password => (string[])[$"{user}:{password}", $"{Uri.EscapeDataString(user)}:{Uri.EscapeDataString(password)}"])
            );
        var userInfos = configs.Values.SelectMany(value => UserInfo().Matches(value)).Select(match => Uri.UnescapeDataString(match.Value));
        return userInfos
            .Concat(
                configs.Where(pair => pair.Key.EndsWith("user.info", StringComparison.Ordinal) && pair.Value.Contains(':')).Select(pair => pair.Value.Trim())
            )
            .Concat(logins)
            .Take(MaxParts)
            .Select(login => new Secret(Convert.ToBase64String(Encoding.UTF8.GetBytes(login)), ConfigValue.Hidden) { MayBeTruncated = true });
    }

    /// <summary>
    /// Returns the forms in which a message may quote a secret: verbatim, trimmed, URL-encoded, URL-decoded, or in part, such as one list element or a URL
    /// path.
    /// </summary>
    /// <param name="text">The secret.</param>
    /// <param name="replacement">The text to show instead.</param>
    /// <param name="isStrict">Whether to include parts that are short or could be ordinary words.</param>
    public static IEnumerable<Secret> QuotedForms(string text, string replacement, bool isStrict)
    {
        var trimmed = text.Trim();
        if (trimmed.Length == 0)
            return [];
        string[] forms = [trimmed, Uri.EscapeDataString(trimmed), Uri.UnescapeDataString(trimmed)];
        var parts = Part()
            .Matches(trimmed)
            .Select(match => match.Groups["part"].Value)
            .Where(part => isStrict || (part.Length >= MinPartLength && !Secret.IsOrdinaryWord(part)))
            .Take(MaxParts);
        return forms
            .Select(form => new Secret(form, replacement) { MayBeTruncated = true })
            .Concat(parts.Select(part => new Secret(part, replacement) { IsWord = true, MayBeTruncated = true }));
    }

    [GeneratedRegex(
        """
            ://[^:/@\s]{0,256}:(?<secret>[^\s,]{1,512})@                    # scheme://user:password@host
            | ://(?<secret>[^:/@\s]{16,512})@                               # scheme://token@host
            | jdbc:oracle:\w{1,16}:[^/@\s]{1,256}/(?<secret>\S{1,512})@     # jdbc:oracle:thin:user/password@host
            | (pass|pwd|secret|token|(?<!ssl)key|sig|auth|credential)\w{0,20}(\s?=|"\s?:)\s?
              ("(?<secret>(\\.|[^"\\]){1,4096})" | '(?<secret>[^']{1,4096})' | \{(?<secret>[^}]{1,4096})\} | (?<secret>[^\s&;"]+))
            """,
        Options | RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Credential();

    [GeneratedRegex(@"[?&](?<name>[\w.-]{1,64})=(?<value>[^\s&#]+)", Options)]
    private static partial Regex QueryParameter();

    [GeneratedRegex(@"[\w.-]+", Options | RegexOptions.RightToLeft)]
    private static partial Regex LastName();

    [GeneratedRegex(@"^(\p{L}*\d*[_.$])*\p{L}*\d*$", Options)]
    private static partial Regex Identifier();

    [GeneratedRegex(@"(?<=://)[^:/@\s]{0,256}:[^/\s]{1,512}(?=@)", Options)]
    private static partial Regex UserInfo();

    // The first alternatives skip URL schemes, and the names of parameters and headers.
    [GeneratedRegex("""jdbc:\w+: | [\w.-]{1,40}(://|:\s|=(?=[^=\s])) | (?<part>[^\s/:;,&?=@|"'\#()\[\]{}]+)""", Options | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Part();
}
