using System.Runtime.CompilerServices;

namespace Barnabas.Connect.Data;

/// <summary>
/// Keeps the digits of schemaless JSON fractions whose double prints another last digit. Such a number stays a double, because JSON libraries disagree on
/// that digit when they print the same double. A sink that stores decimals looks up the original. Thread-safe.
/// </summary>
internal static class RoundedNumbers
{
    private static readonly ConditionalWeakTable<object, object> Exact = [];

    public static object Box(double nearest, BigDecimal exact)
    {
        object boxed = nearest;
        Exact.Add(boxed, exact);
        return boxed;
    }

    /// <summary>Returns the <see cref="BigDecimal"/> of a value that <see cref="Box"/> returned; otherwise null.</summary>
    public static object? FindExact(object value) => value is double && Exact.TryGetValue(value, out var exact) ? exact : null;
}
