namespace Barnabas.Coordination.Memory;

/// <summary>The sizes of common objects in a 64-bit process, in bytes. <c>StateSizeTests</c> compares the resulting estimates with the heap.</summary>
internal static class HeapSizes
{
    /// <summary>A dictionary with its smallest arrays.</summary>
    public const int Dictionary = 260;

    /// <summary>An entry of a dictionary or set, including the average unused capacity.</summary>
    public const int Entry = 44;

    /// <summary>An element of an immutable sorted set.</summary>
    public const int SetNode = 48;

    /// <summary>An entry of an immutable dictionary.</summary>
    public const int MapNode = 80;

    /// <summary>A list, or an immutable collection, without its elements.</summary>
    public const int Collection = 48;

    public static long Of(string? text) => string.IsNullOrEmpty(text) ? 0 : 24 + (2L * text.Length);

    public static long OfBytes(int length) => length == 0 ? 0 : 28L + length;

    public static long Of(IReadOnlyCollection<string> names)
    {
        long bytes = Collection;
        foreach (var name in names)
            bytes += SetNode + Of(name);
        return bytes;
    }

    /// <summary>Releases the arrays of a dictionary that has shrunk, because only its entries are counted.</summary>
    public static void TrimIfSparse<TKey, TValue>(this Dictionary<TKey, TValue> items)
        where TKey : notnull
    {
        if (IsSparse(items.Count, items.Capacity))
            items.TrimExcess();
    }

    /// <inheritdoc cref="TrimIfSparse{TKey, TValue}"/>
    public static void TrimIfSparse<T>(this HashSet<T> items)
    {
        if (IsSparse(items.Count, items.Capacity))
            items.TrimExcess();
    }

    private static bool IsSparse(int count, int capacity) => capacity > 16 && count < capacity / 4;
}
