namespace Barnabas.Streams.State;

/// <summary>A state store could not be opened, read or written. It is never the fault of the record being processed.</summary>
/// <param name="message">The store and the reason.</param>
/// <param name="cause">The engine's own exception.</param>
public sealed class StateStoreException(string message, Exception? cause = null) : Exception(message, cause);
