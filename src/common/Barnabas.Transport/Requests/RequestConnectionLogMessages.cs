using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Requests;

internal static partial class RequestConnectionLogMessages
{
    [LoggerMessage(1, LogLevel.Debug, "Connection to {Peer} closed: {Reason}. Failing {InFlight} in-flight requests.")]
    public static partial void Closed(ILogger logger, string peer, string reason, int inFlight);
}
