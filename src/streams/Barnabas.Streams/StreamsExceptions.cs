namespace Barnabas.Streams;

/// <summary>The topology is invalid.</summary>
public sealed class TopologyException(string message) : Exception("Invalid topology: " + message)
{
    /// <summary>Whether the failure stops the task even if a handler would skip the current record.</summary>
    internal bool IsFatal { get; init; }
}

/// <summary>A store cannot be queried because its tasks are migrating, restoring or closed. Retry, or query the instance that hosts them.</summary>
public sealed class InvalidStateStoreException(string message) : Exception(message);

/// <summary>Another instance failed and requested a shutdown of all instances (<see cref="UncaughtExceptionResponse.ShutdownApplication"/>).</summary>
public sealed class ApplicationShutdownException(string message) : Exception(message);
