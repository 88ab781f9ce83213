namespace Barnabas.Connect.Errors;

/// <summary>An error in a connector, a converter or the worker. It fails the task unless errors are tolerated.</summary>
public class ConnectException : Exception
{
    /// <summary>Creates the exception with a message.</summary>
    public ConnectException(string message)
        : base(message) { }

    /// <summary>Creates the exception with a message and a cause.</summary>
    public ConnectException(string message, Exception cause)
        : base(message, cause) { }
}
