namespace Barnabas.Connect.Testing;

/// <summary>A wait timed out, the connector failed, or a conformance check found a fault.</summary>
public sealed class ConnectorTestException : Exception
{
    internal ConnectorTestException(string message, Exception? innerException = null)
        : base(message, innerException) { }
}
