using System.Text.RegularExpressions;
using System.Xml;
using Barnabas.Connect.Errors;

namespace Barnabas.Connect.Storage.Settings;

/// <summary>The properties of Hadoop's and Hive's XML configuration files.</summary>
internal sealed partial class HadoopConfiguration(IReadOnlyDictionary<string, string> properties)
{
    private const int MaxSubstitutions = 20;
    private const int MaxCharacters = 16 << 20;

    /// <summary>Reads those of the files that exist, later ones taking precedence. Without a directory, the result is empty.</summary>
    /// <exception cref="ConnectException">The directory has none of the files, or one cannot be read.</exception>
    public static HadoopConfiguration Read(string? directory, params string[] names)
    {
        var paths = directory is null ? [] : names.Select(name => Path.Combine(directory, name)).Where(File.Exists).ToList();
        if (directory is not null && paths.Count == 0)
            throw new ConnectException($"The directory {directory} has no readable {string.Join(" or ", names)} on this worker.");
        var properties = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var path in paths)
        {
            try
            {
                ReadFile(path, properties);
            }
            catch (Exception error) when (error is XmlException or IOException or UnauthorizedAccessException)
            {
                throw new ConnectException($"Failed to read {path}: {error.Message}", error);
            }
        }
        return new(properties);
    }

    /// <summary>Returns a value in which references to other properties are replaced; null if it is unset or empty.</summary>
    public string? Find(string name)
    {
        var value = properties.GetValueOrDefault(name, "");
        for (var round = 0; round < MaxSubstitutions && Variable().Match(value) is { Success: true } match; round++)
            value = value[..match.Index] + properties.GetValueOrDefault(match.Groups[1].Value, match.Value) + value[(match.Index + match.Length)..];
        return value.Length > 0 ? value : null;
    }

    public string[] FindList(string name) => Find(name)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static void ReadFile(string path, Dictionary<string, string> properties)
    {
        using var file = File.OpenRead(path);
        using var xml = XmlReader.Create(file, new() { DtdProcessing = DtdProcessing.Ignore, MaxCharactersInDocument = MaxCharacters });
        var (element, name, value) = ("", "", "");
        while (xml.Read())
        {
            switch (xml.NodeType)
            {
                case XmlNodeType.Element:
                    element = xml.LocalName;
                    break;
                case XmlNodeType.Text or XmlNodeType.CDATA:
                    (name, value) = (element == "name" ? name + xml.Value : name, element == "value" ? value + xml.Value : value);
                    break;
                case XmlNodeType.EndElement when xml.LocalName == "property":
                    properties[name.Trim()] = value.Trim();
                    (name, value) = ("", "");
                    break;
            }
        }
    }

    [GeneratedRegex(@"\$\{([^}$]+)\}")]
    private static partial Regex Variable();
}
