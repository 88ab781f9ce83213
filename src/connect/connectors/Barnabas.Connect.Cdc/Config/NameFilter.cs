using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.JavaText;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Cdc.Config;

/// <summary>A comma-separated list of regular expressions that match whole names in any case.</summary>
internal sealed partial class NameFilter
{
    private readonly string[] _expressions;
    private readonly Regex[] _patterns;
    private readonly bool _excludes;

    /// <exception cref="ConfigException">An expression is invalid.</exception>
    public NameFilter(string key, string list, bool excludes = false)
    {
        _expressions = [.. Separator().Split(list).Select(text => text.Trim().Replace(@"\,", ",", StringComparison.Ordinal)).Where(text => text.Length > 0)];
        _patterns = Array.ConvertAll(_expressions, expression => JavaRegex.OfSetting(key, expression, ignoresCase: true).Whole);
        _excludes = excludes;
    }

    public bool IsEmpty => _patterns.Length == 0;

    /// <summary>Reads the keys <c>PREFIX.include.list</c> and <c>PREFIX.exclude.list</c>.</summary>
    /// <exception cref="ConfigException">Both are set, or an expression is invalid.</exception>
    public static NameFilter Of(ConfigValues values, string prefix)
    {
        var (includeKey, excludeKey) = (prefix + ".include.list", prefix + ".exclude.list");
        var (included, excluded) = (values.GetString(includeKey), values.GetString(excludeKey));
        if (included.Length > 0 && excluded.Length > 0)
            throw new ConfigException(excludeKey, excluded, $"It cannot be combined with {includeKey}");
        return excluded.Length > 0 ? new(excludeKey, excluded, excludes: true) : new(includeKey, included);
    }

    /// <summary>Whether an expression matches the name.</summary>
    public bool Matches(string name) => Array.Exists(_patterns, pattern => pattern.IsMatch(name));

    /// <summary>Whether the name passes the filter. An empty filter accepts every name.</summary>
    public bool Accepts(string name) => IsEmpty || Matches(name) != _excludes;

    /// <summary>Whether an object with several names passes the filter. A match of any name counts.</summary>
    public bool Accepts(string[] names) => IsEmpty || Array.Exists(names, Matches) != _excludes;

    /// <summary>Returns the expressions that match none of the names.</summary>
    public IEnumerable<string> FindUnmatched(List<string> names) => _expressions.Where((_, index) => !names.Exists(_patterns[index].IsMatch));

    // A comma that is escaped or inside a quantifier belongs to its expression.
    [GeneratedRegex(@"(?<!\\),(?!\d*\})")]
    private static partial Regex Separator();
}
