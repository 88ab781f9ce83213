namespace Barnabas.Configuration.Validation;

/// <summary>Validates an offset reset strategy: a strategy name, or <c>by_duration:</c> followed by an ISO 8601 duration (KIP-1106).</summary>
internal sealed class OffsetResetValidator(bool allowsNone) : ConfigValidator
{
    public override void EnsureValid(string name, object? value)
    {
        var text = value as string;
        if (
            text is not null
            && (
                text.ToUpperInvariant() is "EARLIEST" or "LATEST"
                || allowsNone && text.Equals("none", StringComparison.OrdinalIgnoreCase)
                || IsoDuration.OfResetStrategy(text) is not null
            )
        )
            return;
        var words = allowsNone ? "either 'earliest', 'latest', 'none' or" : "either 'earliest', 'latest' or";
        throw new ConfigException(
            name,
            value,
            $"Invalid value `{text ?? "null"}` for configuration {name}. The value must be {words} of the format 'by_duration:<PnDTnHnMn.nS.>'."
        );
    }

    public override string Describe() => $"[latest, earliest, {(allowsNone ? "none, " : "")}by_duration:PnDTnHnMn.nS]";
}
