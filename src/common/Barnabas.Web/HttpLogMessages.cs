using System.Net;
using Microsoft.Extensions.Logging;

namespace Barnabas.Web;

internal static partial class HttpLogMessages
{
    /// <summary>Logs a request like Apache Kafka's worker: in the NCSA extended format, followed by the duration in milliseconds.</summary>
    [LoggerMessage(EventId = 1251, Message = "{Remote} - - [{Time}] \"{Request}\" {Status} {Bytes} \"{Referer}\" \"{Agent}\" {Milliseconds}")]
    public static partial void Answered(
        ILogger logger,
        LogLevel level,
        IPAddress remote,
        string time,
        string request,
        int status,
        long bytes,
        string referer,
        string agent,
        long milliseconds
    );

    [LoggerMessage(1252, LogLevel.Error, "Failed to accept a connection for the {Name} on {Listener}. Retrying in 100 ms.")]
    public static partial void AcceptFailed(ILogger logger, string name, EndPoint listener, Exception error);

    [LoggerMessage(1253, LogLevel.Warning, "The {Name} reached its limit of {Limit} connections. Closed a connection from {Remote}.")]
    public static partial void TooMany(ILogger logger, string name, int limit, IPAddress remote);

    [LoggerMessage(1254, LogLevel.Error, "A request to the {Name} from {Remote} failed.")]
    public static partial void Failed(ILogger logger, string name, IPAddress remote, Exception error);
}
