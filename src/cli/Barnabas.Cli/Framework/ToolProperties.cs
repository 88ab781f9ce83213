namespace Barnabas.Cli.Framework;

/// <summary>Properties for line readers and record formatters. Tracks which ones are read, because an unused property is usually a typo.</summary>
internal sealed class ToolProperties(IReadOnlyDictionary<string, string> properties)
{
    private readonly HashSet<string> _accessed = new(StringComparer.Ordinal);

    /// <summary>A warning that lists the unused properties, or null if all were read.</summary>
    public string? Warning
    {
        get
        {
            var unread = properties.Keys.Where(name => !_accessed.Contains(name)).Order(StringComparer.Ordinal).ToList();
            return unread.Count == 0
                ? null
                : $"Ignoring unknown properties: {string.Join(", ", unread)}. Supported properties: "
                    + $"{string.Join(", ", _accessed.Order(StringComparer.Ordinal))}.";
        }
    }

    public string? Text(string name)
    {
        _accessed.Add(name);
        return properties.GetValueOrDefault(name);
    }

    /// <summary>Reads all properties whose names match.</summary>
    public Dictionary<string, string> Where(Func<string, bool> matches) => properties.Keys.Where(matches).ToDictionary(name => name, name => Text(name)!);

    /// <exception cref="VerbException">It is neither true nor false.</exception>
    public bool Flag(string name, bool otherwise)
    {
        if (Text(name) is not { } text)
            return otherwise;
        return bool.TryParse(text, out var value) ? value : throw new VerbException($"{name} must be true or false, but is '{text}'");
    }
}
