using System.Net;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Requests;

/// <summary>Log messages for request handling.</summary>
internal static partial class RequestLogMessages
{
    [LoggerMessage(
        2001,
        LogLevel.Error,
        "Unexpected error handling {Api} request version {Version} from {RemoteEndPoint} (client id {ClientId}). Returning UNKNOWN_SERVER_ERROR"
    )]
    public static partial void Failed(ILogger logger, ApiKey api, short version, IPEndPoint remoteEndPoint, string? clientId, Exception exception);

    [LoggerMessage(2002, LogLevel.Warning, "Rejected a {Api} request from {RemoteEndPoint}. {Reason} Repetitions are logged once per minute.")]
    public static partial void RejectedForMemory(ILogger logger, ApiKey api, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(
        2003,
        LogLevel.Warning,
        "A stalled request or unread response of {RemoteEndPoint} holds {Bytes} bytes while other requests wait for memory. Closing the connection."
    )]
    public static partial void Stalled(ILogger logger, IPEndPoint remoteEndPoint, long bytes);

    [LoggerMessage(2190, LogLevel.Warning, "{Description} Repetitions are logged once per minute.")]
    public static partial void Rejected(ILogger logger, string description);
}
