using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Transforms;

/// <summary>Renames the topic if its entire name matches a pattern.</summary>
public sealed class RegexRouter : ITransformation
{
    private static readonly ConfigDef Definition = new ConfigDef()
        .Define(
            new("regex", ConfigType.String)
            {
                Validator = new JavaPatternValidator(),
                Importance = ConfigImportance.High,
                Documentation = "The regular expression that the entire topic name must match.",
            }
        )
        .Define(
            new("replacement", ConfigType.String)
            {
                Importance = ConfigImportance.High,
                Documentation = "The new topic name. $1 refers to the first capture group.",
            }
        );

    private Regex _pattern = new("");
    private string _replacement = "";

    /// <inheritdoc/>
    public ConfigDef Config => Definition;

    /// <inheritdoc/>
    public void Configure(IReadOnlyDictionary<string, string> configs)
    {
        var values = Definition.Parse(configs);
        _pattern = JavaPatternValidator.Whole(values.GetString("regex"));
        _replacement = JavaReplacement(values.GetString("replacement"), _pattern);
    }

    /// <inheritdoc/>
    public ConnectRecord? Apply(ConnectRecord record) =>
        _pattern.Match(record.Topic) is { Success: true } match ? record with { Topic = match.Result(_replacement) } : record;

    // Translates a Java replacement string. Java escapes with a backslash, and reads $12 as group 1 followed by "2" if there is no group 12. .NET needs ${1}
    // for that, and gives $& and similar sequences a special meaning.
    private static string JavaReplacement(string text, Regex pattern)
    {
        var groups = pattern.GetGroupNames();
        return Regex.Replace(text, @"\\(?<sign>.?)|\$\{(?<name>.*?)\}|\$(?<digits>\d*)", part =>
        {
            if (part.Value[0] == '\\')
                return part.Length == 2 ? part.Groups["sign"].Value.Replace("$", "$$", StringComparison.Ordinal) : throw Invalid(text);
            var digits = part.Groups["digits"].Value;
            var name = part.Groups["name"].Success
                ? part.Groups["name"].Value
                : Enumerable.Range(1, digits.Length).Select(length => digits[..length]).LastOrDefault(number => groups.Contains(number), "");
            return groups.Contains(name) ? $"${{{name}}}{digits[Math.Min(name.Length, digits.Length)..]}" : throw Invalid(text);
        });
    }

    private static ConfigException Invalid(string text) =>
        new(
            "replacement",
            text,
            "$ must be followed by the number of a group in regex, or by its name in braces; write \\$ and \\\\ for the literal characters"
        );
}
