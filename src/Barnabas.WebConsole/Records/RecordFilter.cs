using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Client.Consumer;
using Json.Path;

namespace Barnabas.WebConsole.Records;

/// <summary>Which records are looked for. Immutable.</summary>
internal sealed class RecordFilter
{
    private readonly string _text;
    private readonly string _key;
    private readonly JsonPath? _path;
    private readonly bool _isComparison;

    /// <param name="text">What key, value or a header has to hold, whatever its case; empty for anything.</param>
    /// <param name="key">What the key has to hold, whatever its case; empty for anything.</param>
    /// <param name="path">What there has to be in a value that is JSON: a path ($.order.id), or a comparison ($.price > 5); empty for anything.</param>
    /// <exception cref="FormatException">The path is none.</exception>
    public RecordFilter(string text, string key, string path)
    {
        (_text, _key) = (text, key);
        if (path.Length == 0) return;
        // Without the $ it is meant all the same.
        path = path[0] is '$' or '@' ? path : path[0] is '.' or '[' ? "$" + path : "$." + path;
        if (path[0] == '$' && JsonPath.TryParse(path, out _path)) return;
        // RFC 9535 compares the members of something: here of a list with the value alone in it.
        _isComparison = true;
        if (!JsonPath.TryParse($"$[?{Comparison(path)}]", out _path))
            throw new FormatException($"{path} is no JSON path; write it as $.order.id, $.price > 5 or $.items[0].name == 'tea'");
    }

    public bool Matches(ConsumeResult<byte[]?, byte[]?> record) =>
        (_key.Length == 0 || Has(record.Key, _key))
        && (_text.Length == 0 || Has(record.Key, _text) || Has(record.Value, _text)
        || record.Headers.Any(header => header.Key.Contains(_text, StringComparison.OrdinalIgnoreCase) || Has(header.Value?.ToArray(), _text)))
        && (_path is null || HasPath(record.Value));

    private static bool Has(byte[]? bytes, string text) =>
        bytes is not null && (Contents.TextOf(bytes) ?? Contents.Of(bytes, Contents.InList).Text).Contains(text, StringComparison.OrdinalIgnoreCase);

    private bool HasPath(byte[]? value)
    {
        if (value is null) return false;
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

    // $ is the value, which RFC 9535 calls @ there; and = is typed for ==.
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
                if (letter == '\\' && at + 1 < text.Length) comparison.Append(text[++at]);
                else if (letter == quote) quote = '\0';
                continue;
            }
            if (letter is '"' or '\'') quote = letter;
            var isAlone = letter == '=' && (at == 0 || text[at - 1] is not ('=' or '!' or '<' or '>')) && (at + 1 == text.Length || text[at + 1] != '=');
            comparison.Append(letter == '$' ? "@" : isAlone ? "==" : letter);
        }
        return comparison.ToString();
    }
}
