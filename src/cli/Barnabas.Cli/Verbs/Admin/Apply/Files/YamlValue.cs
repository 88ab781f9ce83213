using System.Globalization;
using Barnabas.Configuration;

namespace Barnabas.Cli.Verbs.Admin.Apply.Files;

/// <summary>
/// A scalar, list or mapping with its origin. A scalar is the text as typed, so <c>no</c> and <c>010</c> are not converted. The accessors throw a
/// <see cref="DefinitionException"/> that does not quote the value, which may be a secret.
/// </summary>
internal sealed record YamlValue(Place Place)
{
    public string? Scalar { get; init; }

    public bool IsQuoted { get; init; }

    public List<YamlValue>? Sequence { get; init; }

    public OrderedDictionary<string, YamlValue>? Mapping { get; init; }

    public bool IsNull => this is { IsQuoted: false, Scalar: "" or "~" or "null" or "Null" or "NULL" };

    /// <summary>Whether this is the keyword that removes a setting.</summary>
    public bool IsDefault => !IsQuoted && Scalar == "default";

    public string Text =>
        IsNull
            ? throw Place.Error("The value is missing. Write \"\" for empty text.")
            : Scalar ?? throw Place.Error("Expected one value. Separate several by commas, and quote a value that starts with [ or {.");

    public string Name => Text is { Length: > 0 } name ? name : throw Place.Error("The name is empty.");

    public List<YamlValue> Items => IsNull ? [] : Sequence ?? throw Place.Error("Expected a list, whose items start with a dash.");

    /// <summary>The items of a list that is not empty, or the value itself.</summary>
    public List<YamlValue> OneOrMore => Sequence is [] ? throw Place.Error("The list is empty.") : Sequence ?? [this];

    public OrderedDictionary<string, YamlValue> Members =>
        IsNull ? [] : Mapping ?? throw Place.Error("Expected indented lines of the form NAME: VALUE, with a space after the colon and without dashes.");

    public YamlValue? this[string key] => Members.GetValueOrDefault(key);

    public YamlValue Required(string key) => this[key] ?? throw Place.Error($"The key {key} is missing.");

    /// <summary>Rejects all other keys.</summary>
    public YamlValue Allowing(params IReadOnlyList<string> keys)
    {
        foreach (var (key, value) in Members)
        {
            if (!keys.Contains(key))
                throw value.UnknownKey(key, keys);
        }
        return this;
    }

    public DefinitionException UnknownKey(string key, IReadOnlyList<string> known) =>
        Place.Error(
            UnknownKeys.Nearest(key, known) is { } meant ? $"Unknown key. Did you mean {meant}?" : $"Unknown key. Expected {string.Join(", ", known)}."
        );

    public Located<int> ToInt(int min, int max = int.MaxValue) =>
        int.TryParse(Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? new(number, Place)
            : throw Place.Error($"Expected a whole number from {min} to {max}.");

    /// <summary>Returns the choice that equals the text, ignoring case.</summary>
    public string OneOf(params IReadOnlyList<string> choices) =>
        choices.FirstOrDefault(choice => choice.Equals(Text, StringComparison.OrdinalIgnoreCase))
        ?? throw Place.Error($"Expected one of {string.Join(", ", choices)}.");
}
