namespace Barnabas.Configuration.Validation;

/// <summary>Accepts either of two strings, ignoring case. Uses the share consumer's error message.</summary>
internal sealed class EitherValueValidator(string first, string second, string sentence) : ConfigValidator
{
    public override void EnsureValid(string name, object? value)
    {
        if (value is string text && (text.Equals(first, StringComparison.OrdinalIgnoreCase) || text.Equals(second, StringComparison.OrdinalIgnoreCase)))
            return;
        throw new ConfigException(name, value, $"Invalid value `{value ?? "null"}` for configuration {name}. {sentence}");
    }

    public override string Describe() => $"[{first}, {second}]";
}
