namespace Barnabas.Transport.Tls;

/// <summary>A TLS key, certificate or setting is invalid.</summary>
public sealed class TlsException : Exception
{
    /// <summary>Creates an exception.</summary>
    public TlsException(string message)
        : base(message) { }

    /// <summary>Creates an exception with its cause.</summary>
    public TlsException(string message, Exception innerException)
        : base(message, innerException) { }
}
