using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;

namespace Barnabas.Connect.Converters;

/// <summary>Decides whether a floating-point type holds a JSON number, which may have any number of digits.</summary>
[Experimental(Experiments.ConnectorHooks)]
public static class JsonNumber
{
    private const int ExactFloatDigits = 6;
    private const int ExactDoubleDigits = 15;
    private const int MaxDoubleDigits = 17;

    // The longest exact decimal form of a double.
    private const int MaxDigits = 767;
    private const int MaxDecorationLength = 16;

    /// <summary>Whether the nearest float or double of a JSON number is in range and retains its digits.</summary>
    /// <typeparam name="T">float or double.</typeparam>
    /// <param name="nearest">The parsed number.</param>
    /// <param name="text">Its UTF-8 text.</param>
    public static bool IsExact<T>(T nearest, ReadOnlySpan<byte> text)
        where T : struct, IFloatingPoint<T>
    {
        var (isNormal, isDouble) = (T.IsNormal(nearest), typeof(T) == typeof(double));
        if (isNormal && text.Length <= (isDouble ? ExactDoubleDigits : ExactFloatDigits))
            return true;
        var digits = SignificantPart(text);
        var count = digits.Length - digits.Count((byte)'.');
        if (count == 0)
            return true;
        // JSON libraries disagree on the last digit when they print the same double.
        if (isNormal && isDouble && count <= MaxDoubleDigits && (text.ContainsAny("eE"u8) || text.TrimEnd((byte)'0')[..^1].Contains((byte)'.')))
            return true;
        if (!T.IsFinite(nearest) || count > MaxDigits)
            return false;
        Span<byte> buffer = stackalloc byte[Math.Max(count, MaxDoubleDigits) + MaxDecorationLength];
        return PrintsAs(nearest, "R", digits, buffer) || PrintsAs(nearest, $"G{count}", digits, buffer);
    }

    private static ReadOnlySpan<byte> SignificantPart(ReadOnlySpan<byte> text) =>
        (text.IndexOfAny("eE"u8) is >= 0 and var mark ? text[..mark] : text).Trim("-0."u8);

    // The nearest number has the text's magnitude, so equal digits mean equal numbers.
    private static bool PrintsAs<T>(T nearest, string format, ReadOnlySpan<byte> digits, Span<byte> buffer)
        where T : struct, IFloatingPoint<T>
    {
        if (!nearest.TryFormat(buffer, out var length, format, CultureInfo.InvariantCulture))
            return false;
        var printed = SignificantPart(buffer[..length]);
        while (!digits.IsEmpty && !printed.IsEmpty && digits[0] == printed[0])
        {
            digits = digits[1..].TrimStart((byte)'.');
            printed = printed[1..].TrimStart((byte)'.');
        }

        return digits.IsEmpty && printed.IsEmpty;
    }
}
