using System.Net.Sockets;

namespace Barnabas.Connect.Errors;

/// <summary>Detects host name resolution failures, which the operating system sometimes reports as "Resource temporarily unavailable".</summary>
public static class HostNames
{
    /// <summary>Returns the reason for a connection failure: that the host name does not resolve, or else <paramref name="otherwise"/>.</summary>
    /// <param name="error">The exception from the connection attempt.</param>
    /// <param name="otherwise">The reason in all other cases.</param>
    public static string Reason(Exception error, string otherwise)
    {
        for (var cause = error; cause is not null; cause = cause.InnerException)
            if (cause is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData or SocketError.NoRecovery })
                return "the host's name does not resolve to an address";
        return otherwise;
    }
}
