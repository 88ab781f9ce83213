using System.Buffers;
using System.IO.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Compression;

/// <summary>The Zstandard codec, using .NET's libzstd.</summary>
internal sealed class ZstdCodec(int level) : ICompressionCodec, IPortableDecoder
{
    /// <summary>The default of librdkafka's <c>receive.message.max.bytes</c>, which also limits its output buffer.</summary>
    public const int MaxPortableContentBytes = 100_000_000;

    // The default limit of libzstd's streaming decoder, which the Java client uses.
    private const ulong MaxPortableWindowBytes = 1 << 27;

    // The streaming decoder's tables and block buffers.
    private const int DecoderBytes = 4 * ZstdFrame.LargestBlockBytes;
    private const int SmallestGuessBytes = 16 * 1024;
    private const int ExpansionGuess = 8;

    [ThreadStatic]
    private static (ZstandardEncoder? Encoder, int Level) _thread;

    public CompressionType Type => CompressionType.Zstd;

    public static void Compress(ZstandardEncoder encoder, ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        var worstCase = Math.Min(ZstandardEncoder.GetMaxCompressedLength(source.Length), destination.LimitBytes - destination.WrittenBytes);
        if (encoder.Compress(source, destination.GetSpan((int)worstCase), out _, out var written, isFinalBlock: true) != OperationStatus.Done)
            throw new DecompressedSizeExceededException(destination.LimitBytes);
        destination.Advance(written);
    }

    public void Compress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        if (_thread.Encoder is not { } encoder || _thread.Level != level)
        {
            encoder = new(level);
            _thread.Encoder?.Dispose();
            _thread = (encoder, level);
        }
        encoder.Reset();
        Compress(encoder, source, destination);
    }

    /// <summary>Decodes in one call, like librdkafka, which allocates no window. If the destination is too small, it is quadrupled, up to the limit.</summary>
    public void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        var room = destination.LimitBytes - destination.WrittenBytes;
        var guess = Math.Max((long)source.Length * ExpansionGuess, SmallestGuessBytes);
        while (!source.IsEmpty)
        {
            destination.EnsureFree((int)Math.Min(guess, room));
            var output = room > 0 ? destination.GetSpan() : default;
            if (ZstandardDecoder.TryDecompress(source, output, out var written))
            {
                destination.Advance(written);
                return;
            }
            // The decoder does not say why it failed. It finds no maximum for malformed data, or if that exceeds 2 GiB.
            if (ZstandardDecoder.TryGetMaxDecompressedLength(source, out var maxBytes) ? maxBytes <= output.Length : ZstdFrame.Read(source) is null)
                throw new InvalidRecordException("Failed to decompress record stream: the zstd data is corrupt or truncated.");
            if (output.Length >= room)
                throw new DecompressedSizeExceededException(destination.LimitBytes);
            guess = output.Length * 4L;
        }
    }

    /// <summary>Accepts one frame for which the streaming decoder of the Java client and the single call of librdkafka give the same result.</summary>
    public bool TryDecompressPortable(ReadOnlySpan<byte> source, PooledBuffer destination)
    {
        if (ZstdFrame.Read(source) is not { WindowBytes: <= MaxPortableWindowBytes } frame)
            return false;
        if (frame.BlockCount <= 1)
        {
            Decompress(source, destination);
            return destination.WrittenBytes <= frame.MaxBlockBytes;
        }

        try
        {
            return TryStream(source, frame, destination) && CanLibrdkafkaRead(source, frame, destination);
        }
        catch (BufferPoolExhaustedException)
        {
            // The batch may still fit without a window, and is then rebuilt.
            return false;
        }
    }

    private static bool TryStream(ReadOnlySpan<byte> source, ZstdFrame frame, PooledBuffer destination)
    {
        // The decoder allocates the declared window outside the heap, and touches only as much of it as the blocks fill.
        using var window = destination.Pool.Reserve(Math.Min((long)frame.WindowBytes, (long)frame.BlockCount * frame.MaxBlockBytes) + DecoderBytes);
        using var decoder = new ZstandardDecoder();
        // Given a whole frame at once, the decoder would not check the sizes of its blocks.
        var status = decoder.Decompress(source[..frame.HeaderBytes], destination.GetSpan(), out var position, out _);
        if (status != OperationStatus.NeedMoreData)
            return false;
        do
        {
            status = decoder.Decompress(source[position..], destination.GetSpan(), out var consumed, out var written);
            position += consumed;
            destination.Advance(written);
        } while (status == OperationStatus.DestinationTooSmall);
        return status == OperationStatus.Done;
    }

    private static bool CanLibrdkafkaRead(ReadOnlySpan<byte> source, ZstdFrame frame, PooledBuffer streamed)
    {
        var bytes = streamed.WrittenBytes;
        // The streaming decoder does not check the content size if the last block is empty.
        if (frame.ContentBytes is { } declared && declared != (ulong)bytes)
            return false;
        if ((frame.ContentBytes is null ? GuessBufferBytes(source.Length, bytes) : bytes) > MaxPortableContentBytes)
            return false;
        if ((ulong)bytes <= frame.WindowBytes)
            return true;
        // For a match beyond the window, the streaming decoder can return newer bytes instead of an error.
        using var whole = new PooledBuffer(streamed.Pool, bytes, bytes);
        return ZstandardDecoder.TryDecompress(source, whole.GetSpan(), out var written) && whole.GetSpan()[..written].SequenceEqual(streamed.WrittenSpan);
    }

    // Without a content size, librdkafka starts with twice the input's size, and triples its buffer until the content fits or the buffer exceeds the limit.
    private static long GuessBufferBytes(int inputBytes, int contentBytes)
    {
        var bytes = 2L * inputBytes;
        while (bytes < contentBytes)
            bytes += Math.Max(2 * bytes, 4000);
        return bytes;
    }
}
