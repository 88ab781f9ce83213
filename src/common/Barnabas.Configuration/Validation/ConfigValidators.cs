namespace Barnabas.Configuration.Validation;

/// <summary>Standard validators for config definitions that are built in code.</summary>
public static class ConfigValidators
{
    /// <summary>Accepts one of the given strings.</summary>
    public static ConfigValidator OneOf(params IReadOnlyList<string> words) => new OneOfValidator(words, ignoreCase: false);

    /// <summary>Accepts one of the given strings, ignoring case.</summary>
    public static ConfigValidator OneOfIgnoringCase(params IReadOnlyList<string> words) => new OneOfValidator(words, ignoreCase: true);

    /// <summary>Accepts a number greater than or equal to <paramref name="minimum"/>.</summary>
    public static ConfigValidator AtLeast(string minimum) => new RangeValidator(minimum, null);

    /// <summary>Accepts a number in an inclusive range.</summary>
    public static ConfigValidator Between(string minimum, string maximum) => new RangeValidator(minimum, maximum);

    /// <summary>Accepts a non-null, non-empty string.</summary>
    public static ConfigValidator NonEmptyText { get; } = new TextValidator(allowsNull: false, allowsEmpty: false);
}
