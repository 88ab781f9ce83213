using System.Globalization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>A parsed URL query string. Immutable.</summary>
internal sealed class Query
{
    private readonly ILookup<string, string> _values;

    public Query(string text) =>
        _values = text.Split('&')
            .Select(pair => pair.Split('=', 2))
            .Where(pair => pair.Length == 2)
            .ToLookup(pair => pair[0], pair => Uri.UnescapeDataString(pair[1].Replace('+', ' ')), StringComparer.Ordinal);

    /// <summary>Gets a parameter, or an empty string if it is missing.</summary>
    public string this[string name] => _values[name].FirstOrDefault("");

    /// <summary>Gets a parameter as a non-negative integer, or null if it is missing.</summary>
    /// <exception cref="FormatException">The value is not a non-negative integer.</exception>
    public long? Number(string name) =>
        this[name] is not { Length: > 0 } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw new FormatException($"{name} must be a non-negative integer, not {text}");
}
