using Barnabas.Protocol;

namespace Barnabas.Storage;

/// <summary>The log directory failed or is offline (KAFKA_STORAGE_ERROR).</summary>
public sealed class KafkaStorageException : KafkaException
{
    /// <summary>Creates an exception for a directory that is already offline.</summary>
    public KafkaStorageException(string message)
        : base(ErrorCode.KafkaStorageError, message) { }

    /// <summary>Creates an exception for the I/O failure that takes a directory offline.</summary>
    public KafkaStorageException(string message, Exception cause)
        : base(ErrorCode.KafkaStorageError, message, cause) { }
}
