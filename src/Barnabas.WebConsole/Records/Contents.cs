using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Puts bytes of strangers into a form that people read. What comes out is text, whatever it looks like.</summary>
internal static class Contents
{
    /// <summary>What a list shows of a value; the record's own page has all of it.</summary>
    public const int InList = 2_000;

    /// <summary>A mebibyte, as large as records are unless a topic allows more.</summary>
    public const int Whole = 1024 * 1024;

    // Kafka's serializers write numbers in 4 or 8 bytes. These bounds tell a count from a fraction, and both from anything else.
    private const long LargestCount = 1_000_000_000_000_000;
    private const int LargestShortCount = 500_000_000;
    private const double LeastFraction = 1e-9;
    private const double LargestFraction = 1e15;

    // All but tab and line ends.
    private static readonly SearchValues<byte> Control = SearchValues.Create([.. Enumerable.Range(0, 32).Except([9, 10, 13]).Select(code => (byte)code), 127]);

    /// <param name="bytes">A key, a value or a header's value.</param>
    /// <param name="most">How many characters are wanted of it.</param>
    public static Content Of(byte[]? bytes, int most)
    {
        if (bytes is null) return new Content(ContentKind.Null, "", 0, true);
        if (TextOf(bytes) is { } text)
            return new Content(IsJson(bytes) ? ContentKind.Json : ContentKind.Text, Beginning(text, most), bytes.Length, text.Length <= most);
        if (Number(bytes) is { } number) return new Content(ContentKind.Number, number, bytes.Length, true);
        return new Content(ContentKind.Binary, Convert.ToHexString(bytes.AsSpan(0, Math.Min(bytes.Length, most / 2))), bytes.Length, bytes.Length <= most / 2);
    }

    /// <summary>The text that bytes are; null where they are something else.</summary>
    public static string? TextOf(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.ContainsAny(Control) ? Encoding.UTF8.GetString(bytes) : null;

    private static string Beginning(string text, int most) => text.Length <= most ? text : text[..(char.IsHighSurrogate(text[most - 1]) ? most - 1 : most)];

    private static string? Number(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length == sizeof(long))
        {
            var count = BinaryPrimitives.ReadInt64BigEndian(bytes);
            return count is > -LargestCount and < LargestCount
                ? count.ToString(CultureInfo.InvariantCulture)
                : Fraction(BinaryPrimitives.ReadDoubleBigEndian(bytes));
        }
        if (bytes.Length != sizeof(int)) return null;
        var small = BinaryPrimitives.ReadInt32BigEndian(bytes);
        return small is > -LargestShortCount and < LargestShortCount
            ? small.ToString(CultureInfo.InvariantCulture)
            : Fraction(BinaryPrimitives.ReadSingleBigEndian(bytes));
    }

    private static string? Fraction(double number) =>
        Math.Abs(number) is > LeastFraction and < LargestFraction ? number.ToString(CultureInfo.InvariantCulture) : null;

    private static string? Fraction(float number) =>
        Math.Abs(number) is > (float)LeastFraction and < (float)LargestFraction ? number.ToString(CultureInfo.InvariantCulture) : null;

    // A bare number or word is text to people.
    private static bool IsJson(ReadOnlySpan<byte> bytes)
    {
        if (bytes.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..]) return false;
        var reader = new Utf8JsonReader(bytes);
        try
        {
            while (reader.Read())
            {
            }
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
