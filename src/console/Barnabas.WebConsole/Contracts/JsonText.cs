using System.Globalization;
using System.Text;

namespace Barnabas.WebConsole.Contracts;

/// <summary>
/// Reformats valid JSON for reading. Unlike a round trip through System.Text.Json, it accepts escaped lone surrogates and does not escape emoji.
/// </summary>
internal static class JsonText
{
    private const int MaxIndent = 32;
    private const int EscapeLength = 6;

    public static string Format(string json, bool isIndented)
    {
        var text = new StringBuilder(json.Length);
        var (depth, previous) = (0, '\0');
        for (var at = 0; at < json.Length; at++)
        {
            var token = json[at];
            if (char.IsWhiteSpace(token))
                continue;
            var (hasOpened, closes) = (previous is '{' or '[', token is '}' or ']');
            depth += (hasOpened ? 1 : 0) - (closes ? 1 : 0);
            if (isIndented && (previous == ',' || hasOpened != closes))
                text.Append('\n').Append(' ', 2 * Math.Clamp(depth, 0, MaxIndent));
            else if (isIndented && previous == ':')
                text.Append(' ');
            text.Append(previous = token);
            if (token == '"')
                at = CopyString(json, at + 1, text);
        }
        return text.ToString();
    }

    /// <returns>The index of the closing quote.</returns>
    private static int CopyString(string json, int at, StringBuilder text)
    {
        while (at < json.Length && json[at] != '"')
        {
            if (json[at] != '\\' || at + 1 == json.Length)
            {
                text.Append(json[at++]);
            }
            else if (ReadVisible(json, at) is { } rune)
            {
                text.Append(rune.ToString());
                at += EscapeLength * rune.Utf16SequenceLength;
            }
            else
            {
                text.Append(json, at, 2);
                at += 2;
            }
        }
        text.Append('"');
        return at;
    }

    private static Rune? ReadVisible(string json, int at)
    {
        var first = ReadEscape(json, at);
        if (first is '"' or '\\' || !(Rune.TryCreate(first, out var rune) || Rune.TryCreate(first, ReadEscape(json, at + EscapeLength), out rune)))
            return null;
        return Rune.IsControl(rune) || Rune.IsSeparator(rune) || Rune.GetUnicodeCategory(rune) == UnicodeCategory.Format ? null : rune;
    }

    private static char ReadEscape(string json, int at) =>
        json.AsSpan(at) is ['\\', 'u', _, _, _, _, ..] rest && ushort.TryParse(rest[2..EscapeLength], NumberStyles.HexNumber, null, out var code)
            ? (char)code
            : '\0';
}
