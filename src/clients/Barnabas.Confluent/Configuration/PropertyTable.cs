#nullable enable
using System.Collections.Frozen;
using System.Globalization;

namespace Confluent.Kafka;

/// <summary>The support status of a property.</summary>
internal enum PropertyEffect
{
    /// <summary>The property is supported.</summary>
    Heeded,

    /// <summary>The property is ignored.</summary>
    None,

    /// <summary>Only the default value is accepted.</summary>
    Refused,
}

/// <summary>A librdkafka property, as defined in <c>properties.txt</c>.</summary>
/// <param name="Name">The canonical name, even for an alias.</param>
/// <param name="Clients">C for consumers, P for producers, * for all.</param>
/// <param name="Values">A range, the allowed texts, or <c>text</c>.</param>
/// <param name="Default">Its default; empty for none.</param>
/// <param name="Effect">The support status.</param>
/// <param name="Sentence">The description, including the reason if the property is unsupported.</param>
internal sealed record Property(string Name, char Clients, string Values, string Default, PropertyEffect Effect, string Sentence)
{
    /// <summary>Validates a value.</summary>
    /// <exception cref="ArgumentException">The value is invalid.</exception>
    public void Check(string text)
    {
        if (Values == "text")
            return;
        var choices = Values.Split(", ");
        var range = choices[0].Split("..");
        if (range.Length == 2 && double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number))
        {
            if (number < double.Parse(range[0], CultureInfo.InvariantCulture) || number > double.Parse(range[1], CultureInfo.InvariantCulture))
                throw new ArgumentException($"Configuration property \"{Name}\" value {text} is outside allowed range {choices[0]}");
        }
        else if (!choices.Skip(range.Length - 1).Contains(text, StringComparer.OrdinalIgnoreCase))
        {
            throw new ArgumentException($"Invalid value \"{text}\" for configuration property \"{Name}\": expected {Values}");
        }
    }

    public bool IsDefault(string text) => text.Length == 0 || text.Equals(Default, StringComparison.OrdinalIgnoreCase);
}

/// <summary>librdkafka's properties by their names and aliases.</summary>
internal static class PropertyTable
{
    private static readonly FrozenDictionary<string, Property> Properties = Read();

    public static Property? Find(string name) => Properties.GetValueOrDefault(name);

    private static FrozenDictionary<string, Property> Read()
    {
        using var reader = new StreamReader(typeof(PropertyTable).Assembly.GetManifestResourceStream("properties.txt")!);
        var properties = new Dictionary<string, Property>(StringComparer.Ordinal);
        var aliases = new List<(string Alias, string Name)>();
        while (reader.ReadLine() is { } line)
        {
            if (line.StartsWith('#'))
                continue;
            var columns = Array.ConvertAll(line.Split('|'), column => column.Trim());
            if (columns.Length == 3)
            {
                aliases.Add((columns[0], columns[2]["= ".Length..]));
                continue;
            }
            var effect = columns[4][0] switch
            {
                '+' => PropertyEffect.Heeded,
                '-' => PropertyEffect.None,
                _ => PropertyEffect.Refused,
            };
            properties[columns[0]] = new Property(columns[0], columns[1][0], columns[2], columns[3], effect, columns[4]["+ ".Length..]);
        }
        foreach (var (alias, name) in aliases)
            properties[alias] = properties[name];
        return properties.ToFrozenDictionary(StringComparer.Ordinal);
    }
}
