namespace Barnabas.Protocol.Compression;

/// <summary>A compression codec at a fixed level. Stateless and thread-safe.</summary>
public interface ICompressionCodec
{
    /// <summary>The compression type stored in a batch's attributes.</summary>
    CompressionType Type { get; }

    /// <summary>Compresses <paramref name="source"/> and appends the result to <paramref name="destination"/>.</summary>
    void Compress(ReadOnlySpan<byte> source, PooledBuffer destination);

    /// <summary>Decompresses <paramref name="source"/> and appends the result to <paramref name="destination"/>.</summary>
    /// <exception cref="Records.InvalidRecordException">The compressed data is invalid.</exception>
    /// <exception cref="DecompressedSizeExceededException">The result exceeds the destination's limit.</exception>
    void Decompress(ReadOnlySpan<byte> source, PooledBuffer destination);
}
