using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Client.Consumer;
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

    public bool Matches(ConsumeResult<byte[]?, byte[]?> record) =>
        (_key.Length == 0 || Has(record.Key, _key))
        && (
            _text.Length == 0
            || Has(record.Key, _text)
            || Has(record.Value, _text)
            || record.Headers.Any(header => header.Key.Contains(_text, StringComparison.OrdinalIgnoreCase) || Has(header.Value?.ToArray(), _text))
        )
        && (_path is null || HasPath(record.Value));

    private static bool Has(byte[]? bytes, string text) =>
        bytes is not null
        && (PayloadFormatter.TextOf(bytes) ?? PayloadFormatter.Of(bytes, PayloadFormatter.MaxListLength).Text).Contains(
            text,
            StringComparison.OrdinalIgnoreCase
        );

    private bool HasPath(byte[]? value)
    {
        if (value is null)
            return false;
        try
        {
            var node = JsonNode.Parse(value);
            return _path!.Evaluate(_isComparison ? new JsonArray(node) : node).Matches.Count > 0;
        }
        catch (JsonException)
        {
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
