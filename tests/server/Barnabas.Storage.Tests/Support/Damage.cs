namespace Barnabas.Storage.Tests.Support;

/// <summary>Changes files as a bad disk or an incomplete copy does.</summary>
internal static class Damage
{
    public static void Overwrite(this IDisk disk, string path, long position, ReadOnlySpan<byte> bytes)
    {
        using var file = disk.Open(path, DiskFileMode.OpenExisting);
        file.Write(bytes, position);
    }

    public static void FlipBit(this IDisk disk, string path, int position) =>
        disk.Overwrite(path, position, [(byte)(disk.ReadAllBytes(path)[position] ^ 0x10)]);

    public static void SetLength(this IDisk disk, string path, long length)
    {
        using var file = disk.Open(path, DiskFileMode.OpenOrCreate);
        file.SetLength(length);
    }

    /// <summary>The offsets of all batches that a consumer reads, starting at the given offset.</summary>
    public static List<long> ReadOffsets(this UnifiedLog log, long from = 0)
    {
        List<long> offsets = [];
        for (var offset = from; offset < log.LogEndOffset; )
        {
            using var data = log.Read(offset, 1, FetchIsolation.LogEnd, minOneMessage: true);
            Assert.False(data.Records.IsEmpty, $"Nothing to read at offset {offset}");
            offsets.Add(data.FetchOffsetMetadata.Offset);
            offset = data.NextOffset;
        }

        return offsets;
    }
}
