namespace Barnabas.Protocol.Records;

/// <summary>The records of a batch violate the format, although its checksum may be valid.</summary>
public sealed class InvalidRecordException : KafkaException
{
    /// <summary>Creates an exception that describes the violation.</summary>
    public InvalidRecordException(string message)
        : base(ErrorCode.InvalidRecord, message) { }

    /// <summary>Creates an exception that describes the violation and has a cause.</summary>
    public InvalidRecordException(string message, Exception inner)
        : base(ErrorCode.InvalidRecord, message, inner) { }
}
