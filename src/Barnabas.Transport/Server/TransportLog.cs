using System.Net;
using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Server;

/// <summary>All log texts of listeners and connections.</summary>
internal static partial class TransportLog
{
    [LoggerMessage(1001, LogLevel.Debug, "Accepted a connection from {RemoteEndPoint} on {Listener}")]
    public static partial void Accepted(ILogger logger, IPEndPoint remoteEndPoint, string listener);

    [LoggerMessage(1002, LogLevel.Debug, "Connection from {RemoteEndPoint} on {Listener} ended: {Reason}")]
    public static partial void Closed(ILogger logger, IPEndPoint remoteEndPoint, string listener, string reason);

    [LoggerMessage(1003, LogLevel.Warning, "Closing the connection from {RemoteEndPoint} on {Listener}: {Reason}")]
    public static partial void BadFrame(ILogger logger, IPEndPoint remoteEndPoint, string listener, string reason);

    [LoggerMessage(1004, LogLevel.Error, "Closing the connection from {RemoteEndPoint} on {Listener}: serving it failed in an unexpected way")]
    public static partial void Failed(ILogger logger, IPEndPoint remoteEndPoint, string listener, Exception exception);

    [LoggerMessage(1005, LogLevel.Warning, "Refusing a connection from {Address}: it already has {Limit} (max.connections.per.ip)")]
    public static partial void TooManyFromAddress(ILogger logger, IPAddress address, int limit);

    [LoggerMessage(1006, LogLevel.Warning, "Listener {Listener} accepts no further connections until one of the {Limit} ends (max.connections)")]
    public static partial void AtMaxConnections(ILogger logger, string listener, int limit);

    [LoggerMessage(1007, LogLevel.Error, "Listener {Listener} cannot accept a connection; trying again in 100 ms")]
    public static partial void AcceptFailed(ILogger logger, string listener, Exception exception);

    [LoggerMessage(1008, LogLevel.Debug, "Connections from {Address} on {Listener} come faster than its quota of connection_creation_rate; this one is held back and closed")]
    public static partial void TooFastFromAddress(ILogger logger, IPAddress address, string listener);

    [LoggerMessage(1009, LogLevel.Error, "The connection from {RemoteEndPoint} on {Listener} has ended, but giving back what belonged to it failed; its place is free for another")]
    public static partial void CleanUpFailed(ILogger logger, IPEndPoint remoteEndPoint, string listener, Exception exception);

    [LoggerMessage(1010, LogLevel.Warning, "Large requests on {Listener} are waiting for memory: the limit is {Limit} bytes (queued.max.request.bytes)")]
    public static partial void RequestMemoryExhausted(ILogger logger, string listener, long limit);

    [LoggerMessage(1011, LogLevel.Error, "Rejecting connections on {Listener}: too many open files. Raise the limit (ulimit -n) or set max.connections.")]
    public static partial void OutOfDescriptors(ILogger logger, string listener);
}
