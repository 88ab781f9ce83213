using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Barnabas.WebConsole.Contracts;

/// <summary>Converts a connector configuration to and from the text that users edit. Input is never dropped silently.</summary>
internal static class ConnectorText
{
    /// <summary>Whether a property is unchanged after it is written and parsed as a <c>name=value</c> line.</summary>
    public static bool FitsLine(string key, string? value) =>
        value is not null
        && key is [not '#', ..]
        && !key.Contains('=', StringComparison.Ordinal)
        && key == key.Trim()
        && value == value.Trim()
        && !(key + value).Any(char.IsControl);

    /// <exception cref="FormatException">A line is not a property, or repeats a key.</exception>
    public static Dictionary<string, string?> ParseLines(string text, bool isKorean)
    {
        var config = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Where(line => line[0] != '#'))
        {
            if (line.Split('=', 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } key, var value])
                throw Invalid("Use the JSON editor for multi-line values. This line is not name=value:", line, isKorean);
            Add(config, key, value, isKorean);
        }
        return config;
    }

    /// <exception cref="FormatException">The key already has another value.</exception>
    public static void Add(Dictionary<string, string?> config, string key, string? value, bool isKorean)
    {
        if (!config.TryAdd(key, value) && config[key] != value)
            throw Invalid("This property has two different values:", key, isKorean);
    }

    public static string ToJson(IReadOnlyDictionary<string, string?> config)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            foreach (var (key, value) in config.OrderBy(pair => pair.Key != "name").ThenBy(pair => pair.Key, StringComparer.Ordinal))
                json.WriteString(key, value);
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(buffer.ToArray());
    }

    /// <summary>Parses a flat configuration, or the REST API's object with <c>name</c> and <c>config</c>.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static Dictionary<string, string?> ParseJson(string text, bool isKorean)
    {
        try
        {
            using var document = JsonDocument.Parse(text, new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip });
            if (document.RootElement.ValueKind != JsonValueKind.Object)
                throw new FormatException(Wording.Of("The configuration must be a JSON object.", isKorean));
            var members = document.RootElement.EnumerateObject().ToList();
            if (members.Exists(IsConfig))
                members = [.. members.SelectMany(Unwrap)];
            var config = new Dictionary<string, string?>(StringComparer.Ordinal);
            foreach (var member in members)
                Add(config, member.Name, ValueOf(member), isKorean);
            return config;
        }
        catch (JsonException error)
        {
            throw Invalid("Invalid JSON in line:", $"{error.LineNumber + 1}", isKorean);
        }
        catch (Exception error) when (error is InvalidOperationException or ArgumentException)
        {
            throw new FormatException(Wording.Of("The JSON contains invalid Unicode.", isKorean), error);
        }

        static bool IsConfig(JsonProperty member) => member is { Name: "config", Value.ValueKind: JsonValueKind.Object };

        IEnumerable<JsonProperty> Unwrap(JsonProperty member) =>
            member.Name switch
            {
                "name" => [member],
                // The response to GET /connectors/NAME also has these read-only members.
                "tasks" or "type" => [],
                _ => IsConfig(member)
                    ? member.Value.EnumerateObject().ToList()
                    : throw Invalid("This member is not supported outside config:", member.Name, isKorean),
            };

        string? ValueOf(JsonProperty member) =>
            member.Value.ValueKind switch
            {
                JsonValueKind.Object or JsonValueKind.Array => throw Invalid("This property must be a string, a number or a Boolean:", member.Name, isKorean),
                JsonValueKind.String or JsonValueKind.Null => member.Value.GetString(),
                _ => member.Value.GetRawText(),
            };
    }

    private static FormatException Invalid(string reason, string subject, bool isKorean) => new($"{Wording.Of(reason, isKorean)} {subject}");
}
