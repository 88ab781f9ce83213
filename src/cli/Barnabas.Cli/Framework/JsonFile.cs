using System.Text.Json;
using Barnabas.Server;

namespace Barnabas.Cli.Framework;

/// <summary>
/// A value in a JSON input file. As in Kafka's tools, numbers must be unquoted and field names must match exactly. Error messages include the file, the field
/// and the value.
/// </summary>
internal readonly struct JsonFile
{
    private readonly string _file;
    private readonly string _name;
    private readonly JsonElement _element;

    private JsonFile(string file, string name, JsonElement element)
    {
        _file = file;
        _name = name;
        _element = element;
    }

    /// <summary>Reads a file, whose outermost value has to be an object.</summary>
    /// <exception cref="VerbException">The file does not exist or is not valid JSON. Syntax errors include the line number.</exception>
    public static JsonFile Read(string path)
    {
        var text = TextFile.Read(path);
        if (string.IsNullOrWhiteSpace(text))
            throw new VerbException($"{path} is empty");
        try
        {
            using var document = JsonDocument.Parse(text);
            return new JsonFile(path, "", document.RootElement.Clone()).Required(JsonValueKind.Object, "an object in braces");
        }
        catch (JsonException error)
        {
            var reason = error.Message;
            if (reason.IndexOf(" LineNumber:", StringComparison.Ordinal) is >= 0 and var end)
                reason = reason[..end];
            reason = reason.Replace(" which is not supported in this mode. Change the reader options", "", StringComparison.Ordinal);
            var hint = LookalikeCharacters.HasQuoteOrBlank(text.Split('\n')[error.LineNumber ?? 0])
                ? " The line has typographic quotes, or nonstandard whitespace."
                : "";
            throw new VerbException($"{path} is not valid JSON, line {error.LineNumber + 1}: {reason}{hint}");
        }
    }

    /// <summary>The elements of a list.</summary>
    public IEnumerable<JsonFile> Items
    {
        get
        {
            var (file, name) = (_file, _name);
            return Required(JsonValueKind.Array, "a list in square brackets")
                ._element.EnumerateArray()
                .Select((item, at) => new JsonFile(file, $"{name}[{at}]", item));
        }
    }

    public string Text => Required(JsonValueKind.String, "a quoted string")._element.GetString()!;

    public int Int => _element.ValueKind == JsonValueKind.Number && _element.TryGetInt32(out var value) ? value : throw Mismatch("an unquoted integer");

    public long Long => _element.ValueKind == JsonValueKind.Number && _element.TryGetInt64(out var value) ? value : throw Mismatch("an unquoted integer");

    /// <summary>A field of an object.</summary>
    /// <exception cref="VerbException">The field does not exist.</exception>
    public JsonFile this[string field] =>
        Find(field)
        ?? throw new VerbException(
            $"{_file}: {(_name.Length == 0 ? "the root object" : _name)} has no field "
                + $"\"{field}\"{(Similar(field) is { } similar ? $" (found \"{similar}\"; field names are case-sensitive)" : "")}"
        );

    /// <summary>Returns a field of an object, or null if it does not exist.</summary>
    public JsonFile? Find(string field) =>
        Required(JsonValueKind.Object, "an object in braces")._element.TryGetProperty(field, out var value)
            ? new JsonFile(_file, _name.Length == 0 ? field : $"{_name}.{field}", value)
            : null;

    /// <summary>Throws if the file declares a format version other than 1.</summary>
    public void RequireVersion1()
    {
        if (Find("version")?.Int is { } version and not 1)
            throw new VerbException($"Not supported version field value {version}");
    }

    /// <summary>Creates an exception that shows the expected type and the actual value.</summary>
    public VerbException Mismatch(string expected) =>
        new($"{_file}: {(_name.Length == 0 ? "the root value" : _name)} must be {expected}, but is {_element.GetRawText().ReplaceLineEndings(" ")}");

    private JsonFile Required(JsonValueKind kind, string expected) => _element.ValueKind == kind ? this : throw Mismatch(expected);

    private string? Similar(string field) =>
        _element.EnumerateObject().Select(other => other.Name).FirstOrDefault(other => string.Equals(other.Trim(), field, StringComparison.OrdinalIgnoreCase));
}
