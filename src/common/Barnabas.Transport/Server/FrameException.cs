namespace Barnabas.Transport.Server;

/// <summary>A frame is not a valid request. Its connection is closed with the message as the reason; other connections are unaffected.</summary>
public sealed class FrameException : Exception
{
    /// <summary>Creates an exception with the reason to log.</summary>
    public FrameException(string message)
        : base(message) { }

    /// <summary>Creates an exception with the reason to log and its cause.</summary>
    public FrameException(string message, Exception innerException)
        : base(message, innerException) { }

    /// <summary>Set if the frame shows that the peer uses another security protocol.</summary>
    internal LoginFailure? Login { get; init; }
}
