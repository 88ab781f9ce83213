namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>How fixed-precision numbers are mapped to Connect types (<c>numeric.mapping</c>).</summary>
public enum NumericMapping
{
    /// <summary>All values use Connect's Decimal.</summary>
    None,

    /// <summary>Integers use the smallest integer type that fits; other values use Decimal.</summary>
    PrecisionOnly,

    /// <summary>Integers use the smallest integer type that fits, and fractions use double if they fit; other values use Decimal.</summary>
    BestFit,

    /// <summary>Like <see cref="BestFit"/>, but numbers without a fixed scale use double.</summary>
    BestFitEagerDouble,
}
