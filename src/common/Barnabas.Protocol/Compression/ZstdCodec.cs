using Barnabas.Protocol.Records;
using ZstdSharp;

namespace Barnabas.Protocol.Compression;

/// <summary>
/// The Zstandard codec. Decompresses directly into the destination in one call, so that no frame can make the library allocate a window. If the destination is
/// too small, it is quadrupled, up to the limit.
/// </summary>
internal sealed class ZstdCodec(int level) : ICompressionCodec, IPortableDecoder
{
    private const int SmallestGuessBytes = 16 * 1024;
    private const int ExpansionGuess = 8;

    public CompressionType Type => CompressionType.Zstd;

    /// <summary>Reserves the worst case for the compressed data, or as much as the destination's limit allows.</summary>
    public static Span<byte> GetOutput(int sourceBytes, PooledBuffer destination) =>
        destination.GetSpan(Math.Min(Compressor.GetCompressBound(sourceBytes), destination.LimitBytes - destination.WrittenBytes));

    public void Compress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        if (!ThreadContexts.Compressor(level).TryWrap(source, GetOutput(source.Length, destination), out var written))
            throw new DecompressedSizeExceededException(destination.LimitBytes);
        destination.Advance(written);
    }

    public void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination) => Decode(source, destination, isPortableOnly: false);

    public bool TryDecompressPortable(ReadOnlySpan<byte> source, PooledBuffer destination) => Decode(source, destination, isPortableOnly: true);

    private static bool Decode(ReadOnlySpan<byte> source, PooledBuffer destination, bool isPortableOnly)
    {
        var room = destination.LimitBytes - destination.WrittenBytes;
        var guess = (int)Math.Min(Math.Max((long)source.Length * ExpansionGuess, SmallestGuessBytes), room);
        while (true)
        {
            destination.EnsureFree(guess);
            var output = destination.FreeBytes > 0 ? destination.GetSpan() : default;
            try
            {
                var context = ThreadContexts.Decompressor;
                var result = isPortableOnly ? context.DecodePortable(source, output, out var written) : context.Decode(source, output, out written);
                if (result != ZstdResult.OutputTooSmall)
                {
                    destination.Advance(written);
                    return result == ZstdResult.Decoded;
                }
            }
            catch (ZstdException e)
            {
                throw new InvalidRecordException($"Failed to decompress record stream: {e.Message}.");
            }
            if (output.Length >= room)
                throw new DecompressedSizeExceededException(destination.LimitBytes);
            guess = (int)Math.Min(output.Length * 4L, room);
        }
    }

    /// <summary>Per-thread library contexts, reused across batches.</summary>
    private static class ThreadContexts
    {
        [ThreadStatic]
        private static Compressor? _compressor;

        [ThreadStatic]
        private static ZstdContext? _decompressor;

        public static ZstdContext Decompressor => _decompressor ??= NativeZstd.TryCreate() ?? (ZstdContext)new ManagedZstd();

        public static Compressor Compressor(int level)
        {
            var compressor = _compressor ??= new Compressor(level);
            if (compressor.Level != level)
                compressor.Level = level;
            return compressor;
        }
    }
}
