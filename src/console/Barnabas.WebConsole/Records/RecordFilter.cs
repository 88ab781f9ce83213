using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.WebConsole.Contracts;
using Json.Path;

namespace Barnabas.WebConsole.Records;

/// <summary>The filter of a record search. Immutable.</summary>
internal sealed class RecordFilter
{
    private readonly string _text;
    private readonly string _key;
    private readonly JsonPath? _path;
    private readonly bool _isComparison;

    /// <param name="text">Case-insensitive text that the key, the value or a header must contain. Empty matches everything.</param>
    /// <param name="key">Case-insensitive text that the key must contain. Empty matches everything.</param>
    /// <param name="path">A JSONPath ($.order.id) or comparison ($.price > 5) that a JSON value must match. Empty matches everything.</param>
    /// <exception cref="FormatException">The path is invalid.</exception>
    public RecordFilter(string text, string key, string path)
    {
        (_text, _key) = (text, key);
        if (path.Length == 0)
            return;
        // The leading $ is optional.
        path =
            path[0] is '$' or '@' ? path
            : path[0] is '.' or '[' ? "$" + path
            : "$." + path;
        if (path[0] == '$' && JsonPath.TryParse(path, out _path))
            return;
        // RFC 9535 filters select the children of a node, so the value is wrapped in a one-element array.
        _isComparison = true;
        if (!JsonPath.TryParse($"$[?{Comparison(path)}]", out _path))
            throw new FormatException($"Invalid JSONPath: {path}. Examples: $.order.id, $.price > 5, $.items[0].name == 'tea'");
    }

    public bool Matches(DecodedRecord record) =>
        (_key.Length == 0 || Has(record.Key, _key))
        && (
            _text.Length == 0
            || Has(record.Key, _text)
            || Has(record.Value, _text)
            || record.Headers.Any(header => header.Name.Contains(_text, StringComparison.OrdinalIgnoreCase) || Has(header.Value, _text))
        )
        && (_path is null || HasPath(record.Value));

    private static bool Has(Payload payload, string text)
    {
        return Contains(payload.Text)
            || payload switch
            {
                { Kind: ContentKind.Json } => payload.Text.Contains("\\u", StringComparison.Ordinal) && Contains(JsonText.Format(payload.Text, false)),
                { Kind: ContentKind.Binary } or { IsGuess: true } => Contains(Encoding.UTF8.GetString(payload.Bytes!)) || HasHex(payload.Bytes!, text),
                _ => false,
            };

        bool Contains(string candidate) => candidate.Contains(text, StringComparison.OrdinalIgnoreCase);
    }

    private static bool HasHex(byte[] bytes, string text)
    {
        var digits = text is ['0', 'x', _, ..] ? text[2..] : text;
        return digits.All(char.IsAsciiHexDigit) && Convert.ToHexString(bytes).Contains(digits, StringComparison.OrdinalIgnoreCase);
    }

    // JsonNode.Parse fails on a repeated member. Here the last one wins, as in most parsers.
    private static JsonNode? ToNode(JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Array)
            return new JsonArray(element.EnumerateArray().Select(ToNode).ToArray());
        if (element.ValueKind != JsonValueKind.Object)
            return JsonValue.Create(element);
        var members = new JsonObject();
        foreach (var member in element.EnumerateObject())
            members[member.Name] = ToNode(member.Value);
        return members;
    }

    private bool HasPath(Payload value)
    {
        if (value.Text.Length == 0 || value.IsGuess)
            return false;
        try
        {
            using var json = JsonDocument.Parse(value.Text);
            var node = ToNode(json.RootElement);
            return _path!.Evaluate(_isComparison ? new JsonArray(node) : node).Matches.Count > 0;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException or ArithmeticException or ArgumentException)
        {
            // The value is not JSON, or the path compares invalid Unicode or a number that is out of range.
            return false;
        }
    }

    // Translates $ to @, which is the current node in an RFC 9535 filter, and = to ==.
    private static string Comparison(string text)
    {
        var comparison = new StringBuilder();
        var quote = '\0';
        for (var at = 0; at < text.Length; at++)
        {
            var letter = text[at];
            if (quote != '\0')
            {
                comparison.Append(letter);
                if (letter == '\\' && at + 1 < text.Length)
                    comparison.Append(text[++at]);
                else if (letter == quote)
                    quote = '\0';
                continue;
            }
            if (letter is '"' or '\'')
                quote = letter;
            var isAlone = letter == '=' && (at == 0 || text[at - 1] is not ('=' or '!' or '<' or '>')) && (at + 1 == text.Length || text[at + 1] != '=');
            comparison.Append(
                letter == '$' ? "@"
                : isAlone ? "=="
                : letter
            );
        }
        return comparison.ToString();
    }
}
