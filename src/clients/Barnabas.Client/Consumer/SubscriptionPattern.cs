using System.Text.RegularExpressions;

namespace Barnabas.Client.Consumer;

/// <summary>
/// A regular expression that the coordinator matches against all topics the consumer may describe; needs <see cref="GroupProtocol.Consumer"/> (KIP-848).
/// </summary>
/// <param name="Pattern">In the syntax of RE2, matched against whole names.</param>
public sealed record SubscriptionPattern(string Pattern)
{
    /// <inheritdoc/>
    public override string ToString() => Pattern;

    /// <summary>Returns the equivalent .NET expression, or null if the pattern is invalid or uses syntax whose meaning may differ from RE2's.</summary>
    internal Regex? ToRegex()
    {
        var plain = Pattern.Replace(@"\.", ".", StringComparison.Ordinal).Replace(@"\d", "0", StringComparison.Ordinal);
        if (plain.AsSpan().ContainsAny('\\', ':') || plain.Contains("-[", StringComparison.Ordinal))
            return null;
        try
        {
            return new Regex($"^(?:{Pattern})$", RegexOptions.CultureInvariant);
        }
        catch (ArgumentException)
        {
            // The coordinator validates the pattern.
            return null;
        }
    }
}
