namespace Barnabas.Connect.Data;

/// <summary>The limits that the converters share. <c>docs/connect-schemas.md</c> lists them.</summary>
internal static class ConverterLimits
{
    /// <summary>The maximum size of a decimal's unscaled value, which holds every PostgreSQL numeric.</summary>
    public const int MaxDecimalBytes = 64 << 10;

    /// <summary>The number of digits that fit in <see cref="MaxDecimalBytes"/>.</summary>
    public const int MaxDecimalDigits = 157_826;

    /// <exception cref="DataException">The decimal is too large.</exception>
    public static void CheckDecimal(int bytes)
    {
        if (bytes > MaxDecimalBytes)
            throw new DataException($"The decimal has {bytes} bytes, which exceeds the limit of {MaxDecimalBytes}.");
    }
}
