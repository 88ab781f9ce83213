using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Barnabas.Schemas.Protobuf;

/// <summary>The escape sequences of string literals.</summary>
internal static class ProtoStrings
{
    private const string EscapeLetters = "nrt\"\\'abfv?";
    private const string EscapedCharacters = "\n\r\t\"\\'\a\b\f\v?";

    public static string Quote(string text) => Quote(Encoding.UTF8.GetBytes(text));

    public static string Quote(byte[] bytes) => $"\"{Escape(bytes, asciiOnly: !Utf8.IsValid(bytes))}\"";

    public static string Escape(byte[] bytes, bool asciiOnly)
    {
        var result = new StringBuilder();
        foreach (var character in (asciiOnly ? Encoding.Latin1 : Encoding.UTF8).GetString(bytes))
        {
            if (character is '\n' or '\r' or '\t' or '"' or '\\' || (asciiOnly && character == '\''))
                result.Append('\\').Append(EscapeLetters[EscapedCharacters.IndexOf(character)]);
            else if (character < ' ' || (asciiOnly && character > '~'))
                result.Append('\\').Append(Convert.ToString(character, 8).PadLeft(3, '0'));
            else
                result.Append(character);
        }
        return result.ToString();
    }

    /// <summary>Returns null if an escape sequence is invalid.</summary>
    public static byte[]? Unescape(ReadOnlySpan<char> text)
    {
        var output = new ArrayBufferWriter<byte>(text.Length + 1);
        while (text.IndexOf('\\') is >= 0 and var index)
        {
            Encoding.UTF8.GetBytes(text[..index], output);
            text = text[(index + 1)..];
            if (text is ['u' or 'U', ..])
            {
                if (!Rune.TryCreate(ReadCodePoint(ref text), out var rune))
                    return null;
                output.Advance(rune.EncodeToUtf8(output.GetSpan(4)));
            }
            else if (ReadByte(ref text) is >= 0 and var value)
            {
                output.Write([(byte)value]);
            }
            else
            {
                return null;
            }
        }
        Encoding.UTF8.GetBytes(text, output);
        return output.WrittenSpan.ToArray();
    }

    private static int ReadByte(ref ReadOnlySpan<char> text)
    {
        if (text is ['x' or 'X', ..])
            return ReadDigits(ref text, skip: 1, radix: 16, minCount: 1, maxCount: 2);
        var letter = text.IsEmpty ? -1 : EscapeLetters.IndexOf(text[0]);
        if (letter < 0)
            return ReadDigits(ref text, skip: 0, radix: 8, minCount: 1, maxCount: 3);
        text = text[1..];
        return EscapedCharacters[letter];
    }

    private static int ReadCodePoint(ref ReadOnlySpan<char> text)
    {
        var count = text[0] == 'u' ? 4 : 8;
        var value = ReadDigits(ref text, skip: 1, radix: 16, count, count);
        if (value is < 0xD800 or > 0xDBFF || !text.StartsWith("\\u"))
            return value;
        var low = ReadDigits(ref text, skip: 2, radix: 16, minCount: 4, maxCount: 4);
        return Rune.TryCreate((char)value, (char)low, out var pair) ? pair.Value : -1;
    }

    private static int ReadDigits(ref ReadOnlySpan<char> text, int skip, int radix, int minCount, int maxCount)
    {
        var (value, count) = (0, 0);
        for (text = text[skip..]; count < maxCount && !text.IsEmpty && ProtoScalars.DigitValue(text[0]) < radix; text = text[1..], count++)
            value = (value * radix) + ProtoScalars.DigitValue(text[0]);
        return count < minCount ? -1 : value;
    }
}
