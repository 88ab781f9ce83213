namespace Barnabas.Protocol.Compression;

/// <summary>
/// Decodes the portable subset of a compression format: the data that both the Java client and librdkafka can read. It includes everything that common
/// producers write, and costs no more than <see cref="ICompressionCodec.Decompress"/>, which accepts the whole format.
/// </summary>
internal interface IPortableDecoder
{
    /// <summary>Decompresses <paramref name="source"/> into an empty buffer.</summary>
    /// <returns>False if the data is not portable, which does not imply that it is valid. The buffer's content is then undefined.</returns>
    /// <exception cref="Records.InvalidRecordException">The compressed data is invalid.</exception>
    /// <exception cref="DecompressedSizeExceededException">The result exceeds the destination's limit.</exception>
    bool TryDecompressPortable(ReadOnlySpan<byte> source, PooledBuffer destination);
}
