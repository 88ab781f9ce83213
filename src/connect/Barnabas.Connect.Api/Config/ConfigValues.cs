namespace Barnabas.Connect.Config;

/// <summary>The parsed values of a <see cref="ConfigDef"/>, by name. Reading an undefined key is a programming error.</summary>
public sealed class ConfigValues
{
    private readonly IReadOnlyDictionary<string, object?> _values;

    internal ConfigValues(IReadOnlyDictionary<string, object?> values, IReadOnlyDictionary<string, string> originals)
    {
        _values = values;
        Originals = originals;
    }

    /// <summary>The original, unparsed settings, including unknown keys.</summary>
    public IReadOnlyDictionary<string, string> Originals { get; }

    /// <summary>Whether the key was set explicitly.</summary>
    public bool IsGiven(string name) => Originals.ContainsKey(name);

    /// <summary>Gets a string value that is required or has a default.</summary>
    public string GetString(string name) => (string)_values[name]!;

    /// <summary>Gets a string value that may be null.</summary>
    public string? FindString(string name) => (string?)_values[name];

    /// <summary>Gets a boolean value.</summary>
    public bool GetBoolean(string name) => (bool)_values[name]!;

    /// <summary>Gets a 32-bit integer value.</summary>
    public int GetInt(string name) => (int)_values[name]!;

    /// <summary>Gets a 16-bit integer value.</summary>
    public short GetShort(string name) => (short)_values[name]!;

    /// <summary>Gets a 64-bit integer value.</summary>
    public long GetLong(string name) => (long)_values[name]!;

    /// <summary>Gets a list value, or an empty list if the value is null.</summary>
    public IReadOnlyList<string> GetList(string name) => (IReadOnlyList<string>?)_values[name] ?? [];

    /// <summary>Gets a value in milliseconds as a <c>TimeSpan</c>.</summary>
    public TimeSpan GetMilliseconds(string name) =>
        TimeSpan.FromMilliseconds(Convert.ToDouble(_values[name], System.Globalization.CultureInfo.InvariantCulture));
}
