using System.Runtime.InteropServices;

namespace Barnabas.Metadata.Image;

/// <summary>
/// Shares equal arrays among partitions, because a cluster has far fewer distinct replica, ISR and directory lists than partitions. A cache of fixed size in
/// which a collision replaces the entry. Thread-safe, because entries are never modified.
/// </summary>
internal static class SharedArrays<T>
    where T : unmanaged, IEquatable<T>
{
    private const int Slots = 8192;

    private static readonly T[]?[] Cache = new T[Slots][];

    /// <summary>Returns an array with the given elements, which must not be modified.</summary>
    public static T[] Of(List<T>? items)
    {
        var elements = CollectionsMarshal.AsSpan(items);
        if (elements.IsEmpty)
            return [];
        var hash = new HashCode();
        hash.AddBytes(MemoryMarshal.AsBytes(elements));
        ref var slot = ref Cache[hash.ToHashCode() & (Slots - 1)];
        if (Volatile.Read(ref slot) is { } cached && elements.SequenceEqual(cached))
            return cached;
        var array = elements.ToArray();
        Volatile.Write(ref slot, array);
        return array;
    }
}
