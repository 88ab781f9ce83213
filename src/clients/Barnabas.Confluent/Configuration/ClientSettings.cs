#nullable enable
using System.Globalization;

namespace Confluent.Kafka;

/// <summary>A client's validated configuration, keyed by librdkafka property names and including defaults.</summary>
internal sealed partial class ClientSettings
{
    private static int s_clients;
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    /// <summary>Checks a configuration.</summary>
    /// <param name="kind"><c>producer</c> or <c>consumer</c>; an admin client counts as a producer.</param>
    /// <param name="config">The application's properties.</param>
    /// <exception cref="InvalidOperationException">There is no such property.</exception>
    /// <exception cref="ArgumentException">A value is invalid or unsupported.</exception>
    public ClientSettings(string kind, IEnumerable<KeyValuePair<string, string>> config)
    {
        Kind = kind;
        var idle = new List<string>();
        foreach (var (name, value) in config)
        {
            if (value is null)
                throw new ArgumentNullException(nameof(config), $"Configuration property \"{name}\" is null.");
            var property = PropertyTable.Find(name) ?? throw new InvalidOperationException($"No such configuration property: \"{name}\"");
            if (value.Length > 0 || property.Values != "text")
                property.Check(value);
            if (property.Clients != '*' && property.Clients != char.ToUpperInvariant(kind[0]))
            {
                Warnings.Add($"Configuration property {name} does not apply to a {kind} and is ignored");
                continue;
            }
            if (property.Effect == PropertyEffect.Refused && !property.IsDefault(value))
                throw new ArgumentException($"Configuration property \"{name}\" is not supported by Barnabas.Confluent. {property.Sentence}");
            if (property.Effect == PropertyEffect.None && !property.IsDefault(value))
                idle.Add(name);
            _values[property.Name] = value;
        }
        if (idle.Count > 0)
            Warnings.Add($"Configuration properties without effect: {string.Join(", ", idle)}");
        Name = string.Create(CultureInfo.InvariantCulture, $"{this["client.id"]}#{kind}-{Interlocked.Increment(ref s_clients)}");
    }

    public string Kind { get; }

    /// <summary>The client's name in log messages.</summary>
    public string Name { get; }

    /// <summary>The configuration warnings to log at startup.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The value of a property, or null if it is empty.</summary>
    public string? this[string name]
    {
        get
        {
            var text = _values.TryGetValue(name, out var value) ? value : Default(name);
            return text.Length == 0 ? null : text;
        }
    }

    /// <summary>Whether the application set the property explicitly.</summary>
    public bool IsSet(string name) => _values.ContainsKey(name);

    public bool Is(string name) => string.Equals(this[name], "true", StringComparison.OrdinalIgnoreCase);

    public int Int(string name) => int.Parse(this[name]!, CultureInfo.InvariantCulture);

    public TimeSpan Time(string name) => TimeSpan.FromMilliseconds(double.Parse(this[name]!, CultureInfo.InvariantCulture));

    private static string Default(string name) =>
        (PropertyTable.Find(name) ?? throw new ArgumentException($"properties.txt has no {name}", nameof(name))).Default;
}
