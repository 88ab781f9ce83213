using System.Net;
using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Server;

/// <summary>Log messages for listeners and connections.</summary>
internal static partial class TransportLogMessages
{
    [LoggerMessage(1001, LogLevel.Debug, "Accepted a connection from {RemoteEndPoint} on {Listener}")]
    public static partial void Accepted(ILogger logger, IPEndPoint remoteEndPoint, string listener);

    [LoggerMessage(1002, LogLevel.Debug, "Connection from {RemoteEndPoint} on {Listener} ended: {Reason}")]
    public static partial void Closed(ILogger logger, IPEndPoint remoteEndPoint, string listener, string reason);

    [LoggerMessage(1003, LogLevel.Warning, "Closing the connection from {RemoteEndPoint} on {Listener}: {Reason}")]
    public static partial void BadFrame(ILogger logger, IPEndPoint remoteEndPoint, string listener, string reason);

    [LoggerMessage(1004, LogLevel.Error, "Unexpected error handling the connection from {RemoteEndPoint} on {Listener}. Closing it.")]
    public static partial void Failed(ILogger logger, IPEndPoint remoteEndPoint, string listener, Exception exception);

    [LoggerMessage(1005, LogLevel.Warning, "Rejected a connection from {Address}: it has reached the limit of {Limit} connections (max.connections.per.ip)")]
    public static partial void TooManyFromAddress(ILogger logger, IPAddress address, int limit);

    [LoggerMessage(
        1006,
        LogLevel.Warning,
        "Listener {Listener} reached the limit of {Limit} connections (max.connections). New connections wait until one closes."
    )]
    public static partial void AtMaxConnections(ILogger logger, string listener, int limit);

    [LoggerMessage(1007, LogLevel.Error, "Listener {Listener} failed to accept a connection. Retrying in 100 ms.")]
    public static partial void AcceptFailed(ILogger logger, string listener, Exception exception);

    [LoggerMessage(
        1008,
        LogLevel.Debug,
        "{Address} exceeded its connection_creation_rate quota on {Listener}. Closing the connection after the throttle time."
    )]
    public static partial void TooFastFromAddress(ILogger logger, IPAddress address, string listener);

    [LoggerMessage(1009, LogLevel.Error, "Failed to clean up the closed connection from {RemoteEndPoint} on {Listener}. Its connection slot was released.")]
    public static partial void CleanUpFailed(ILogger logger, IPEndPoint remoteEndPoint, string listener, Exception exception);

    [LoggerMessage(1010, LogLevel.Warning, "Large requests on {Listener} are waiting for memory: the limit is {Limit} bytes (queued.max.request.bytes)")]
    public static partial void RequestMemoryExhausted(ILogger logger, string listener, long limit);

    [LoggerMessage(1011, LogLevel.Error, "Rejecting connections on {Listener}: too many open files. Raise the limit (ulimit -n) or set max.connections.")]
    public static partial void OutOfDescriptors(ILogger logger, string listener);
}
