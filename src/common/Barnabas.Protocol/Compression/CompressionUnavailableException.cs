namespace Barnabas.Protocol.Compression;

/// <summary>A codec's native library is not on this machine.</summary>
[Obsolete("All codecs are built in, so this exception is never thrown.")]
public sealed class CompressionUnavailableException(CompressionType type, string library, string package)
    : KafkaException(
        ErrorCode.UnsupportedCompressionType,
        $"{CompressionTypes.Name(type)} compression needs {library}, which is not installed: install {package}."
    )
{
    /// <summary>The codec that cannot work.</summary>
    public CompressionType Type { get; } = type;

    /// <summary>The package that holds the library.</summary>
    public string Package { get; } = package;
}
