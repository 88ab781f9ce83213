using Barnabas.Protocol;

namespace Barnabas.Coordination.Runtime;

/// <summary>Maps log errors to the errors that a coordinator returns to clients.</summary>
public static class CoordinatorErrors
{
    /// <summary>Maps <paramref name="exception"/> to a client error code. Log errors become errors that trigger coordinator rediscovery.</summary>
    public static ErrorCode ToClientError(Exception exception) =>
        exception switch
        {
            KafkaException error => ToClientError(error.ErrorCode),
            // The node is shutting down.
            OperationCanceledException => ErrorCode.CoordinatorNotAvailable,
            // Clients retry this error, and the memory may then be available.
            OutOfMemoryException => ErrorCode.CoordinatorNotAvailable,
            _ => ErrorCode.UnknownServerError,
        };

    /// <summary>Maps a log error code to a client error code.</summary>
    public static ErrorCode ToClientError(ErrorCode error) =>
        error switch
        {
            ErrorCode.NetworkException => ErrorCode.CoordinatorLoadInProgress,
            ErrorCode.UnknownTopicOrPartition or ErrorCode.NotEnoughReplicas or ErrorCode.RequestTimedOut => ErrorCode.CoordinatorNotAvailable,
            ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError => ErrorCode.NotCoordinator,
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidFetchSize => ErrorCode.UnknownServerError,
            _ => error,
        };

    /// <summary>Returns the error message for the client, or null for UNKNOWN_SERVER_ERROR and for the error code's default message.</summary>
    public static string? MessageOf(KafkaException error) =>
        error.ErrorCode == ErrorCode.UnknownServerError || error.Message == ErrorCodes.Message(error.ErrorCode) ? null : error.Message;

    /// <summary>
    /// Returns <paramref name="exception"/> if it is a <see cref="KafkaException"/>. Wraps a lack of memory as COORDINATOR_NOT_AVAILABLE, and any other
    /// exception as UNKNOWN_SERVER_ERROR.
    /// </summary>
    public static KafkaException Wrap(Exception exception) =>
        exception as KafkaException
        ?? new KafkaException(
            exception is OutOfMemoryException ? ErrorCode.CoordinatorNotAvailable : ErrorCode.UnknownServerError,
            exception.Message,
            exception
        );
}
