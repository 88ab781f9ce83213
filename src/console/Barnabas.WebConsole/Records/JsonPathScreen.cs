using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Schemas.JsonPaths;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Excludes the values that certainly do not match a JSONPath, without building their tree. It understands tests of named members that are joined by
/// <c>&amp;&amp;</c> and <c>||</c>, and strings that a match must contain. Every other case is left to <see cref="JsonPathFilter"/>. Immutable.
/// </summary>
internal sealed partial class JsonPathScreen
{
    private const string Members = @"\$(?:\.(?<name>[\p{L}_][\p{L}0-9_]*)|\['(?<name>[^'\\]*)'\])+";
    private const string Text = """(?:'(?<text>[^'\\]*)'|"(?<text>[^"\\]*)")""";

    private readonly byte[][] _required = [];
    private readonly Term[][] _alternatives = [];

    /// <param name="path">A valid path.</param>
    public JsonPathScreen(string path)
    {
        var expression = JsonPathText.ToExpression(path);
        var syntax = Literal().Replace(expression, "''");
        if (syntax.Replace("number(", "", StringComparison.Ordinal).AsSpan().IndexOfAny("!|(,") < 0)
            _required = [.. Equality().Matches(expression).Where(one => one.Groups["text"].Success).Select(one => Encode(one.Groups["text"].Value))];
        // A literal that contains an operator is split too, and its parts are then not terms.
        var alternatives = expression.Split("||").Select(all => all.Split("&&").Select(term => TermSyntax().Match(term)).ToList()).ToList();
        if (alternatives.TrueForAll(all => all.TrueForAll(term => term.Success)))
            _alternatives = [.. alternatives.Select(all => all.Select(term => new Term(term.Groups)).ToArray())];
    }

    public bool Excludes(ReadOnlySpan<byte> json)
    {
        foreach (var text in _required)
        {
            if (json.IndexOf(text) < 0 && !json.Contains((byte)'\\'))
                return true;
        }
        try
        {
            foreach (var terms in _alternatives)
            {
                var isExcluded = false;
                foreach (var term in terms)
                    isExcluded = isExcluded || term.IsFalse(json);
                if (!isExcluded)
                    return false;
            }
            return _alternatives.Length > 0;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The text is not JSON, or has a lone surrogate.
            return false;
        }
    }

    private static byte[] Encode(string text) => Encoding.UTF8.GetBytes(text);

    [GeneratedRegex(JsonPathText.Quoted)]
    private static partial Regex Literal();

    [GeneratedRegex(@"==\s*" + Text + "|" + JsonPathText.Quoted)]
    private static partial Regex Equality();

    [GeneratedRegex(
        @"\A\s*(?:number\("
            + Members
            + @"\)\s*(?<operator>[=!]=|[<>]=?)\s*(?<number>-?[0-9]{1,19}(?:\.[0-9]{1,9})?)|"
            + Members
            + @"(?:\s*(?<operator>[=!]=)\s*(?:(?<word>true|false)|"
            + Text
            + @"))?)\s*\z"
    )]
    private static partial Regex TermSyntax();

    private sealed class Term(GroupCollection groups)
    {
        private readonly byte[][] _names = [.. groups["name"].Captures.Select(name => Encode(name.Value))];
        private readonly string _operator = groups["operator"].Value;
        private readonly decimal? _number = groups["number"].Success ? decimal.Parse(groups["number"].Value, CultureInfo.InvariantCulture) : null;
        private readonly byte[] _text = Encode(groups["text"].Value);
        private readonly JsonTokenType _type = groups["word"].Value switch
        {
            "true" => JsonTokenType.True,
            "false" => JsonTokenType.False,
            _ => JsonTokenType.String,
        };

        public bool IsFalse(ReadOnlySpan<byte> json)
        {
            // The filter skips a byte order mark.
            if (json is [0xEF, ..])
                return false;
            foreach (var name in _names)
                json = FindMember(json, name);
            if (json.IsEmpty || _operator.Length == 0)
                return json.IsEmpty && _operator != "!=";
            var value = new Utf8JsonReader(json);
            value.Read();
            if (_number is not { } number)
                return (value.TokenType == _type && (_type != JsonTokenType.String || value.ValueTextEquals(_text))) == (_operator == "!=");
            return value.TokenType == JsonTokenType.Number
                && value.TryGetDecimal(out var found)
                && !(
                    _operator switch
                    {
                        "==" => found == number,
                        "!=" => found != number,
                        "<" => found < number,
                        "<=" => found <= number,
                        ">" => found > number,
                        _ => found >= number,
                    }
                );
        }

        // Returns the value of the last member with the name, or nothing.
        private static ReadOnlySpan<byte> FindMember(ReadOnlySpan<byte> json, byte[] name)
        {
            ReadOnlySpan<byte> found = [];
            if (json.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..])
                return found;
            // Without escapes, the reader can stop at the last place that has the name.
            var last = json.Contains((byte)'\\') ? json.Length : json.LastIndexOf(name);
            var reader = new Utf8JsonReader(json, SearchableJson.AnyDepth);
            reader.Read();
            while (reader.BytesConsumed <= last && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var isWanted = reader.ValueTextEquals(name);
                reader.Read();
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                if (isWanted)
                    found = json[start..(int)reader.BytesConsumed];
            }
            return found;
        }
    }
}
