using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Formats untrusted payloads for display. The result is always plain text.</summary>
internal static class PayloadFormatter
{
    /// <summary>The maximum length shown in a list. The record details show more.</summary>
    public const int MaxListLength = 2_000;

    /// <summary>The maximum length in the record details: 1 MiB, about the default record size limit.</summary>
    public const int MaxDetailLength = 1024 * 1024;

    // Kafka's serializers write numbers in 4 or 8 bytes. These bounds distinguish integers from floating-point numbers, and both from other data.
    private const long LargestCount = 1_000_000_000_000_000;
    private const int LargestShortCount = 500_000_000;
    private const double LeastFraction = 1e-9;
    private const double LargestFraction = 1e15;

    // Control characters other than tab, CR and LF.
    private static readonly SearchValues<byte> Control = SearchValues.Create([.. Enumerable.Range(0, 32).Except([9, 10, 13]).Select(code => (byte)code), 127]);

    /// <param name="bytes">A key, a value or a header's value.</param>
    /// <param name="most">The maximum number of characters.</param>
    public static Content Of(byte[]? bytes, int most)
    {
        if (bytes is null)
            return new Content(ContentKind.Null, "", 0, true);
        if (TextOf(bytes) is { } text)
            return new Content(IsJson(bytes) ? ContentKind.Json : ContentKind.Text, Truncate(text, most), bytes.Length, text.Length <= most);
        if (Number(bytes) is { } number)
            return new Content(ContentKind.Number, number, bytes.Length, true);
        return new Content(ContentKind.Binary, Convert.ToHexString(bytes.AsSpan(0, Math.Min(bytes.Length, most / 2))), bytes.Length, bytes.Length <= most / 2);
    }

    /// <summary>Decodes the bytes as printable UTF-8, or returns null if they are not text.</summary>
    public static string? TextOf(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.ContainsAny(Control) ? Encoding.UTF8.GetString(bytes) : null;

    private static string Truncate(string text, int most) => text.Length <= most ? text : text[..(char.IsHighSurrogate(text[most - 1]) ? most - 1 : most)];

    private static string? Number(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length == sizeof(long))
        {
            var count = BinaryPrimitives.ReadInt64BigEndian(bytes);
            return count is > -LargestCount and < LargestCount
                ? count.ToString(CultureInfo.InvariantCulture)
                : Fraction(BinaryPrimitives.ReadDoubleBigEndian(bytes));
        }
        if (bytes.Length != sizeof(int))
            return null;
        var small = BinaryPrimitives.ReadInt32BigEndian(bytes);
        return small is > -LargestShortCount and < LargestShortCount
            ? small.ToString(CultureInfo.InvariantCulture)
            : Fraction(BinaryPrimitives.ReadSingleBigEndian(bytes));
    }

    private static string? Fraction(double number) =>
        Math.Abs(number) is > LeastFraction and < LargestFraction ? number.ToString(CultureInfo.InvariantCulture) : null;

    private static string? Fraction(float number) =>
        Math.Abs(number) is > (float)LeastFraction and < (float)LargestFraction ? number.ToString(CultureInfo.InvariantCulture) : null;

    // A bare JSON number or literal is shown as text.
    private static bool IsJson(ReadOnlySpan<byte> bytes)
    {
        if (bytes.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..])
            return false;
        var reader = new Utf8JsonReader(bytes);
        try
        {
            while (reader.Read()) { }
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
