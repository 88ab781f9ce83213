namespace Barnabas.Streams;

/// <summary>Parts of a topology do not fit together.</summary>
public sealed class TopologyException(string message) : Exception("Invalid topology: " + message);

/// <summary>A store cannot answer now, because its tasks are moving, being restored or closed. Ask again, or ask the instance that has them.</summary>
public sealed class InvalidStateStoreException(string message) : Exception(message);

/// <summary>Another instance has failed, and has asked all to stop (<see cref="UncaughtExceptionResponse.ShutdownApplication"/>).</summary>
public sealed class ApplicationShutdownException(string message) : Exception(message);
