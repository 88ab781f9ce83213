using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>Hashes the values of offset columns. The results are stored, so they depend on neither the process nor the release.</summary>
internal static class OffsetHash
{
    public static long Add(long hash, long? number) => number is { } value ? Add(hash, MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in value))) : hash;

    public static long Add(long hash, string? text) => text is null ? hash : Add(hash, MemoryMarshal.AsBytes(text.AsSpan()));

    private static long Add(long hash, ReadOnlySpan<byte> bytes) => (long)XxHash3.HashToUInt64(bytes, hash);
}
