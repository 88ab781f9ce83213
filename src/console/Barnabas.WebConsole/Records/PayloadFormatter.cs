using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Schemas.JsonPaths;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Deserializes untrusted payloads that need no schema. The result is always plain text.</summary>
internal static class PayloadFormatter
{
    // Kafka's serializers write numbers in 4 or 8 bytes. These bounds distinguish integers from floating-point numbers, and both from other data.
    private const long LargestCount = 1_000_000_000_000_000;
    private const int LargestShortCount = 500_000_000;
    private const double LeastFraction = 1e-9;
    private const double LargestFraction = 1e15;

    // Control characters other than tab, CR and LF.
    private static readonly SearchValues<byte> Control = SearchValues.Create([.. Enumerable.Range(0, 32).Except([9, 10, 13]).Select(code => (byte)code), 127]);

    public static bool IsText(ReadOnlySpan<byte> bytes) => !bytes.ContainsAny(Control) && Utf8.IsValid(bytes);

    /// <param name="bytes">The data.</param>
    /// <param name="detectsJson">Whether to tell JSON from other text, which only the display needs.</param>
    public static Payload Detect(byte[]? bytes, bool detectsJson = true)
    {
        if (bytes is null)
            return new(null, ContentKind.Null, "");
        if (IsText(bytes))
            return new(bytes, detectsJson && IsJson(bytes) ? ContentKind.Json : ContentKind.Text, Encoding.UTF8.GetString(bytes));
        return GuessNumber(bytes) is { } format ? Read(bytes, format) with { IsGuess = true } : Read(bytes, PayloadFormat.Hex);
    }

    public static Payload Read(byte[] bytes, PayloadFormat format)
    {
        if (format == PayloadFormat.Hex)
            return new(bytes, ContentKind.Binary, "");
        if (format == PayloadFormat.String)
            return new(bytes, ContentKind.Text, Encoding.UTF8.GetString(bytes)) { Error = Utf8.IsValid(bytes) ? null : "The data is not valid UTF-8." };
        IFormattable? value = (format, bytes.Length) switch
        {
            (PayloadFormat.Int16, 2) => BinaryPrimitives.ReadInt16BigEndian(bytes),
            (PayloadFormat.Int32, 4) => BinaryPrimitives.ReadInt32BigEndian(bytes),
            (PayloadFormat.Int64, 8) => BinaryPrimitives.ReadInt64BigEndian(bytes),
            (PayloadFormat.Float, 4) => BinaryPrimitives.ReadSingleBigEndian(bytes),
            (PayloadFormat.Double, 8) => BinaryPrimitives.ReadDoubleBigEndian(bytes),
            (PayloadFormat.Uuid, 16) => new Guid(bytes, bigEndian: true),
            (PayloadFormat.Uuid, 36) when Guid.TryParse(Encoding.UTF8.GetString(bytes), out var uuid) => uuid,
            _ => null,
        };
        if (value?.ToString(null, CultureInfo.InvariantCulture) is not { } text)
            return Undecodable(bytes, $"Cannot read {bytes.Length} bytes as {format}.");
        // NaN and Infinity are not JSON numbers.
        return new(bytes, value is Guid || !char.IsAsciiDigit(text[^1]) ? ContentKind.Text : ContentKind.Number, text) { Format = format.ToString() };
    }

    public static Payload Undecodable(byte[] bytes, string error) => new(bytes, ContentKind.Binary, "") { Error = error, IsUndecoded = true };

    private static PayloadFormat? GuessNumber(ReadOnlySpan<byte> bytes) =>
        bytes.Length switch
        {
            8 when BinaryPrimitives.ReadInt64BigEndian(bytes) is > -LargestCount and < LargestCount => PayloadFormat.Int64,
            8 when IsPlausible(BinaryPrimitives.ReadDoubleBigEndian(bytes)) => PayloadFormat.Double,
            4 when BinaryPrimitives.ReadInt32BigEndian(bytes) is > -LargestShortCount and < LargestShortCount => PayloadFormat.Int32,
            4 when IsPlausible(BinaryPrimitives.ReadSingleBigEndian(bytes)) => PayloadFormat.Float,
            _ => null,
        };

    private static bool IsPlausible(double number) => Math.Abs(number) is > LeastFraction and < LargestFraction;

    // A bare JSON number or literal is shown as text.
    private static bool IsJson(ReadOnlySpan<byte> bytes)
    {
        if (bytes.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..])
            return false;
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { MaxDepth = SearchableJson.MaxDepth });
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
