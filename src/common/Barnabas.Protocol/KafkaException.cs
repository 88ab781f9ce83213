namespace Barnabas.Protocol;

/// <summary>An error with a Kafka protocol error code.</summary>
public class KafkaException : Exception
{
    /// <summary>Creates an exception with Kafka's default message for the code.</summary>
    public KafkaException(ErrorCode errorCode)
        : this(errorCode, ErrorCodes.Message(errorCode)) { }

    /// <summary>Creates an exception with a custom message.</summary>
    public KafkaException(ErrorCode errorCode, string message)
        : base(message) => ErrorCode = errorCode;

    /// <summary>Creates an exception with a custom message and a cause.</summary>
    public KafkaException(ErrorCode errorCode, string message, Exception? innerException)
        : base(message, innerException) => ErrorCode = errorCode;

    /// <summary>The protocol error code.</summary>
    public ErrorCode ErrorCode { get; }

    /// <summary>Whether the same attempt may succeed later.</summary>
    public bool IsRetriable => ErrorCodes.IsRetriable(ErrorCode);
}
