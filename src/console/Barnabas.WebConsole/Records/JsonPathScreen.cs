using System.Buffers.Text;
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
            // A string has an invalid escape or a lone surrogate.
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

    // It does not validate, because text that is not JSON matches no path.
    private sealed class Term(GroupCollection groups)
    {
        private readonly byte[][] _names = [.. groups["name"].Captures.Select(name => Encode(name.Value))];
        private readonly decimal? _number = groups["number"].Success ? decimal.Parse(groups["number"].Value, CultureInfo.InvariantCulture) : null;
        private readonly byte[]? _text = groups["text"].Success ? Encode(groups["text"].Value) : null;
        private readonly byte[] _word = Encode(groups["word"].Value);
        private readonly bool _isNegated = groups["operator"].Value == "!=";
        private readonly (bool Less, bool Equal, bool Greater) _accepts = groups["operator"].Value switch
        {
            "!=" => (true, false, true),
            var other => (other.Contains('<'), other.Contains('='), other.Contains('>')),
        };

        public bool IsFalse(ReadOnlySpan<byte> json)
        {
            // The filter skips a byte order mark.
            if (json is [0xEF, ..])
                return false;
            json = SkipSpace(json);
            foreach (var name in _names)
                json = FindMember(json, name);
            if (json.IsEmpty)
                return !_isNegated;
            if (_number is not { } number)
                return (_text is null ? json.StartsWith(_word) : json[0] == '"' && HasText(json[..MeasureString(json)], _text)) == _isNegated;
            return Utf8Parser.TryParse(json, out decimal found, out _)
                && !(
                    decimal.Compare(found, number) switch
                    {
                        < 0 => _accepts.Less,
                        0 => _accepts.Equal,
                        _ => _accepts.Greater,
                    }
                );
        }

        // Takes the text from the start of a value. Returns it from the value of that object's last member with the name, or nothing.
        private static ReadOnlySpan<byte> FindMember(ReadOnlySpan<byte> json, ReadOnlySpan<byte> name)
        {
            ReadOnlySpan<byte> found = [];
            if (json is not [(byte)'{', ..])
                return found;
            // Without escapes, no member after the last occurrence of the name can have it.
            var end = json.Contains((byte)'\\') ? json.Length : json.LastIndexOf(name);
            for (var (at, depth) = (1, 1); at < end && depth > 0; at++)
            {
                if (json[at] == '"')
                {
                    var quoted = json.Slice(at, MeasureString(json[at..]));
                    at += quoted.Length - 1;
                    if (depth == 1 && SkipSpace(json[(at + 1)..]) is [(byte)':', .. var value] && HasText(quoted, name))
                        found = SkipSpace(value);
                }
                else if (json[at] is (byte)'{' or (byte)'[')
                    depth++;
                else if (json[at] is (byte)'}' or (byte)']')
                    depth--;
            }
            return found;
        }

        // Returns the length of the string that starts the text, with its quotes.
        private static int MeasureString(ReadOnlySpan<byte> json)
        {
            for (var at = 1; at < json.Length && json[at..].IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var next; at += next + 2)
            {
                if (json[at + next] == '"')
                    return at + next + 1;
            }
            return json.Length;
        }

        // Escapes only make a string longer than its text.
        private static bool HasText(ReadOnlySpan<byte> quoted, ReadOnlySpan<byte> text) =>
            quoted.Length == text.Length + 2 ? quoted[1..^1].SequenceEqual(text) : quoted.Length > text.Length + 2 && HasEscapedText(quoted, text);

        private static bool HasEscapedText(ReadOnlySpan<byte> quoted, ReadOnlySpan<byte> text)
        {
            if (!quoted.Contains((byte)'\\'))
                return false;
            var reader = new Utf8JsonReader(quoted);
            return reader.Read() && reader.ValueTextEquals(text);
        }

        private static ReadOnlySpan<byte> SkipSpace(ReadOnlySpan<byte> json)
        {
            while (json is [<= (byte)' ', ..])
                json = json[1..];
            return json;
        }
    }
}
