using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Barnabas.Protocol.Compression;

/// <summary>
/// Compresses with tables from a pool's budget. At high levels they are many times larger than the input, and <see cref="ZstdCodec"/> would keep them outside
/// the heap, once for each thread.
/// </summary>
internal sealed class PooledZstdCodec(int level, BufferPool pool) : ICompressionCodec
{
    private const int MaxThreadTableBytes = 2 * 1024 * 1024;

    public CompressionType Type => CompressionType.Zstd;

    /// <summary>Compresses at the highest level, up to the configured one, whose tables fit into the pool.</summary>
    public unsafe void Compress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        var fitting = level;
        var tableBytes = GetTableBytes(fitting, source.Length);
        while (tableBytes > Math.Max(MaxThreadTableBytes, pool.GetMaxBufferBytes(buffers: 4)))
            tableBytes = GetTableBytes(--fitting, source.Length);
        if (tableBytes <= MaxThreadTableBytes)
        {
            CompressionCodecs.Create(Type, fitting).Compress(source, destination);
            return;
        }

        var output = ZstdCodec.GetOutput(source.Length, destination);
        using var tables = new PooledBuffer(pool, (int)tableBytes, (int)tableBytes);
        nuint result;
        fixed (byte* workspace = tables.GetSpan())
        fixed (byte* input = source)
        fixed (byte* compressed = output)
        {
            var context = Methods.ZSTD_initStaticCCtx(workspace, (nuint)tableBytes);
            result = Methods.ZSTD_compressCCtx(context, compressed, (nuint)output.Length, input, (nuint)source.Length, fitting);
        }
        if (Methods.ZSTD_getErrorCode(result) == ZSTD_ErrorCode.ZSTD_error_dstSize_tooSmall)
            throw new DecompressedSizeExceededException(destination.LimitBytes);
        if (Methods.ZSTD_isError(result))
            throw new ZstdException(Methods.ZSTD_getErrorCode(result), Methods.ZSTD_getErrorName(result));
        destination.Advance((int)result);
    }

    public void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination) => CompressionCodecs.Get(Type).Decompress(source, destination);

    private static long GetTableBytes(int level, int sourceBytes) =>
        (long)Methods.ZSTD_estimateCCtxSize_usingCParams(Methods.ZSTD_getCParams(level, (ulong)sourceBytes, 0));
}
