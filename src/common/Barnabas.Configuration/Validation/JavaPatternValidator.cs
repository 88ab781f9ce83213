using System.Text.RegularExpressions;
using Barnabas.Configuration.JavaText;

namespace Barnabas.Configuration.Validation;

/// <summary>Validates and compiles Java regular expressions, with a match timeout.</summary>
public sealed class JavaPatternValidator : ConfigValidator
{
    /// <inheritdoc/>
    public override void EnsureValid(string name, object? value)
    {
        var pattern = (string?)value ?? throw new ConfigException(name, null, "entry must be non null");
        // Most connectors set no pattern, so avoid loading the regex library.
        if (pattern.Length > 0)
            EnsureCompiles(name, pattern);
    }

    /// <inheritdoc/>
    public override string Describe() => "valid regex";

    /// <summary>Compiles a pattern that must match the entire input, like Java's <c>matches</c>.</summary>
    /// <exception cref="FormatException">The pattern is invalid.</exception>
    public static Regex Whole(string pattern) => new JavaRegex(pattern).Whole;

    /// <summary>Compiles a pattern that must match the entire input, like Java's <c>matches</c>.</summary>
    /// <param name="name">The configuration key, for error messages.</param>
    /// <param name="pattern">The pattern.</param>
    /// <exception cref="ConfigException">The pattern is invalid.</exception>
    public static Regex Whole(string name, string pattern) => JavaRegex.OfSetting(name, pattern).Whole;

    // A separate method, so that the regex library is loaded only if needed.
    private static void EnsureCompiles(string name, string pattern) => _ = Whole(name, pattern);
}
