using Barnabas.Connect.Errors;

namespace Barnabas.Connect.Stores;

/// <summary>A leader-only write was rejected, most likely because another worker has become the leader.</summary>
internal sealed class PrivilegedWriteException : ConnectException
{
    public PrivilegedWriteException(string message)
        : base(message) { }

    public PrivilegedWriteException(string message, Exception cause)
        : base(message, cause) { }
}
