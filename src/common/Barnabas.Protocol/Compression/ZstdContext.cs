using Microsoft.Win32.SafeHandles;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Barnabas.Protocol.Compression;

/// <summary>A decompression context of libzstd or of its managed port. It decodes into the caller's memory and allocates no window. Not thread-safe.</summary>
internal abstract unsafe class ZstdContext() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
{
    /// <summary>The default of librdkafka's <c>receive.message.max.bytes</c>, which also limits its output buffer.</summary>
    public const int MaxPortableContentBytes = 100_000_000;

    // The default limit of libzstd's streaming decoder, which the Java client uses.
    private const ulong MaxPortableWindowBytes = 1 << 27;
    private const ulong UnknownContentSize = ulong.MaxValue;
    private const int BlockHeaderBytes = 3;
    private const int RunLengthBlock = 1;
    private const int CompressedBlock = 2;

    /// <summary>Decompresses all frames.</summary>
    /// <exception cref="ZstdException">The input is invalid.</exception>
    public ZstdResult Decode(ReadOnlySpan<byte> input, Span<byte> output, out int written)
    {
        nuint result;
        fixed (byte* source = input)
        fixed (byte* destination = output)
            result = Decompress(destination, (nuint)output.Length, source, (nuint)input.Length);
        GC.KeepAlive(this);
        written = Methods.ZSTD_isError(result) ? 0 : (int)result;
        return Methods.ZSTD_getErrorCode(result) switch
        {
            ZSTD_ErrorCode.ZSTD_error_no_error => ZstdResult.Decoded,
            ZSTD_ErrorCode.ZSTD_error_dstSize_tooSmall => ZstdResult.OutputTooSmall,
            var code => throw new ZstdException(code, Methods.ZSTD_getErrorName(result)),
        };
    }

    /// <summary>
    /// Decompresses a single frame that both the Java client and librdkafka can read. Unlike <see cref="Decode"/>, it enforces the frame's window on block
    /// sizes and match offsets, because a streaming decoder keeps no more history than that.
    /// </summary>
    public ZstdResult DecodePortable(ReadOnlySpan<byte> input, Span<byte> output, out int written)
    {
        written = 0;
        ZSTD_frameHeader header;
        fixed (byte* source = input)
        {
            if (Methods.ZSTD_getFrameHeader(&header, source, (nuint)input.Length) != 0)
                return ZstdResult.NotPortable;
        }
        if (header.frameType != ZSTD_frameType_e.ZSTD_frame || header.windowSize > MaxPortableWindowBytes)
            return ZstdResult.NotPortable;
        var result = DecodeBlocks(input, output, (int)header.headerSize, (int)header.windowSize, out written);
        GC.KeepAlive(this);
        if (result != ZstdResult.Decoded)
            return result;
        // The library does not check the content size if the last block is empty.
        var isPortable =
            header.frameContentSize == UnknownContentSize
                ? GuessBufferBytes(input.Length, written) <= MaxPortableContentBytes
                : header.frameContentSize == (ulong)written && written <= MaxPortableContentBytes;
        return isPortable ? ZstdResult.Decoded : ZstdResult.NotPortable;
    }

    /// <summary>Calls ZSTD_decompressDCtx.</summary>
    protected abstract nuint Decompress(byte* destination, nuint capacity, byte* source, nuint sourceBytes);

    /// <summary>Calls ZSTD_decompressBegin.</summary>
    protected abstract nuint Begin();

    /// <summary>Calls ZSTD_nextSrcSizeToDecompress.</summary>
    protected abstract nuint GetNextInputBytes();

    /// <summary>Calls ZSTD_decompressContinue.</summary>
    protected abstract nuint Continue(byte* destination, nuint capacity, byte* source, nuint sourceBytes);

    /// <summary>Calls ZSTD_insertBlock.</summary>
    protected abstract nuint InsertHistory(byte* start, nuint bytes);

    // Without a content size, librdkafka starts with twice the input's size, and triples its buffer until the content fits or the buffer exceeds the limit.
    private static long GuessBufferBytes(int inputBytes, int contentBytes)
    {
        var bytes = 2L * inputBytes;
        while (bytes < contentBytes)
            bytes += Math.Max(2 * bytes, 4000);
        return bytes;
    }

    private ZstdResult DecodeBlocks(ReadOnlySpan<byte> input, Span<byte> output, int nextBlock, int windowBytes, out int written)
    {
        written = 0;
        var read = 0;
        byte oldest;
        Begin();
        fixed (byte* source = input)
        fixed (byte* destination = output)
        {
            for (int bytes; (bytes = (int)GetNextInputBytes()) > 0; read += bytes)
            {
                if (bytes > input.Length - read)
                    return ZstdResult.NotPortable;
                if (read == nextBlock && bytes == BlockHeaderBytes)
                {
                    var (type, size) = ((source[read] >> 1) & 3, (source[read] >> 3) | (source[read + 1] << 5) | (source[read + 2] << 13));
                    // Only the streaming decoder accepts an empty compressed block.
                    if (type == CompressedBlock && size == 0)
                        return ZstdResult.NotPortable;
                    nextBlock += BlockHeaderBytes + (type == RunLengthBlock ? 1 : size);
                    if (windowBytes > 1 && written > windowBytes)
                    {
                        // The context remembers the last two ranges that are not adjacent, so inserting the window as two ranges discards older history.
                        oldest = destination[written - windowBytes];
                        InsertHistory(&oldest, 1);
                        InsertHistory(destination + written - windowBytes + 1, (nuint)(windowBytes - 1));
                    }
                }
                var result = Continue(destination + written, (nuint)(output.Length - written), source + read, (nuint)bytes);
                if (Methods.ZSTD_isError(result))
                    return Methods.ZSTD_getErrorCode(result) == ZSTD_ErrorCode.ZSTD_error_dstSize_tooSmall ? ZstdResult.OutputTooSmall : ZstdResult.NotPortable;
                written += (int)result;
            }
        }
        return read == input.Length ? ZstdResult.Decoded : ZstdResult.NotPortable;
    }
}

/// <summary>The result of decoding zstd frames.</summary>
internal enum ZstdResult
{
    Decoded,
    OutputTooSmall,
    NotPortable,
}

/// <summary>A decompression context of ZstdSharp.</summary>
internal sealed unsafe class ManagedZstd : ZstdContext
{
    public ManagedZstd() => SetHandle((nint)Methods.ZSTD_createDCtx());

    private ZSTD_DCtx_s* Context => (ZSTD_DCtx_s*)handle;

    protected override nuint Decompress(byte* destination, nuint capacity, byte* source, nuint sourceBytes) =>
        Methods.ZSTD_decompressDCtx(Context, destination, capacity, source, sourceBytes);

    protected override nuint Begin() => Methods.ZSTD_decompressBegin(Context);

    protected override nuint GetNextInputBytes() => Methods.ZSTD_nextSrcSizeToDecompress(Context);

    protected override nuint Continue(byte* destination, nuint capacity, byte* source, nuint sourceBytes) =>
        Methods.ZSTD_decompressContinue(Context, destination, capacity, source, sourceBytes);

    protected override nuint InsertHistory(byte* start, nuint bytes) => Methods.ZSTD_insertBlock(Context, start, bytes);

    protected override bool ReleaseHandle() => Methods.ZSTD_freeDCtx(Context) == 0;
}
