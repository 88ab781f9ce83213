using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Finds a user's text in payloads, ignoring case and the way in which JSON escapes it. Immutable.</summary>
internal sealed partial class TextMatcher
{
    private const int StackChars = 512;
    private const int EscapeLength = 6;

    private readonly SearchValues<string> _text;
    private readonly bool _isAscii;
    private readonly bool _isIndented;
    private readonly string? _hex;

    // The longest run of letters and digits in the text. No spelling of JSON can contain the text unless the unescaped JSON contains this.
    private readonly SearchValues<string> _word;

    public TextMatcher(string text)
    {
        (_text, _isAscii) = (Compile(text), Ascii.IsValid(text));
        // The record dialog shows indented JSON, from which users copy a member.
        _isIndented = text.Contains("\": ", StringComparison.Ordinal);
        _hex = (text is ['0', 'x', _, ..] ? text[2..] : text) is var digits && digits.All(char.IsAsciiHexDigit) ? digits : null;
        var unescaped = new char[text.Length];
        _word = Compile(Word().Matches(new string(unescaped, 0, Unescape(text, unescaped))).MaxBy(word => word.Length)?.Value ?? "");
    }

    public bool IsIn(Payload payload) =>
        IsIn(payload.Text)
        || (
            payload is { Kind: ContentKind.Binary } or { IsGuess: true }
            && (IsInUtf8(payload.Bytes) || (_hex is not null && Convert.ToHexString(payload.Bytes!).Contains(_hex, StringComparison.OrdinalIgnoreCase)))
        );

    /// <summary>Gives the result for the payload that <see cref="PayloadFormatter.Detect"/> makes of the bytes, usually without allocating it.</summary>
    public bool IsInDetected(ReadOnlySpan<byte> bytes) =>
        IsInUtf8(bytes) || ((_hex is not null || bytes.Length is 4 or 8) && !PayloadFormatter.IsText(bytes) && IsIn(PayloadFormatter.Detect(bytes.ToArray())));

    public bool IsInUtf8(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty || (!_isAscii && Ascii.IsValid(bytes) && !bytes.Contains((byte)'\\')))
            return false;
        var rented = bytes.Length > StackChars ? ArrayPool<char>.Shared.Rent(bytes.Length) : null;
        var chars = rented ?? stackalloc char[bytes.Length];
        var isFound = IsIn(chars[..Encoding.UTF8.GetChars(bytes, chars)]);
        if (rented is not null)
            ArrayPool<char>.Shared.Return(rented);
        return isFound;
    }

    public bool IsIn(ReadOnlySpan<char> text) =>
        text.ContainsAny(_text)
        || (
            (_isIndented || text.Contains('\\'))
            && text.TrimStart() is ['{' or '[' or '"', ..]
            && HasWord(text)
            && OtherSpellings(text.ToString()).Any(spelling => spelling.AsSpan().ContainsAny(_text))
        );

    // Ignoring the case of text outside ASCII is slow, and most of it, such as Korean, has no case.
    private static SearchValues<string> Compile(string text) =>
        SearchValues.Create(
            [text],
            text.All(letter => char.IsAscii(letter) ? !char.IsLetter(letter) : char.GetUnicodeCategory(letter) == UnicodeCategory.OtherLetter)
                ? StringComparison.Ordinal
                : StringComparison.OrdinalIgnoreCase
        );

    // Replaces each \uXXXX, and drops all other backslashes, which JSON that is embedded in a string has doubled.
    private static int Unescape(ReadOnlySpan<char> text, Span<char> output)
    {
        var length = 0;
        while (text.IndexOf('\\') is >= 0 and var at)
        {
            text[..at].CopyTo(output[length..]);
            length += at;
            text = text[at..];
            if (text is [_, 'u', _, _, _, _, ..] && ushort.TryParse(text[2..EscapeLength], NumberStyles.AllowHexSpecifier, null, out var code))
            {
                output[length++] = (char)code;
                text = text[EscapeLength..];
            }
            else
                text = text[1..];
        }
        text.CopyTo(output[length..]);
        return length + text.Length;
    }

    private bool HasWord(ReadOnlySpan<char> json)
    {
        var unescaped = ArrayPool<char>.Shared.Rent(json.Length);
        var isFound = unescaped.AsSpan(0, Unescape(json, unescaped)).ContainsAny(_word);
        ArrayPool<char>.Shared.Return(unescaped);
        return isFound;
    }

    private IEnumerable<string> OtherSpellings(string json)
    {
        var formatted = JsonText.Format(json, _isIndented);
        yield return formatted;
        var unescaped = EscapedPunctuation().Replace(formatted, "$1");
        yield return unescaped;
        // Formatting keeps the escapes of quotes, spaces and invisible characters, and those of JSON that is embedded in a string.
        yield return UnicodeEscape()
            .Replace(unescaped, escape => $"{(char)int.Parse(escape.ValueSpan[2..], NumberStyles.HexNumber, CultureInfo.InvariantCulture)}");
    }

    [GeneratedRegex(@"\\u[0-9a-fA-F]{4}")]
    private static partial Regex UnicodeEscape();

    [GeneratedRegex("""\\([\\/"])""")]
    private static partial Regex EscapedPunctuation();

    [GeneratedRegex(@"[\p{L}\p{N}]+")]
    private static partial Regex Word();
}
