using Barnabas.Protocol;

namespace Barnabas.Storage;

/// <summary>The validation error of one record in a rejected batch.</summary>
/// <param name="BatchIndex">The zero-based index of the record in the batch.</param>
/// <param name="Message">The error message.</param>
public readonly record struct RecordError(int BatchIndex, string Message);

/// <summary>Thrown if a batch is rejected because of invalid records, which the produce response lists (KIP-467).</summary>
public sealed class RecordValidationException : KafkaException
{
    /// <summary>Creates an exception with the per-record errors.</summary>
    public RecordValidationException(ErrorCode errorCode, string message, IReadOnlyList<RecordError> recordErrors)
        : base(errorCode, message) => RecordErrors = recordErrors;

    /// <summary>The per-record errors, in batch order. The log reports only the first 1,000.</summary>
    public IReadOnlyList<RecordError> RecordErrors { get; }
}
