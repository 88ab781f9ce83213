using System.Text;

namespace Barnabas.Protocol;

/// <summary>
/// Caches strings that recur in requests (topics, groups, client ids) by their bytes, to avoid allocation. The table has a fixed size and a collision replaces
/// the older entry, so malicious names only cause misses. Thread-safe, because each slot is one atomically accessed reference.
/// </summary>
internal static class NameCache
{
    private const int Slots = 4096;
    private const int LongestName = 256;

    private static readonly string?[] Names = new string?[Slots];

    public static string Get(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > LongestName)
            return Encoding.UTF8.GetString(bytes);
        ref var slot = ref Names[Hash(bytes) & (Slots - 1)];
        var known = Volatile.Read(ref slot);
        if (known is not null && Ascii.Equals(bytes, known))
            return known;
        var name = Encoding.UTF8.GetString(bytes);
        Volatile.Write(ref slot, name);
        return name;
    }

    /// <summary>Computes the FNV-1a hash of the bytes, and mixes its high bits into its low bits.</summary>
    private static uint Hash(ReadOnlySpan<byte> bytes)
    {
        var hash = 2166136261u;
        foreach (var value in bytes)
            hash = (hash ^ value) * 16777619u;
        return hash ^ (hash >> 15);
    }
}
