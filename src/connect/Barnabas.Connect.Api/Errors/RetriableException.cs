namespace Barnabas.Connect.Errors;

/// <summary>
/// A transient failure. The worker retries the call, with the same records for a sink, and shows the message in the task's status while it retries.
/// </summary>
public sealed class RetriableException : ConnectException
{
    /// <summary>Creates the exception with a message.</summary>
    public RetriableException(string message)
        : base(message) { }

    /// <summary>Creates the exception with a message and a cause.</summary>
    public RetriableException(string message, Exception cause)
        : base(message, cause) { }
}
