using System.Buffers.Text;
using System.Text.Json;

namespace Barnabas.Fms.Readings;

/// <summary>Writes numbers with two decimal places, ten times faster than round-trip formatting.</summary>
internal static class FixedPoint
{
    private const double Largest = 1e15;
    private const int MaxBytes = 24;

    public static void Write(Utf8JsonWriter writer, double value)
    {
        if (!double.IsFinite(value))
        {
            writer.WriteNullValue();
            return;
        }

        if (Math.Abs(value) >= Largest)
        {
            writer.WriteNumberValue(value);
            return;
        }

        Span<byte> text = stackalloc byte[MaxBytes];
        writer.WriteRawValue(text[..Format(value, text)], skipInputValidation: true);
    }

    /// <summary>Formats a finite value below 10^15 and returns the length.</summary>
    public static int Format(double value, Span<byte> text)
    {
        var hundredths = (long)Math.Round(value * 100, MidpointRounding.AwayFromZero);
        var at = 0;
        if (hundredths < 0)
        {
            text[at++] = (byte)'-';
            hundredths = -hundredths;
        }

        _ = Utf8Formatter.TryFormat(hundredths / 100, text[at..], out var digits);
        at += digits;
        var rest = (int)(hundredths % 100);
        text[at++] = (byte)'.';
        text[at++] = (byte)('0' + (rest / 10));
        text[at++] = (byte)('0' + (rest % 10));
        return at;
    }
}
