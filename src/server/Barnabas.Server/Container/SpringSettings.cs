using System.Text.RegularExpressions;

namespace Barnabas.Server.Container;

/// <summary>
/// A container's variables and <c>-D</c> options as a Spring Boot application reads them: case and separators do not matter, so <c>READONLY</c>,
/// <c>READ_ONLY</c> and <c>read-only</c> are one setting. Not thread-safe.
/// </summary>
internal sealed class SpringSettings
{
    private readonly List<Setting> _unused;

    public SpringSettings(ContainerSetup setup)
    {
        // System properties take precedence.
        List<Setting> options = [.. setup.Jvm.Properties.Select(one => new Setting(one.Name, one.Value))];
        var variables = setup.Variables.Select(pair => new Setting(pair.Key, pair.Value)).Where(one => !options.Exists(option => option.Key == one.Key));
        _unused = [.. options.Concat(variables).OrderBy(one => one.Name, StringComparer.Ordinal)];
    }

    /// <summary>The settings that have a value and were not consumed yet.</summary>
    public IEnumerable<Setting> Unused => _unused.Where(one => one.Value.Length > 0);

    /// <summary>The uppercase letters and digits of a name.</summary>
    public static string KeyOf(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToUpperInvariant();

    /// <summary>The spellings that the user gave a setting, as the ignore list needs them.</summary>
    public List<string> NamesOf(string name) => [.. Unused.Where(one => one.Key == KeyOf(name)).Select(one => one.Name)];

    /// <summary>Consumes a setting. Returns null if it is unset or empty.</summary>
    /// <exception cref="HostException">Two spellings of the name have different values.</exception>
    public string? Take(string name)
    {
        var key = KeyOf(name);
        var found = Remove(one => one.Key == key).FindAll(one => one.Value.Length > 0);
        return found.DistinctBy(one => one.Value).Count() > 1
            ? throw new HostException($"{string.Join(" and ", found.Select(one => one.Name))} are the same setting, but have different values")
            : found.FirstOrDefault()?.Value;
    }

    /// <exception cref="HostException">The value is not a Boolean.</exception>
    public bool? TakeBoolean(string name) =>
        Take(name)?.Trim().ToUpperInvariant() switch
        {
            null => null,
            "TRUE" or "ON" or "YES" or "1" => true,
            "FALSE" or "OFF" or "NO" or "0" => false,
            _ => throw new HostException($"{name} must be true or false"),
        };

    /// <summary>Consumes the settings whose keys match, and returns the names of those that have a value.</summary>
    public List<string> TakeNames(Regex key) => [.. Remove(one => key.IsMatch(one.Key)).Where(one => one.Value.Length > 0).Select(one => one.Name)];

    /// <summary>Consumes settings, including empty ones.</summary>
    public List<Setting> Remove(Predicate<Setting> matches)
    {
        var found = _unused.FindAll(matches);
        _unused.RemoveAll(matches);
        return found;
    }

    /// <summary>A setting with the name that the user wrote.</summary>
    internal sealed record Setting(string Name, string Value)
    {
        public string Key { get; } = KeyOf(Name);
    }
}
