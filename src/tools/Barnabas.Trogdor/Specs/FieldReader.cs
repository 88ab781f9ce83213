using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Configuration;

namespace Barnabas.Trogdor.Specs;

/// <summary>
/// Reads the fields of a JSON object with Jackson's coercions: a scalar of any type may be a string, and a single value may replace a list. A missing or null
/// field has its default. Each method throws <see cref="TrogdorException"/> with the field's name. Not thread-safe.
/// </summary>
internal sealed class FieldReader(JsonObject fields, string owner)
{
    private readonly HashSet<string> _known = new(StringComparer.Ordinal);
    private readonly List<FieldReader> _children = [];

    public JsonNode? Node(string name)
    {
        _known.Add(name);
        return fields[name];
    }

    public string Text(string name, string otherwise = "") => Node(name) is { } node ? Scalar(name, node) : otherwise;

    public string RequiredText(string name)
    {
        var text = Text(name);
        Require(text.Length > 0, $"{name} is required");
        return text;
    }

    public bool Flag(string name) => bool.TryParse(Text(name, "false"), out var flag) ? flag : throw Malformed(name, "true or false");

    public double Double(string name) =>
        double.TryParse(Text(name, "0"), CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : throw Malformed(name, "a number");

    public long Long(string name, long otherwise = 0) => Node(name) is null ? otherwise : ParseLong(name, Text(name));

    public int Int(string name, int otherwise = 0, int min = int.MinValue, int max = int.MaxValue)
    {
        var number = Long(name, otherwise);
        if (number is < int.MinValue or > int.MaxValue)
            throw Malformed(name, "a 32-bit integer");
        Require(number >= min, $"{name} must be at least {min}, but is {number}");
        Require(number <= max, $"{name} must be at most {max}, but is {number}");
        return (int)number;
    }

    public List<string> Texts(string name) => [.. Items(name).Select(item => Scalar(name, item))];

    public List<int> Ints(string name) =>
        [.. Texts(name).Select(text => int.TryParse(text, out var number) ? number : throw Malformed(name, "a list of integers"))];

    public Dictionary<string, string> Map(string name) =>
        Object(name) is { } map ? map.Names.ToDictionary(key => key, key => map.Text(key), StringComparer.Ordinal) : new(StringComparer.Ordinal);

    /// <summary>The names of all fields, for an object that is a map.</summary>
    public IEnumerable<string> Names => fields.Select(entry => entry.Key);

    public FieldReader? Object(string name) => Node(name) is { } node ? Child(name, node) : null;

    /// <summary>Reads a map whose values are objects.</summary>
    public List<KeyValuePair<string, FieldReader>> Objects(string name) =>
        Object(name) is { } map ? [.. map.Names.Select(key => KeyValuePair.Create(key, map.Child(key, map.Node(key))))] : [];

    public List<FieldReader> ObjectList(string name) => [.. Items(name).Select(item => Child(name, item))];

    /// <summary>Rejects a value that is well-formed but cannot be used.</summary>
    public void Require([DoesNotReturnIf(false)] bool condition, string problem)
    {
        if (!condition)
            throw new UnsupportedSpecException(HttpStatusCode.BadRequest, $"Invalid value in {owner}: {problem}.");
    }

    public TrogdorException Malformed(string name, string expected) => TrogdorException.BadRequest($"Invalid value in {owner}: {name} must be {expected}.");

    /// <summary>Rejects the fields that were never read, here and in nested objects.</summary>
    public void RejectUnknownFields()
    {
        if (Names.FirstOrDefault(name => !_known.Contains(name)) is { } unknown)
        {
            var hint = UnknownKeys.Nearest(unknown, _known) is { } near ? $"Did you mean \"{near}\"?" : $"Known fields: {string.Join(", ", _known)}.";
            throw TrogdorException.BadRequest($"Unrecognized field \"{unknown}\" in {owner}. {hint}");
        }

        _children.ForEach(child => child.RejectUnknownFields());
    }

    private List<JsonNode?> Items(string name) =>
        Node(name) switch
        {
            null => [],
            JsonArray items => [.. items],
            var single => [single],
        };

    private string Scalar(string name, JsonNode? node) => node is JsonValue value ? value.ToString() : throw Malformed(name, "a string or a number");

    // Jackson also accepts 1e6 and 10.0 as integers.
    private long ParseLong(string name, string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && number is >= long.MinValue and <= long.MaxValue
            ? (long)number
            : throw Malformed(name, "a 64-bit integer");

    private FieldReader Child(string name, JsonNode? node)
    {
        var child = new FieldReader(node as JsonObject ?? throw Malformed(name, "an object"), $"{name} of {owner}");
        _children.Add(child);
        return child;
    }
}
