using System.Buffers.Text;
using System.Text;

namespace Barnabas.Connect.Sql.Tables;

/// <summary>Classifies JSON's strings and numbers, and reads their most common forms faster than the general parsers do.</summary>
internal static class JsonScalars
{
    private const int LongIntegerDigits = 12;

    // A double holds every integer of so many digits.
    private const int ExactDigits = 15;

    private static ReadOnlySpan<double> PowersOfTen => [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14];

    /// <summary>Returns the length of the string without escapes, or the number without an exponent, that starts the text. Otherwise returns 0.</summary>
    public static int Measure(ReadOnlySpan<byte> json, out JsonKind kind)
    {
        kind = JsonKind.Fraction;
        if (json is [(byte)'"', ..])
        {
            var end = 1;
            while (end < json.Length && json[end] is >= (byte)' ' and not ((byte)'"' or (byte)'\\'))
                end++;
            kind = KindOfText(json[1..end]);
            return end < json.Length && json[end] == '"' ? end + 1 : 0;
        }
        var start = json is [(byte)'-', ..] ? 1 : 0;
        var point = SkipDigits(json, start);
        if (point == start || (json[start] == '0' && point > start + 1))
            return 0;
        if (point < json.Length && json[point] == '.')
            return SkipDigits(json, point + 1) is var last && last > point + 1 ? last : 0;
        kind = KindOfInteger(json[..point]);
        return point;
    }

    /// <summary>Reads a valid JSON number. Returns false if it is too large.</summary>
    public static bool TryParse(ReadOnlySpan<byte> json, out double number)
    {
        var text = json[0] == '-' ? json[1..] : json;
        var (digits, scale) = (0L, 0);
        for (var index = 0; index < text.Length; index++)
        {
            if (text.Length > ExactDigits || text[index] > '9')
                return Utf8Parser.TryParse(json, out number, out _) && double.IsFinite(number);
            if (text[index] == '.')
                scale = text.Length - index - 1;
            else
                digits = (digits * 10) + (text[index] - '0');
        }
        // Both operands are exact, so the quotient is rounded correctly.
        number = digits / (json[0] == '-' ? -PowersOfTen[scale] : PowersOfTen[scale]);
        return true;
    }

    public static JsonKind KindOfInteger(ReadOnlySpan<byte> text) =>
        text.Length < LongIntegerDigits ? JsonKind.Integer
        : Utf8Parser.TryParse(text, out long _, out _) ? JsonKind.LongInteger
        : JsonKind.HugeInteger;

    /// <summary>Classifies the contents of a string.</summary>
    public static JsonKind KindOfText(ReadOnlySpan<byte> text) =>
        IsShortNumber(text) ? JsonKind.QuotedNumber
        : IsNoReading(text) ? JsonKind.NoReading
        : JsonKind.Text;

    private static int SkipDigits(ReadOnlySpan<byte> json, int index)
    {
        while (index < json.Length && char.IsAsciiDigit((char)json[index]))
            index++;
        return index;
    }

    private static bool IsNoReading(ReadOnlySpan<byte> text) =>
        text is [(byte)'n' or (byte)'N' or (byte)'u' or (byte)'U', ..]
        && (
            Ascii.EqualsIgnoreCase(text, "n/a"u8)
            || Ascii.EqualsIgnoreCase(text, "nan"u8)
            || Ascii.EqualsIgnoreCase(text, "null"u8)
            || Ascii.EqualsIgnoreCase(text, "unavailable"u8)
        );

    private static bool IsShortNumber(ReadOnlySpan<byte> text) =>
        text is [(>= (byte)'1' and <= (byte)'9') or (byte)'-', ..] or [(byte)'0'] or [(byte)'0', (byte)'.', ..]
        && text.Length <= ExactDigits
        && Utf8Parser.TryParse(text, out double _, out var used)
        && used == text.Length;
}
