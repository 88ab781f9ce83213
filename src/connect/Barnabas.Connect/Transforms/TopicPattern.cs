using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.JavaText;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Transforms;

/// <summary>A regular expression for an entire name, and its replacement, both in Java's syntax.</summary>
internal sealed class TopicPattern
{
    private readonly Regex _pattern;
    private readonly string _replacement;

    /// <exception cref="ConfigException">The expression or the replacement is invalid.</exception>
    public TopicPattern(ConfigValues values, string patternKey, string replacementKey)
    {
        var pattern = JavaRegex.OfSetting(patternKey, values.GetString(patternKey));
        var replacement = values.GetString(replacementKey);
        try
        {
            (_pattern, _replacement) = (pattern.Whole, pattern.TranslateReplacement(replacement));
        }
        catch (FormatException)
        {
            throw new ConfigException(
                replacementKey,
                replacement,
                "$ must be followed by the number of a group in regex, or by its name in braces; write \\$ and \\\\ for the literal characters"
            );
        }
    }

    /// <summary>Returns the new name, or null if the name does not match.</summary>
    public string? Replace(string name) => _pattern.Match(name) is { Success: true } match ? match.Result(_replacement) : null;
}
