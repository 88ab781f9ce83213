using System.IO.Compression;
using System.Numerics;

namespace Barnabas.Protocol.Compression;

/// <summary>
/// Compresses with tables that count toward a pool's budget. At high levels they are many times larger than the input, and <see cref="ZstdCodec"/> would keep
/// them outside the heap, once for each thread.
/// </summary>
internal sealed class PooledZstdCodec(int level, BufferPool pool) : ICompressionCodec
{
    private const int MiB = 1024 * 1024;
    private const int MaxThreadTableBytes = 4 * MiB;

    public CompressionType Type => CompressionType.Zstd;

    /// <summary>Compresses at the highest level, up to the configured one, whose tables fit into the pool.</summary>
    public void Compress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        var fitting = level;
        var tableBytes = GetMaxTableBytes(fitting, source.Length);
        while (tableBytes > Math.Max(MaxThreadTableBytes, pool.GetMaxBufferBytes(buffers: 4)))
            tableBytes = GetMaxTableBytes(--fitting, source.Length);
        if (tableBytes <= MaxThreadTableBytes)
        {
            CompressionCodecs.Create(Type, fitting).Compress(source, destination);
            return;
        }

        using var tables = pool.Reserve(tableBytes);
        using var encoder = new ZstandardEncoder(fitting);
        ZstdCodec.Compress(encoder, source, destination);
    }

    public void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination) => CompressionCodecs.Get(Type).Decompress(source, destination);

    // Bounds the tables and window of libzstd's levels. It shrinks them for a small input, to two tables of 8 bytes for each byte of the window.
    private static long GetMaxTableBytes(int level, int sourceBytes) =>
        Math.Min(
            (17L * BitOperations.RoundUpToPowerOf2((uint)sourceBytes)) + MiB,
            level switch
            {
                <= 3 => MaxThreadTableBytes,
                <= 8 => 12 * MiB,
                <= 14 => 64 * MiB,
                <= 19 => 96 * MiB,
                _ => 800 * MiB,
            }
        );
}
