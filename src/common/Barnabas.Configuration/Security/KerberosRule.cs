using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Configuration.JavaText;

namespace Barnabas.Configuration.Security;

/// <summary>
/// One rule of <c>sasl.kerberos.principal.to.local.rules</c>: <c>DEFAULT</c>, or <c>RULE:[n:format](regexp)s/pattern/replacement/g/L</c>. Immutable.
/// </summary>
internal sealed partial class KerberosRule
{
    private readonly string _text;
    private readonly bool _isDefault;
    private readonly int _components;
    private readonly string _format;
    private readonly JavaRegex? _match;
    private readonly Func<string, string>? _substitute;
    private readonly string _case;

    /// <exception cref="ConfigException">The rule is malformed.</exception>
    public KerberosRule(string text)
    {
        var match = Form().Match(text);
        if (!match.Success)
            throw new ConfigException($"Invalid rule: {text}");
        if (match.Length != text.Length)
            throw new ConfigException($"Invalid rule: `{text}`, unmatched substring: `{text[match.Length..]}`");
        _text = text;
        _isDefault = match.Groups["default"].Success;
        _components = int.TryParse(match.Groups["n"].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : 0;
        _format = match.Groups["format"].Value;
        _case = match.Groups["case"].Value;
        try
        {
            if (match.Groups["match"].Success)
                _match = new JavaRegex(match.Groups["match"].Value);
            if (match.Groups["from"].Success)
                _substitute = new JavaRegex(match.Groups["from"].Value).Replacer(match.Groups["to"].Value, replacesAll: match.Groups["repeat"].Success);
        }
        catch (FormatException e)
        {
            throw new ConfigException($"Invalid rule: `{text}` in sasl.kerberos.principal.to.local.rules: {e.Message}");
        }
    }

    /// <summary>Maps a principal to a short name.</summary>
    /// <param name="name">The principal; one without host has one component.</param>
    /// <param name="defaultRealm">The realm that the DEFAULT rule matches.</param>
    /// <returns>The short name, or null if the rule does not match.</returns>
    /// <exception cref="ConfigException">The result is not a simple name, or the rule refers to a missing component.</exception>
    public string? Apply(KerberosName name, string defaultRealm)
    {
        string[] parts = name.Host is null ? [name.Realm ?? "", name.Service] : [name.Realm ?? "", name.Service, name.Host];
        var result =
            _isDefault ? (parts[0] == defaultRealm ? name.Service : null)
            : parts.Length - 1 == _components ? Transform(parts)
            : null;
        if (result is null)
            return null;
        if (result.AsSpan().IndexOfAny('/', '@') >= 0)
            throw new ConfigException($"Non-simple name {result} after auth_to_local rule {_text}");
        return JavaCase.Apply(_case, result);
    }

    private string? Transform(string[] parts)
    {
        var name = Part()
            .Replace(_format, part =>
                int.TryParse(part.Groups[1].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < parts.Length
                    ? parts[number]
                    : throw new ConfigException($"index {part.Groups[1].Value} from {_format} is outside of the valid range 0 to {parts.Length - 1}")
            );
        if (_match is not null && !_match.Matches(name))
            return null;
        return _substitute is null ? name : _substitute(name);
    }

    [GeneratedRegex(
        @"\A(?:(?<default>DEFAULT)|RULE:\[(?<n>\d*):(?<format>[^\]]*)\](?:\((?<match>[^)]*)\))?(?:s/(?<from>[^/]*)/(?<to>[^/]*)/(?<repeat>g)?)?/?(?<case>L|U)?)"
    )]
    private static partial Regex Form();

    [GeneratedRegex(@"\$(\d*)")]
    private static partial Regex Part();
}
