using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>A decimal number, Significand × 10^Exponent, whose significand has no trailing zeros. No operation's cost depends on the exponent's size.</summary>
internal readonly record struct ExactNumber(BigInteger Significand, long Exponent, int Digits)
{
    // Jackson's limit.
    private const int MaxLength = 1000;

    public bool IsInteger => Exponent >= 0;

    /// <exception cref="InvalidDataException">The number is too long, or its exponent is too large.</exception>
    public static ExactNumber Of(JsonElement number) =>
        TryParse(number.GetRawText(), out var value) ? value : throw new InvalidDataException("a number has too many digits");

    public static bool TryParse(string text, out ExactNumber number)
    {
        number = default;
        var (marker, exponent) = (text.AsSpan().IndexOfAny('e', 'E'), 0);
        if (text.Length > MaxLength || (marker >= 0 && !int.TryParse(text.AsSpan(marker + 1), CultureInfo.InvariantCulture, out exponent)))
            return false;
        var mantissa = text[(text is ['-' or '+', ..] ? 1 : 0)..(marker < 0 ? text.Length : marker)];
        var point = mantissa.IndexOf('.');
        var digits = point < 0 ? mantissa : mantissa.Remove(point, 1);
        if (digits.Length == 0 || digits.AsSpan().ContainsAnyExceptInRange('0', '9'))
            return false;
        if (digits.AsSpan().Trim('0') is { IsEmpty: false } significant)
        {
            var magnitude = BigInteger.Parse(significant, CultureInfo.InvariantCulture);
            var shift = (point < 0 ? digits.Length : point) - digits.AsSpan().TrimEnd('0').Length;
            number = new(text[0] == '-' ? -magnitude : magnitude, (long)exponent + shift, significant.Length);
        }
        return true;
    }

    public int CompareTo(ExactNumber other)
    {
        if (Significand.Sign != other.Significand.Sign)
            return Significand.Sign.CompareTo(other.Significand.Sign);
        if (Digits + Exponent != other.Digits + other.Exponent)
            return Significand.Sign * (Digits + Exponent).CompareTo(other.Digits + other.Exponent);
        return (Significand * BigInteger.Pow(10, other.Digits)).CompareTo(other.Significand * BigInteger.Pow(10, Digits));
    }

    public bool IsMultipleOf(ExactNumber divisor)
    {
        if (Significand.IsZero || divisor.Significand.IsZero || Exponent < divisor.Exponent)
            return Significand.IsZero;
        var modulus = BigInteger.Abs(divisor.Significand);
        return (Significand * BigInteger.ModPow(10, Exponent - divisor.Exponent, modulus) % modulus).IsZero;
    }

    /// <summary>Returns null if the number is not a 64-bit integer.</summary>
    public long? ToInt64() =>
        Exponent is >= 0 and < 19 && Significand * BigInteger.Pow(10, (int)Exponent) is var value && value >= long.MinValue && value <= long.MaxValue
            ? (long)value
            : null;
}
