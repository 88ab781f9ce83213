namespace Confluent.Kafka;

/// <summary>A Kafka operation failed. See <see cref="Error"/> for details.</summary>
public class KafkaException : Exception
{
    /// <summary>Creates the exception from an error.</summary>
    public KafkaException(Error error)
        : base(error.ToString()) => Error = error;

    /// <summary>Creates the exception from an error and its cause.</summary>
    public KafkaException(Error error, Exception innerException)
        : base(error.Reason, innerException) => Error = error;

    /// <summary>Creates the exception with the default reason for an error code.</summary>
    public KafkaException(ErrorCode code)
        : this(new Error(code)) { }

    /// <summary>The error.</summary>
    public Error Error { get; }
}

/// <summary>A transactional call failed and can be retried.</summary>
public class KafkaRetriableException(Error error) : KafkaException(error);

/// <summary>A transactional call failed: the transaction has to be aborted, and the producer may begin another.</summary>
public class KafkaTxnRequiresAbortException(Error error) : KafkaException(error);

/// <summary>A null <see cref="Message{TKey, TValue}"/> was accessed, for example in a partition EOF result.</summary>
public class MessageNullException : NullReferenceException
{
    /// <summary>Creates the exception.</summary>
    public MessageNullException()
        : base("The message is null.") { }
}
